/**
 * Reads the archive of a module, and packs it anew. Both clients unpack a link in a tar archive as an empty file, and one in a zip archive as
 * a file with the name of its target, so they get copies instead. A folder that wraps the module would become part of `path.module`, so it
 * can be left out. The same archive always gives the same entries. Everything here throws `invalid` or `too_large`.
 */

import type { Bytes } from '../../protocol/runtime/bytes.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { type PackedFile, packedFile, packTgz } from '../archive/pack-tgz.js'
import { readTarFiles } from '../archive/tar-files.js'
import { brokenArchive } from '../archive/tar-header.js'
import { readDirectory, type ZipEntry } from '../archive/zip.js'
import { readEntry } from '../archive/zip-content.js'
import { copyEntries, type ZipCopy } from '../archive/zip-copy.js'
import { quoted } from '../text/quoted.js'
import { READ_TAR, READ_ZIP, requireGzip, TAR, ZIP } from './archive.js'
import { CloneDifferences } from './clone.js'
import { LinkTree, LONGEST_NAME, type ResolvedNames } from './link-tree.js'
import { type ArchiveEnding, isConfiguration, lastSegment } from './name.js'

export interface ModuleArchive {
  hasLinks: boolean
  /** The folder that contains everything else; '': there is none. */
  onlyFolder: string
  /** Whether the archive has an entry for its own top, as `tar -C FOLDER .` writes one. */
  namesTop: boolean
  /** If a forge has made the archive: why a clone may have other files. */
  whyUnlikeClone: string | undefined
  /** Whether the module may read a file among its tests, examples, documentation or hidden files. */
  isReached(path: string): boolean
  /** Checks the links, and returns the new archive. `wrapper`: '' or `onlyFolder`, which is left out. */
  repack(wrapper: string): Promise<AsyncIterable<Uint8Array>>
}

export function readModuleArchive(
  bytes: Bytes,
  ending: ArchiveEnding,
  signal: AbortSignal,
  { isUpload = false } = {},
): Promise<ModuleArchive> {
  return (ending === 'zip' ? readZip : readTar)(bytes, isUpload, signal)
}

async function readTar(bytes: Bytes, isUpload: boolean, signal: AbortSignal): Promise<ModuleArchive> {
  await requireGzip(bytes, signal)
  const [tree, differences] = [new LinkTree(), new CloneDifferences()]
  const addFolder = tree.addFolder.bind(tree)
  const addLink = (path: string, target: string, isHard: boolean): void => {
    tree.addLink(path, target, isHard)
    differences.readLink(path, target)
  }
  let position = 0
  for await (const file of readTarFiles(bytes, isUpload ? TAR : READ_TAR, signal, addLink, addFolder)) {
    if (pace.isDue) await pace.rest()
    const isRepeated = tree.addFile(file.path, position++, file.size)
    if (isRepeated && isUpload && isConfiguration(lastSegment(file.path)))
      throw brokenArchive(`has ${quoted(file.path)} twice`)
    await differences.read(file)
  }
  return {
    hasLinks: tree.hasLinks,
    onlyFolder: tree.onlyFolder,
    namesTop: tree.namesTop,
    whyUnlikeClone: differences.reason(),
    isReached: (path) => differences.isReached(`/${path}`),
    repack: async (wrapper) =>
      packTgz(tarEntries(bytes, await tree.resolve(wrapper), wrapper !== '' && !isUpload, signal)),
  }
}

/**
 * Machines tell by the first file whether a mirrored archive is wrapped (`topFolder`), also those of earlier versions. An unwrapped one
 * therefore begins with a file at its top, or else with a name whose first folder is empty.
 */
async function* tarEntries(
  bytes: Bytes,
  { files, emptyFolders }: ResolvedNames,
  isUnwrapped: boolean,
  signal: AbortSignal,
): AsyncGenerator<PackedFile, void, undefined> {
  const all = isUnwrapped ? [...files].flatMap(([position, names]) => names.map((name) => ({ position, name }))) : []
  const first = all.find(({ name }) => !name.includes('/')) ?? all[0]
  if (first) {
    const name = first.name.includes('/') ? `.//${first.name}` : first.name
    yield* copies(bytes, new Map([[first.position, [name]]]), signal)
    files.set(first.position, files.get(first.position)?.filter((one) => one !== first.name) ?? [])
  }
  yield* copies(bytes, files, signal)
  for (const path of emptyFolders) yield packedFile(path, new Uint8Array())
}

async function* copies(
  bytes: Bytes,
  files: ResolvedNames['files'],
  signal: AbortSignal,
): AsyncGenerator<PackedFile, void, undefined> {
  let [position, left] = [0, files.size]
  for await (const file of readTarFiles(bytes, READ_TAR, signal)) {
    const names = files.get(position++)
    if (!names) continue
    const held = names.length > 1 ? await collect(file.content) : undefined
    for (const path of names) {
      if (pace.isDue) await pace.rest()
      yield { ...file, path, content: held ? singleChunk(held) : file.content }
    }
    if (--left === 0) return
  }
}

async function readZip(bytes: Bytes, isUpload: boolean, signal: AbortSignal): Promise<ModuleArchive> {
  const entries = await readDirectory(bytes, isUpload ? { ...ZIP, irregular: true } : READ_ZIP, signal)
  const tree = new LinkTree()
  for (const [position, entry] of entries.entries()) {
    if (pace.isDue) await pace.rest()
    if (entry.isFolder) tree.addFolder(entry.name)
    else if (!entry.isIrregular) tree.addFile(entry.name, position, entry.size)
    else tree.addLink(entry.name, String(await readEntry(bytes, entry, LONGEST_NAME, signal)), false)
  }
  return {
    hasLinks: tree.hasLinks,
    onlyFolder: tree.onlyFolder,
    namesTop: tree.namesTop,
    whyUnlikeClone: undefined,
    isReached: () => false,
    repack: async (wrapper) => copyEntries(bytes, zipCopies(entries, await tree.resolve(wrapper)), signal),
  }
}

function zipCopies(entries: readonly ZipEntry[], { files, emptyFolders }: ResolvedNames): ZipCopy[] {
  const anyFolder = entries.find(({ isFolder }) => isFolder)
  return entries.flatMap((entry, position) => {
    const names = entry === anyFolder ? emptyFolders : (files.get(position) ?? [])
    const mode = entry.isFolder ? 0o040755 : entry.isExecutable ? 0o100755 : 0o100644
    return names.map((name) => ({ name, entry, mode }))
  })
}
