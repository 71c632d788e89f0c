/** Reads, in one query, what the background readers have recorded about some versions. The images of an index count for the index. */
import { setTimeout } from 'node:timers/promises'
import type pg from 'pg'
import type { Manifest } from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'
import { MOST_IMAGES } from '../inventory/version-inventory.js'
import type { DependencyRelation } from '../who-uses/dependency-table.js'
import type { AssessedVersion } from './assessment.js'

export interface RecordedRowsParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'version' | 'package'>
  /** Includes the ecosystems that have no repositories. */
  formats: readonly Format[]
  /** Brings the table of dependencies and the queue of the inventory up to date. It reads no contents. */
  catchUp: () => Promise<unknown>
}

/** `details` is JSON. A row of the kind `unread` stands for contents that wait or have gaps, and `details` is then '' or those gaps. */
export type RecordedRow = Record<'key' | 'wanted' | 'details', string> & { kind: DependencyRelation | 'unread' }

/** A version, or one of the images that it consists of. */
export interface RecordedPart extends SubjectKey {
  record: Manifest
  platform?: string | undefined
  rows: RecordedRow[]
  /** Set for a revision. It has the rows of its version, whose contents count as far as they lie in this folder. */
  folder?: string | undefined
}

export interface RecordedVersion {
  version: AssessedVersion
  format: Format | undefined
  /** The version itself comes first. */
  parts: [RecordedPart, ...RecordedPart[]]
  gaps: Gap[]
}

const BEHIND: Gap = { kind: 'unread', reason: 'The newest changes are still being read' }
const TOO_MANY: Gap = { kind: 'unread', reason: 'There are too many packages to examine them all for this page' }
/** The limit is for all versions together. The rows arrive in the order of the versions. */
const MOST_ROWS = 150_000

/** `patienceMs`: how long to wait for the newest changes. `withContents`: whether the rows of inventories are read, too. */
export async function recordedRows(
  parts: RecordedRowsParts,
  versions: readonly AssessedVersion[],
  { patienceMs, withContents }: { patienceMs: number; withContents: boolean },
): Promise<RecordedVersion[]> {
  if (versions.length === 0) return []
  const caughtUp = parts.catchUp().then(
    () => true,
    () => false,
  )
  const isCurrent = await Promise.race([caughtUp, setTimeout(patienceMs, false, { ref: false })])
  const found = await Promise.all(versions.map((version) => withParts(parts, version)))
  const all = found.flatMap((one) => one.parts)
  // One statement, because a version moves from one table to the other when it has been read.
  const where = 'where scope = s and package = p and version = v'
  const { rows } = await parts.pool.query<RecordedRow & { part: number }>(
    `select i::int - 1 as part, found.* from unnest($1::text[], $2::text[], $3::text[]) with ordinality as t(s, p, v, i)
     cross join lateral (
       select kind, key, wanted, details from ingredient ${where} and ($4 or kind <> 'contains')
       union all select 'unread', '', '', coalesce(gaps, '') from unread_image ${where}) as found
     limit ${MOST_ROWS}`,
    [...columnsOf(all), withContents],
  )
  for (const row of rows) all[row.part]?.rows.push(row)
  const cut = new Set(all.slice(rows[MOST_ROWS - 1]?.part ?? all.length))
  for (const one of found) if (one.parts.some((part) => cut.has(part))) one.gaps.push(TOO_MANY)
  if (!isCurrent) for (const { gaps } of found) gaps.push(BEHIND)
  return found
}

/** A snapshot has no rows of its own. Those of its source count while the source has the same files. */
async function withParts({ metadata, formats }: RecordedRowsParts, version: AssessedVersion): Promise<RecordedVersion> {
  const { repository } = version
  const format = formats.find(({ name }) => name === repository.format)
  const record: Manifest = { files: [], publishedAt: '', ...version.record }
  const source = repository.snapshot?.source.scope
  const original =
    source !== undefined &&
    repository.type === 'local' &&
    (await metadata.version(source, record.package, record.version))
  const revised = format?.grammar?.release?.(record.package)
  const key = revised ?? { package: record.package, version: record.version }
  const revisions = repository.type === 'local' ? format?.grammar?.revisions?.(key) : undefined
  const lastIn = async (scope: string) => revisions && (await metadata.package(scope, revisions))?.last
  const isOwn =
    source === undefined ||
    (original && !haveSameFiles(original, record)) ||
    (await lastIn(source)) !== (await lastIn(repository.scope))
  const scope = isOwn ? repository.scope : source
  const folder = revised && format?.versionFolder?.(record)?.prefix
  const parts: RecordedVersion['parts'] = [{ scope, ...key, record, folder, rows: [] }]
  const composition = format?.images && format.parts?.composition
  const named = new Set(composition?.linksOf(record).contains)
  let asked = 0
  // The loop also visits the images of indexes that it finds on the way.
  for (const digest of named) {
    if (++asked > MOST_IMAGES) break
    const part = await metadata.version(scope, record.package, digest)
    if (!part) continue
    const platform = format?.facts?.(part, undefined).platforms?.[0]
    parts.push({ scope, package: record.package, version: digest, record: part, platform, rows: [] })
    for (const inner of composition?.linksOf(part).contains ?? []) named.add(inner)
  }
  const missing = named.size - (parts.length - 1)
  const reason = `${missing} of the ${named.size} manifests of the index are not stored here, or were not examined`
  return { version, format, parts, gaps: missing > 0 ? [{ kind: 'unread', reason }] : [] }
}

function haveSameFiles(a: Manifest, b: Manifest): boolean {
  const digestsOf = ({ files }: Manifest) => files.map((file) => ('digest' in file ? file.digest : '')).join()
  return digestsOf(a) === digestsOf(b)
}
