/** The row of a version in a list. It costs about the same for a version with one file and for one with 20,000. */
import type { z } from 'zod'
import type { PackageFile, RecordedFile } from '../../contract/records/files.js'
import type { Package } from '../../contract/records/packages.js'
import { treeBytes } from '../../format/file-tree.js'
import { inFull, type ShownVersion } from '../../registry/catalogue/reader.js'
import { type CatalogueView, ignoreRefusal } from '../../registry/catalogue/view.js'
import { Memo } from '../../runtime/memo.js'
import { pace } from '../../runtime/reading/pace.js'
import type { versionRowShape } from '../shapes/packages.js'
import { refusalJson } from './refusal.js'
import { filesOf } from './version-files.js'

export type VersionRowJson = z.input<typeof versionRowShape>

/** The fields of a row that need the version's entry. */
type EntryFields = Pick<VersionRowJson, 'bytes' | 'deprecated' | 'withdrawn' | 'platforms'>

const ROWS_AT_ONCE = 4
/** In bytes. */
const REMEMBERED_ROW = 200

/** For versions with a tree of files, whose entries have megabytes. The digest of the version's own file identifies the tree. */
const remembered = new Memo<EntryFields>(REMEMBERED_ROW)

/** A few at a time, so that the entries and files of many versions are never all in memory. */
export async function rowsOf(
  view: CatalogueView,
  entry: Package,
  versions: readonly ShownVersion[],
): Promise<VersionRowJson[]> {
  const rows: VersionRowJson[] = []
  for (let at = 0; at < versions.length; at += ROWS_AT_ONCE)
    rows.push(...(await Promise.all(versions.slice(at, at + ROWS_AT_ONCE).map((one) => rowOf(view, entry, one)))))
  return rows
}

export async function rowOf(view: CatalogueView, entry: Package, version: ShownVersion): Promise<VersionRowJson> {
  const { record, label, tags, refusal } = version
  return {
    version: label,
    id: record.version,
    tags: [...tags],
    ...(await datesOf(view, version)),
    ...(await entryFieldsOf(view, entry, version)),
    path: record.files.find(({ path }) => view.maySeeMetadata(path))?.path ?? null,
    refusal: refusal ? refusalJson(refusal) : null,
  }
}

/** A version that the upstream's index does not date has the date of its first file, once that has been fetched. */
async function datesOf(
  view: CatalogueView,
  version: ShownVersion,
): Promise<Pick<VersionRowJson, 'published_at' | 'first_seen_at'>> {
  const { publishedAt, seenAt } = version.record
  if (seenAt === undefined) return { published_at: publishedAt || null }
  const offered = version.record.files.filter((file) => !isRecorded(file) && view.maySeeMetadata(file.path))
  const files = await Promise.all(offered.map(({ path }) => view.repository.held().file(path).catch(ignoreRefusal)))
  const [told] = files.flatMap((file) => file?.upstreamAt || []).sort()
  return told ? { published_at: told } : { published_at: publishedAt || null, first_seen_at: seenAt }
}

async function entryFieldsOf(view: CatalogueView, entry: Package, listed: ShownVersion): Promise<EntryFields> {
  const { format } = view
  const [own] = listed.record.files
  const key = format?.parts?.composition?.treeOf && own && isRecorded(own) ? `${format.name} ${own.digest}` : undefined
  const known = key === undefined ? undefined : remembered.get(key)
  if (known) return known
  const version = await inFull(view.repository, listed)
  if (pace.isDue) await pace.rest()
  const { deprecated = null, withdrawn = null, platforms = [] } = format?.facts?.(version.record, entry) ?? {}
  const bytes = (await treeBytes(format, version.record)) ?? sizeOf(await filesOf(view, version))
  const fields = { bytes, deprecated, withdrawn, platforms: [...platforms] }
  if (key !== undefined && !version.isAbridged) remembered.set(key, fields)
  return fields
}

function sizeOf(files: readonly PackageFile[]): number | null {
  return files.every(isRecorded) ? files.reduce((sum, { size }) => sum + size, 0) : null
}

export function isRecorded(file: PackageFile): file is RecordedFile {
  return !('offered' in file)
}
