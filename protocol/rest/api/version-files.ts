/** The files of a version, including those of other records that it needs, as far as the principal may see them. */

import type { PackageFile } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Repository } from '../../format/repository.js'
import type { ShownVersion } from '../../registry/catalogue/reader.js'
import { type CatalogueView, ignoreRefusal } from '../../registry/catalogue/view.js'
import { RegistryError } from '../../runtime/errors.js'
import { pace } from '../../runtime/reading/pace.js'

/** A part of the files, in their usual order. */
export interface FileWindow {
  /** The path of the last file of the part before. */
  after: string | undefined
  most: number
}

const [FILES_AT_ONCE, MOST_MISSED, PAGE] = [128, 1000, 1000]
const ALL: FileWindow = { after: undefined, most: Number.POSITIVE_INFINITY }

/** Only the files in the window are looked up, since a version may need 200,000. Throws `invalid` for an unknown `after`. */
export async function filesOf(
  view: CatalogueView,
  version: ShownVersion,
  { after, most } = ALL,
): Promise<PackageFile[]> {
  const { record, label } = version
  const held = view.repository.held()
  const revisions = view.format?.grammar?.revisions?.({ package: record.package, version: label })
  const own: PackageFile[] = [...record.files]
  if (revisions !== undefined) for await (const one of view.repository.versions(revisions)) own.push(...one.files)
  const all = [...own, ...(await version.needs())]
  const pathOf = (file: PackageFile | string) => (typeof file === 'string' ? file : file.path)
  const start = after === undefined ? 0 : all.findLastIndex((file) => pathOf(file) === after) + 1
  if (after !== undefined && (start === 0 || !view.maySeeMetadata(after)))
    throw new RegistryError('invalid', '"files_after" is not the "files_next" of an earlier reply')
  const lookUp = async (file: PackageFile | string): Promise<PackageFile | undefined> => {
    if (typeof file === 'string') return held.file(file).catch(ignoreRefusal)
    return ('offered' in file && (await held.file(file.path).catch(ignoreRefusal))) || file
  }
  const found: PackageFile[] = []
  const [folderOf, listed] = [
    (path: string) => path.slice(0, path.lastIndexOf('/') + 1),
    new Map<string, Set<string>>(),
  ]
  const mayExist = (file: PackageFile | string) =>
    typeof file !== 'string' || listed.get(folderOf(file))?.has(file) !== false
  let missed = 0
  for (let at = start; at < all.length && found.length < most; at += FILES_AT_ONCE) {
    if (at > start && pace.isDue) await pace.rest()
    const visible = all
      .slice(at, at + FILES_AT_ONCE)
      .filter((file) => mayExist(file) && view.maySeeMetadata(pathOf(file)))
    const present = (await Promise.all(visible.map(lookUp))).filter((file) => file !== undefined)
    found.push(...present)
    missed += visible.length - present.length
    // A mirror may hold only a few files of a large data set. Listing those is quicker than missing all others.
    const folder = folderOf(pathOf(visible.at(-1) ?? ''))
    if (missed >= MOST_MISSED && folder !== '' && !listed.has(folder)) {
      listed.set(folder, await pathsIn(held, folder))
      missed = 0
    }
  }
  return found.slice(0, most)
}

async function pathsIn(repository: Repository, prefix: string): Promise<Set<string>> {
  const paths = new Set<string>()
  for (let after: string | undefined = ''; after !== undefined;) {
    const page: FileRecord[] = await repository.files({ prefix, limit: PAGE, ...(after !== '' && { after }) })
    for (const { path } of page) paths.add(path)
    after = page[PAGE - 1]?.path
  }
  return paths
}
