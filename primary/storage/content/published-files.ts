/**
 * Tells which blobs must exist, because nothing can make or fetch them again. Backups, moves and checks of the store all ask here. They are:
 *
 * - the files of local repositories, and those that a quarantined version there needs for its decision;
 * - the lists of advisories that were uploaded;
 * - everything of a snapshot, except the files that an upstream can send again.
 *
 * The others belong to replaced or removed files, to indexes that the primary builds again, or to upstreams.
 */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type KeptBlob, WHOLE_SNAPSHOT } from '../../database/feature-state.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

export interface PublishedFile {
  /** Key of the repository, or `(advisories)`. */
  repository: string
  scope: string
  path: string
  digest: Digest
  /** Bytes. */
  size: number
}

export interface FilePlace {
  digest: Digest
  scope: string
  path: string
  size: string
  /** The package; null for a listing. */
  owner: string | null
}

type Queryable = Pick<pg.Pool, 'query'>

const PAGE = 10_000
/** An upstream's list with such a path is cached like a package file, so it may have been evicted before the snapshot was taken. */
const NAMED_BY_DIGEST = /[0-9a-f]{32}/
const COLUMNS = `coalesce(digest, listing_digest) as digest, name as path, value::json ->> 'package' as owner,
  coalesce(value::json ->> 'size', value::json #>> '{blob,size}') as size`
const VISIBLE = `value::json ->> 'removedAt' is null`
const CURRENT_FILES = `kind = 'file' and digest = any($1) and until is null and ${VISIBLE}`
const CURRENT = `select scope, ${COLUMNS} from record where ${CURRENT_FILES} order by scope, name`
const OF_SOURCE = `select taken.own as scope, ${COLUMNS} from record join taken on scope = taken.source and since <= taken.at`
/**
 * A snapshot has the files and listings that its source had when the snapshot was recorded. Its own rows are a blob, which may be among the
 * lost. A file that a local source still offers is named only there, unless it belongs to an index set, which a snapshot cannot build again.
 * Each of the three parts uses an index of its own.
 */
const FROZEN = `
  with taken as (
    select value::json ->> 'scope' as own, value::json #>> '{snapshot,source,scope}' as source, min(since) as at
    from record where kind = 'repository' and value::json ->> 'scope' = any($2) group by 1, 2)
  ${OF_SOURCE} where coalesce(digest, listing_digest) = any($1) and until is not null and until > taken.at and ${VISIBLE}
  union all
  ${OF_SOURCE} where ${CURRENT_FILES} and (taken.source <> all($3) or value::json ->> 'package' like '%/')
  union all
  ${OF_SOURCE} where kind = 'listing' and listing_digest = any($1) and until is null
  order by scope, path`

/** The visible files of all repositories, deleted ones too, that have one of these blobs. */
export async function placesOf(database: Queryable, digests: readonly Digest[]): Promise<FilePlace[]> {
  return (await database.query<FilePlace>(CURRENT, [digests])).rows
}

/** `kept`: blobs that features name (feature-state.ts). They count if they are among `digests`. */
export async function publishedAmong(
  database: Queryable,
  metadata: Pick<Metadata, 'scope' | 'repositories' | 'accessAll'>,
  digests: readonly Digest[],
  kept: readonly KeptBlob[] = [],
): Promise<PublishedFile[]> {
  const snapshots = metadata.repositories().filter(({ snapshot }) => snapshot)
  const locals = metadata.repositories().flatMap(({ scope, type }) => (type === 'local' ? scope : []))
  const files = new Map<string, PublishedFile>()
  const add = (scope: string, owner: string | undefined, file: Omit<PublishedFile, 'repository' | 'scope'>): void => {
    const record = metadata.scope(scope)
    if (record && mustExist(record, owner, file.path))
      files.set(JSON.stringify([scope, file.path, file.digest]), { repository: record.key, scope, ...file })
  }
  for (let at = 0; at < digests.length; at += PAGE) {
    const page = digests.slice(at, at + PAGE)
    const values = [page, snapshots.map(({ scope }) => scope), locals]
    const frozen =
      snapshots.length > 0 ? await database.query<FilePlace>({ text: FROZEN, values, ...LONG_QUERY }) : undefined
    for (const { digest, scope, path, size, owner } of [...(await placesOf(database, page)), ...(frozen?.rows ?? [])])
      add(scope, owner ?? undefined, { path, digest, size: Number(size) })
  }
  const wanted = new Set(digests)
  const rows = snapshots.flatMap(({ scope, snapshot }): KeptBlob[] =>
    snapshot ? [{ stored: snapshot.rows, scope, name: WHOLE_SNAPSHOT }] : [],
  )
  for (const { stored, scope, name, package: owner } of [...rows, ...kept])
    if (wanted.has(stored.digest)) add(scope, owner, { path: name, digest: stored.digest, size: stored.size })
  const lists = metadata.accessAll('advisorySource').flatMap(({ id, url, list }) => {
    if (url !== undefined || !list || !wanted.has(list.blob.digest)) return []
    return { repository: '(advisories)', scope: FLEET, path: id, digest: list.blob.digest, size: list.blob.size }
  })
  return [...files.values(), ...lists]
}

/** `owner`: the package of a file; undefined for a listing, and for the rows of a snapshot. */
function mustExist({ type, snapshot }: RepositoryRecord, owner: string | undefined, path: string): boolean {
  if (snapshot) return type !== 'remote' || owner === undefined || (isIndexSet(owner) && !NAMED_BY_DIGEST.test(path))
  return type === 'local' && !isIndexSet(owner ?? '')
}
