/**
 * Tells which of the blobs that a backup had to leave out are losses: those that local repositories still offer as files. The others belong
 * to replaced or removed files, to indexes that the primary builds again, or to upstreams.
 */
import type pg from 'pg'
import { isIndexSet } from '../../protocol/format/index-set.js'
import { MetadataState } from '../../protocol/metadata/state.js'
import type { Digest } from '../../protocol/records/files.js'
import { PostgresRows } from '../database/postgres/rows.js'
import type { RecordedBlob } from './contents/backup-contents.js'

export interface LostPackageFile extends RecordedBlob {
  /** Key of the repository. */
  repository: string
  path: string
}

/** A backup names at most this many lost files. */
const MOST_LOST = 1000
const PAGE = 10_000

export async function lostFiles(client: pg.Client, leftOut: readonly Digest[]): Promise<LostPackageFile[]> {
  const state = await MetadataState.open(new PostgresRows(client), { epoch: 1, number: 0 })
  const local = state.repositories().flatMap(({ type, scope }) => (type === 'local' ? scope : []))
  const lost: LostPackageFile[] = []
  for (let at = 0; at < leftOut.length && lost.length < MOST_LOST; at += PAGE) {
    const { rows } = await client.query<{ digest: Digest; scope: string; name: string; size: string; owner: string }>(
      `select digest, scope, name, value::json ->> 'size' as size, value::json ->> 'package' as owner from record
       where kind = 'file' and until is null and digest = any($1) and scope = any($2) and value::json ->> 'removedAt' is null
       order by scope, name`,
      [leftOut.slice(at, at + PAGE), local],
    )
    for (const { digest, scope, name: path, size, owner } of rows)
      if (!isIndexSet(owner)) lost.push({ repository: state.scope(scope)?.key ?? '', path, digest, size: Number(size) })
  }
  return lost.slice(0, MOST_LOST)
}
