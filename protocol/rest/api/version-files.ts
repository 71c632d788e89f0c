/** The files of a version, including those of other records that it needs, as far as the principal may see them. */

import type { PackageFile } from '../../contract/records/files.js'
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

const FILES_AT_ONCE = 128
const ALL: FileWindow = { after: undefined, most: Number.POSITIVE_INFINITY }

/** Only the files in the window are looked up, since a version may need 20,000. Throws `invalid` for an unknown `after`. */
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
  for (let at = start; at < all.length && found.length < most; at += FILES_AT_ONCE) {
    if (at > start && pace.isDue) await pace.rest()
    const visible = all.slice(at, at + FILES_AT_ONCE).filter((file) => view.maySeeMetadata(pathOf(file)))
    found.push(...(await Promise.all(visible.map(lookUp))).filter((file) => file !== undefined))
  }
  return found.slice(0, most)
}
