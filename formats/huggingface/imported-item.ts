/** A file in a branch of a Hugging Face model. Without the fields, deleting one of two equal files would look like moving it. */
import type { InventoryFile } from '../../protocol/format/inventory.js'
export function modelFile(model: string, branch: string, file: string): Pick<InventoryFile, 'path' | 'fields'> {
  // Git allows no tilde in the name of a branch.
  return { path: `${model}/resolve/${branch.replaceAll('/', '~')}/${file}`, fields: { branch, file } }
}
