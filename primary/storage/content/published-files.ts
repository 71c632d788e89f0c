/**
 * Tells which blobs are losses if they are gone: those that local repositories and their snapshots offer as files. The others belong to
 * replaced or removed files, to indexes that the primary builds again, or to upstreams.
 */
import type pg from 'pg'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { Digest } from '../../../protocol/records/files.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'

export interface PublishedFile {
  /** Key of the repository. */
  repository: string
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
  /** The package. */
  owner: string
}

type Queryable = Pick<pg.Pool, 'query'>

const PAGE = 10_000
const COLUMNS = `digest, name as path, value::json ->> 'size' as size, value::json ->> 'package' as owner`
const VISIBLE = `kind = 'file' and digest = any($1) and value::json ->> 'removedAt' is null`
const CURRENT = `select scope, ${COLUMNS} from record where ${VISIBLE} and until is null order by scope, name`
/**
 * A snapshot has the files that its source had when the snapshot was recorded. Its own rows are a blob, which may be among the lost. A file
 * that the source still offers is named only there, unless it belongs to an index set, which a snapshot cannot build again.
 */
const FROZEN = `
  with taken as (
    select value::json ->> 'scope' as own, value::json #>> '{snapshot,source,scope}' as source, min(since) as at
    from record where kind = 'repository' and value::json ->> 'scope' = any($2) group by 1, 2)
  select taken.own as scope, ${COLUMNS} from record join taken on scope = taken.source and since <= taken.at
  where ${VISIBLE} and until is not null and until > taken.at
  union all
  select taken.own as scope, ${COLUMNS} from record join taken on scope = taken.source and since <= taken.at
  where ${VISIBLE} and until is null and (taken.source <> all($3) or value::json ->> 'package' like '%/')
  order by scope, path`

/** The visible files of all repositories, deleted ones too, that have one of these blobs. */
export async function placesOf(database: Queryable, digests: readonly Digest[]): Promise<FilePlace[]> {
  return (await database.query<FilePlace>(CURRENT, [digests])).rows
}

export async function publishedAmong(
  database: Queryable,
  metadata: Pick<Metadata, 'scope' | 'repositories'>,
  digests: readonly Digest[],
): Promise<PublishedFile[]> {
  const snapshots = metadata.repositories().filter(({ type, snapshot }) => type === 'local' && snapshot)
  const existing = metadata.repositories().map(({ scope }) => scope)
  const files: PublishedFile[] = []
  for (let at = 0; at < digests.length; at += PAGE) {
    const page = digests.slice(at, at + PAGE)
    const values = [page, snapshots.map(({ scope }) => scope), existing]
    const frozen =
      snapshots.length > 0 ? await database.query<FilePlace>({ text: FROZEN, values, ...LONG_QUERY }) : undefined
    for (const { digest, scope, path, size, owner } of [...(await placesOf(database, page)), ...(frozen?.rows ?? [])]) {
      const record = metadata.scope(scope)
      if (record?.type === 'local' && (record.snapshot || !isIndexSet(owner)))
        files.push({ repository: record.key, path, digest, size: Number(size) })
    }
  }
  const wanted = new Set(digests)
  for (const { key, snapshot } of snapshots)
    if (snapshot && wanted.has(snapshot.rows.digest))
      files.push({
        repository: key,
        path: '(the whole snapshot)',
        digest: snapshot.rows.digest,
        size: snapshot.rows.size,
      })
  return files
}
