/**
 * A model in the cache of Hugging Face's clients: `models--OWNER--NAME/refs/BRANCH` names a commit, and `snapshots/COMMIT/` has links to
 * those of its files that were downloaded.
 */
import {
  type FolderSupport,
  type ImportedTree,
  itemOf,
  type TreeFinding,
  type TreeFolder,
} from '../../protocol/format/imported-folder.js'
import { modelFile } from './imported-item.js'

const REF_BYTES = 100

export const folders: FolderSupport = {
  isCache: true,
  reader: (tree) => ({
    async *layout(folder) {
      const model = cachedModel(folder, tree.top)
      if (model === undefined) return
      yield* cachedFiles(tree, folder, model)
      folder.folders = []
    },
  }),
}

/** `top`: the name of the root. undefined: the folder is no such cache. */
function cachedModel({ path, folders }: TreeFolder, top: string): string | undefined {
  const [, kind, name] = /^(models|datasets|spaces|kernels)--(.+)$/.exec(path.split('/').at(-2) ?? top) ?? []
  if (name === undefined || !folders.includes('snapshots')) return undefined
  return (kind === 'models' ? '' : `${kind}/`) + name.replace('--', '/')
}

async function* cachedFiles(
  tree: ImportedTree,
  { path, folders }: TreeFolder,
  model: string,
): AsyncIterable<TreeFinding> {
  const refs = `${path}refs/`
  const commits = new Map<string, string>()
  for await (const { files } of folders.includes('refs') ? tree.walk(refs) : [])
    for (const ref of files)
      if (ref.size <= REF_BYTES)
        commits.set(ref.path.slice(refs.length), String(await tree.whole(ref.path, REF_BYTES)).trim())
  const snapshots = await tree.list(`${path}snapshots/`)
  yield* snapshots.unusable
  for (const commit of snapshots.folders) {
    const snapshot = `${snapshots.path}${commit}/`
    const branches = [...commits.keys()].filter((name) => commits.get(name) === commit)
    if (branches.length === 0) yield { path: snapshot, reason: 'No file in refs/ names this commit' }
    for (const branch of branches)
      for await (const { files, unusable } of tree.walk(snapshot)) {
        yield* unusable
        for (const file of files)
          yield { item: { ...itemOf(file), ...modelFile(model, branch, file.path.slice(snapshot.length)) } }
      }
  }
}
