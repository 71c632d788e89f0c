/**
 * What was published most recently in all local repositories, as far as a principal may see it: one line for each push, under the names that
 * people know. The parts of an image are no publishes; its tags are.
 */
import type pg from 'pg'
import { type FileRecord, isIndexSet, type VersionKey } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { clearestTag } from '../../../protocol/registry/catalogue/newest.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { Prover } from '../../../protocol/stores/proofs/prover.js'
import { isAmong } from '../../database/postgres/among.js'

export interface RecentPublish {
  repository: RepositoryRecord
  package: string
  /** The name as its author wrote it. */
  title: string
  version: string
  /** ISO 8601. */
  at: string
  /** Name of the user. undefined: the log does not tell. */
  by?: string | undefined
  /** Why nobody can download it. */
  review?: 'held' | 'rejected' | undefined
}

export interface RecentPublishesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'version'>
  gate: Pick<Gate, 'sees' | 'maySeeMetadata'>
  /** The package that people know, for formats that record its contents under several names. */
  packageOf: (scope: string, name: string) => string
  formats?: readonly Format[]
  authorOf?: Prover['authorOf']
}

/** A file, or a tag of an image. */
interface RecordedRow {
  kind?: string
  scope: string
  /** The package of a tag. */
  name: string
  /** The tag. */
  sub: string
  since?: string
  value: string
}

/** All that one push recorded. */
interface Push {
  repository: RepositoryRecord
  format: Format | undefined
  recorded: VersionKey
  tags: string[]
  at: string
  number: number | undefined
}

/** Records that are read at first to find the publishes, and at most, if the principal may not see many of them. */
const RECORDS = { first: 500, most: 32_000 }
const GROWTH = 4
/** How many of the registry's newest rows are searched for each one that is wanted. */
const SEARCHED_PER_RECORD = 100
/** Versions that are recorded under a digest, and tags for signatures of such versions. */
const DIGEST = /^sha\d+[:-][0-9a-f]{32}/

export async function recentPublishes(
  parts: RecentPublishesParts,
  principal: Principal,
  limit: number,
): Promise<RecentPublish[]> {
  for (let most = RECORDS.first; ; most *= GROWTH) {
    const { pushes, isEnd } = await pushesIn(parts, principal, most)
    const found: RecentPublish[] = []
    for (const push of pushes) {
      const named = await nameOf(parts, push)
      if (named) found.push(named)
      if (found.length === limit) return found
    }
    if (isEnd || most >= RECORDS.most) return found
  }
}

async function pushesIn(
  { pool, metadata, gate, packageOf, formats = [] }: RecentPublishesParts,
  principal: Principal,
  most: number,
): Promise<{ pushes: Iterable<Push>; isEnd: boolean }> {
  const seen = metadata.repositories().filter((one) => one.type === 'local' && gate.sees(principal, one))
  const repositories = new Map(seen.map((one) => [one.scope, one]))
  const rows = await newestRows(pool, [...repositories.keys()], most)
  const pushes = new Map<string, Push>()
  for (const row of rows) {
    const repository = repositories.get(row.scope)
    const format = formats.find(({ name }) => name === repository?.format)
    const recorded = repository && (row.kind === 'tag' ? taggedBy(row, format) : publishedBy(row, repository))
    if (!recorded || packageOf(row.scope, recorded.package) !== recorded.package) continue
    if (!gate.maySeeMetadata(principal, repository, recorded.path)) continue
    const { package: name, version } = format?.grammar?.release?.(recorded.package) ?? recorded
    if (format?.isVersion?.({ package: name, version }) === false) continue
    const key = JSON.stringify([row.scope, name, version])
    const number = row.since === undefined ? undefined : Number(row.since)
    const push = pushes.get(key) ?? {
      repository,
      format,
      recorded: { package: name, version },
      tags: [],
      at: recorded.at,
      number,
    }
    if (row.kind === 'tag') push.tags.push(row.sub)
    pushes.set(key, push)
  }
  return { pushes: pushes.values(), isEnd: rows.length < most }
}

/**
 * Looks among the newest rows of the whole registry first. If these repositories have too few of them, all their rows are sorted.
 */
async function newestRows(pool: RecentPublishesParts['pool'], scopes: string[], most: number): Promise<RecordedRow[]> {
  const current = `select kind, scope, name, sub, since, value from record where kind in ('file', 'tag') and until is null`
  const { rows } = await pool.query<RecordedRow>({
    name: 'recent_publishes',
    text: `select * from (${current} order by since desc limit $3) as newest
     where ${isAmong('scope', '$1')} order by since desc limit $2`,
    values: [scopes, most, most * SEARCHED_PER_RECORD],
  })
  if (rows.length === most) return rows
  const sorted = await pool.query<RecordedRow>({
    name: 'recent_publishes_sorted',
    text: `select own.* from unnest($1::text[]) as t(s) cross join lateral (${current} and scope = s offset 0) as own
     order by since desc limit $2`,
    values: [scopes, most],
  })
  return sorted.rows
}

interface RecordedPublish extends VersionKey {
  /** A path by which access is decided. */
  path: string
  /** ISO 8601; '' if it is not known. */
  at: string
}

/** A tag publishes an image. Elsewhere, it is moved between versions that are published already. */
function taggedBy({ name, sub, value }: RecordedRow, format: Format | undefined): RecordedPublish | undefined {
  const { version } = JSON.parse(value) as { version: string }
  if (!DIGEST.test(version) || DIGEST.test(sub)) return undefined
  return { package: name, version, path: `${format?.grammar?.path?.(name) ?? name}/`, at: '' }
}

/** A version that was removed and brought back, or restored from a backup, does not count as a publish. */
function publishedBy({ since, value }: RecordedRow, { createdAt }: RepositoryRecord): RecordedPublish | undefined {
  const file = JSON.parse(value) as FileRecord & { removedAt?: string }
  const { package: name, version, path, publishedAt: at, number } = file
  if (file.removedAt !== undefined || isIndexSet(name) || DIGEST.test(version)) return undefined
  if ((number !== undefined && since !== undefined && number < Number(since)) || (at !== '' && at < createdAt))
    return undefined
  return { package: name, version, path, at }
}

/** undefined: only a digest names it. */
async function nameOf(
  { metadata, authorOf }: RecentPublishesParts,
  { repository, format, recorded, tags, at, number }: Push,
): Promise<RecentPublish | undefined> {
  const { package: name, version } = recorded
  const isDigest = DIGEST.test(version)
  const record = await metadata.version(repository.scope, name, version)
  if (isDigest && (!record || record.publishedAt < repository.createdAt)) return undefined
  const shown = (isDigest && record && (format?.grammar?.version?.(record.meta) ?? clearestTag(tags))) || version
  const author = number === undefined ? undefined : await authorOf?.(number)
  const title = (record && format?.facts?.(record, undefined).name) ?? name
  const review = withholds(record?.review) ? (record.review.state === 'rejected' ? 'rejected' : 'held') : undefined
  return { repository, package: name, title, version: shown, at: author?.at ?? at, by: author?.by, review }
}
