/**
 * Retention of what remote repositories hold of their upstreams. A file that nobody has used for long expires: its bytes are deleted when
 * the time for restoring is over, unless somebody uses it before. Its record stays, so that the same bytes can be fetched again.
 */

import type pg from 'pg'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { type FileRecord, isIndexSet } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord, RetentionPolicy } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import { Retention } from '../../../protocol/registry/retention/retention.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { Uses } from './uses.js'

export type ExpiredFile = Pick<FileRecord, 'path' | 'digest' | 'size'>

export interface ExpiredBytesParts extends Pick<CachedFilesParts, 'pool' | 'restoreMs' | 'nowMs'> {
  declared: DeclaredState
  metadata: Pick<Metadata, 'snapshots'>
  blobs: Pick<ContentStore, 'delete'>
}

export interface CachedFilesParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'files'>
  /** Has the primary call `deleteExpired`. */
  deleteExpired: (scope: string, files: readonly ExpiredFile[]) => Promise<number>
  formats: readonly Format[]
  uses: Uses
  /** How long a file stays after it has expired. */
  restoreMs: number
  nowMs: () => number
}

export interface UnusedFile {
  file: FileRecord
  rule: string
}

export interface UnusedPage {
  /** The page has the paths after `from`, up to `to`. */
  from: string
  to: string
  /** The number of its files. */
  read: number
  unused: UnusedFile[]
}

const PAGE = 1000

export class CachedFiles {
  readonly #parts: CachedFilesParts

  constructor(parts: CachedFilesParts) {
    this.#parts = parts
  }

  /** The files that the rules do not keep, in the order of their paths. */
  async *unused(
    record: RepositoryRecord,
    policies: readonly RetentionPolicy[],
    after = '',
  ): AsyncGenerator<UnusedPage> {
    const { metadata, formats, uses, nowMs } = this.#parts
    const format = formats.find(({ name }) => name === record.format)
    if (!format || policies.every(({ rules }) => rules.length === 0)) return
    const retention = new Retention(policies, format.grammar)
    const isAllUsed = (await uses.silentNodes(record)).length > 0
    for (let from = after; ;) {
      const files = await metadata.files(record.scope, { limit: PAGE, ...(from === '' ? {} : { after: from }) })
      const kept = files.filter(({ package: name, path }) => !isIndexSet(name) && !isMutable(record, format, path))
      const paths = kept.map(({ path }) => path)
      const last = isAllUsed ? undefined : await uses.lastDownloads(record, paths)
      const unused = kept.flatMap((file) => {
        const lastUseMs = last ? (last.get(file.path) ?? 0) : nowMs()
        const rule = retention.expires(file, lastUseMs, nowMs())
        return rule ? [{ file, rule: rule.name }] : []
      })
      const to = files.at(-1)?.path
      if (to === undefined) return
      yield { from, to, read: files.length, unused }
      if (files.length < PAGE) return
      from = to
    }
  }

  /** Leaves out the files whose bytes an earlier run has deleted. */
  async stillStored({ scope }: RepositoryRecord, unused: readonly UnusedFile[]): Promise<UnusedFile[]> {
    const { rows } = await this.#parts.pool.query<{ path: string }>(
      'select path from expired_file where scope = $1 and path = any($2) and is_deleted',
      [scope, unused.map(({ file }) => file.path)],
    )
    const deleted = new Set(rows.map(({ path }) => path))
    return unused.filter(({ file }) => !deleted.has(file.path))
  }

  /** Notes which files of a page are unused, and deletes the bytes of those that have been for long enough. */
  async expire(
    { scope }: RepositoryRecord,
    { from, to, unused }: UnusedPage,
  ): Promise<{ expired: number; freedBytes: number }> {
    const { pool, nowMs, restoreMs } = this.#parts
    const paths = unused.map(({ file }) => file.path)
    // Somebody has used the others again.
    await pool.query('delete from expired_file where scope = $1 and path > $2 and path <= $3 and not path = any($4)', [
      scope,
      from,
      to,
      paths,
    ])
    const { rowCount } = await pool.query(
      `insert into expired_file (scope, path, rule, bytes, at)
       select $1, p, r, b, $5 from unnest($2::text[], $3::text[], $4::bigint[]) as t(p, r, b) on conflict do nothing`,
      [
        scope,
        paths,
        unused.map(({ rule }) => rule),
        unused.map(({ file }) => file.size),
        new Date(nowMs()).toISOString(),
      ],
    )
    const { rows } = await pool.query<{ path: string }>(
      'select path from expired_file where scope = $1 and path = any($2) and at <= $3 and not is_deleted',
      [scope, paths, new Date(nowMs() - restoreMs).toISOString()],
    )
    const due = new Set(rows.map(({ path }) => path))
    const files = unused.flatMap(({ file: { path, digest, size } }) => (due.has(path) ? { path, digest, size } : []))
    const freedBytes = files.length === 0 ? 0 : await this.#parts.deleteExpired(scope, files)
    return { expired: rowCount ?? 0, freedBytes }
  }
}

/** Returns the number of bytes that were deleted. Bytes that another file, a listing or a feature needs stay. */
export async function deleteExpired(
  { pool, declared, blobs, metadata, nowMs, restoreMs }: ExpiredBytesParts,
  scope: string,
  files: readonly ExpiredFile[],
): Promise<number> {
  const { rows } = await pool.query<{ digest: Digest }>(
    `select digest from record where kind = 'file' and until is null and digest = any($1)
       and not exists (select from expired_file e where e.scope = record.scope and e.path = record.name and e.at <= $2)
     union select listing_digest from record where kind = 'listing' and until is null and listing_digest = any($1)`,
    [files.map(({ digest }) => digest), new Date(nowMs() - restoreMs).toISOString()],
  )
  const needed = new Set(rows.map(({ digest }) => digest))
  const isKept = await declared.keeper(pool, metadata)
  let freed = 0
  for (const { digest, size } of files)
    if (!needed.has(digest) && !isKept(digest) && (await blobs.delete(digest, nowMs() - restoreMs))) freed += size
  await pool.query('update expired_file set is_deleted = true where scope = $1 and path = any($2)', [
    scope,
    files.map(({ path }) => path),
  ])
  return freed
}
