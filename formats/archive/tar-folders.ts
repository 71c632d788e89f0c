/** Reads chosen folders of a tar archive one after the other, each as a stream of its files and links. */
import type { Bytes } from '../../protocol/runtime/bytes.js'
import type { TgzLimits } from './gunzip.js'
import type { PackedFile, PackedLink } from './pack-tgz.js'
import { readTarFiles } from './tar-files.js'
import { brokenArchive } from './tar-header.js'

export interface StreamedFolder {
  path: string
  /** Can be read until the next folder is requested. Paths are relative to the folder, and links come last. */
  entries: AsyncGenerator<PackedFile | PackedLink, void, undefined>
}

/** `chosen`: paths of folders, none of which is in another one. Throws `invalid`, also if other files are between those of a folder. */
export async function* readTarFolders(
  bytes: Bytes,
  chosen: ReadonlySet<string>,
  limits: TgzLimits,
  signal?: AbortSignal,
): AsyncGenerator<StreamedFolder, void, undefined> {
  const folderOf = (path: string) => {
    for (let at = path.indexOf('/'); at >= 0; at = path.indexOf('/', at + 1))
      if (chosen.has(path.slice(0, at))) return path.slice(0, at)
    return undefined
  }
  let links: PackedLink[] = []
  const files = readTarFiles(bytes, limits, signal, (path, target, isHard) => {
    if (folderOf(path) !== undefined) links.push({ path, target, isHard })
  })
  const seen = new Set<string>()
  try {
    let next = await files.next()
    while (!next.done) {
      const folder = folderOf(next.value.path)
      if (folder === undefined) {
        next = await files.next()
        continue
      }
      if (seen.has(folder)) throw brokenArchive('does not keep the files of a folder together')
      seen.add(folder)
      const isInside = (path: string) => path.startsWith(`${folder}/`)
      const relative = (path: string) => path.slice(folder.length + 1)
      const entries = async function* (): StreamedFolder['entries'] {
        for (; !next.done && isInside(next.value.path); next = await files.next())
          yield { ...next.value, path: relative(next.value.path) }
        for (const { path, target, isHard } of links.filter((link) => isInside(link.path))) {
          if (isHard && !isInside(target)) throw brokenArchive('has a hard link from one folder to another')
          yield { path: relative(path), target: isHard ? relative(target) : target, isHard }
        }
      }
      yield { path: folder, entries: entries() }
      while (!next.done && isInside(next.value.path)) next = await files.next()
      links = links.filter((link) => !isInside(link.path))
    }
  } finally {
    await files.return()
  }
}
