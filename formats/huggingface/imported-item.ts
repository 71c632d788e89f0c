import type { SourceItem } from '../../primary/import/source.js'

/** A file in a branch of a Hugging Face model. Without the fields, deleting one of two equal files would look like moving it. */
export function modelFile(model: string, branch: string, file: string): Pick<SourceItem, 'path' | 'fields'> {
  // Git allows no tilde in the name of a branch.
  return { path: `${model}/resolve/${branch.replaceAll('/', '~')}/${file}`, fields: { branch, file } }
}
