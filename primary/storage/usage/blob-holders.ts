/**
 * Tells which packages have visible files with the same bytes, at the position that the follower of usage has reached. Most blobs belong to
 * one file, which the indexes of `record` find. The table `shared_blob` therefore has only blobs that have had several files at a time, and
 * for each of these it has all holders.
 */
import type pg from 'pg'
import { isAmong } from '../../database/postgres/among.js'

/** Files of one package with the same bytes. As a change, `files` is negative for files that disappeared. */
export interface BlobHolding {
  digest: string
  scope: string
  /** The package as it is recorded. */
  package: string
  files: number
  size: number
}

/** The growth of a repository's blobs, in bytes. */
export interface BlobGrowth {
  stored: number
  /** Only the blobs that no other repository has. */
  own: number
}

/** The holders of one blob. */
interface HeldBlob {
  size: number
  /** Number of files by scope. */
  files: Map<string, number>
  isInTable: boolean
  /** What the table still lacks of this blob. */
  unwritten: BlobHolding[]
}

type Queries = Pick<pg.ClientBase, 'query'>

/** The fields of a file that count, for a row of `record`. Index sets count nowhere, since a full repository must still be listed. */
export function visibleFile(row: string): string {
  return `select ${row}.value::json ->> 'package' as package, ${row}.digest, (${row}.value::json ->> 'size')::float8 as size
          where ${row}.value::json ->> 'removedAt' is null and ${row}.value::json ->> 'package' not like '%/'`
}

/**
 * Adds the changes that follow the position `after`, and returns the growth by scope. `db` is in a transaction. `scopes`: the repositories
 * that count.
 */
export async function addHoldings(
  db: Queries,
  changes: readonly BlobHolding[],
  { scopes, after }: { scopes: readonly string[]; after: number },
): Promise<Map<string, BlobGrowth>> {
  const blobs = await sharedBlobs(db, changes)
  const others = [...blobs].flatMap(([digest, { isInTable }]) => (isInTable ? [] : digest))
  for (const single of await recordedHoldings(db, others, scopes, after)) add(blobs, single)
  return applyChanges(db, blobs, changes)
}

/** Removes at most `most` holdings of a repository, and returns the growth by scope. undefined: it has none left. */
export async function forgetHoldings(
  db: Queries,
  scope: string,
  most: number,
): Promise<Map<string, BlobGrowth> | undefined> {
  const { rows } = await db.query<BlobHolding>(
    'select digest, scope, package, -files::float8 as files, size::float8 from shared_blob where scope = $1 limit $2',
    [scope, most],
  )
  return rows.length === 0 ? undefined : applyChanges(db, await sharedBlobs(db, rows), rows)
}

/** The result has an entry for each changed blob, with the holders that the table knows. */
async function sharedBlobs(db: Queries, changes: readonly BlobHolding[]): Promise<Map<string, HeldBlob>> {
  const blobs = new Map<string, HeldBlob>(
    changes.map(({ digest, size }) => [digest, { size, files: new Map(), isInTable: false, unwritten: [] }]),
  )
  const { rows } = await db.query<Pick<BlobHolding, 'digest' | 'scope' | 'files'>>({
    name: 'usage_shared',
    // The offset keeps the planner from reading the whole table in the order of scopes, for each digest.
    text: `select d as digest, held.* from unnest($1::text[]) as t(d) cross join lateral (
             select scope, sum(files)::float8 as files from (select scope, files from shared_blob where digest = d offset 0) as holder
             group by scope) as held`,
    values: [[...blobs.keys()]],
  })
  for (const { digest, scope, files } of rows) {
    const blob = blobs.get(digest)
    if (!blob) continue
    blob.isInTable = true
    blob.files.set(scope, files)
  }
  return blobs
}

/**
 * The files that had these bytes at the position `at`. With `=`, a plan that was made for a small table may read all files from another index,
 * for each digest. Only the right index gives a range in the inner order, and the planner may not sort the rows of another one instead. The
 * inner queries have no condition that their index lacks, since the planner would read all of a second index for it, again for each digest.
 */
async function recordedHoldings(
  db: Queries,
  digests: readonly string[],
  scopes: readonly string[],
  at: number,
): Promise<BlobHolding[]> {
  await db.query('set local enable_sort = off')
  const { rows } = await db.query<BlobHolding>({
    name: 'usage_single',
    text: `select file.scope, shown.*, 1 as files from unnest($1::text[]) as t(d) cross join lateral (
             (select kind, scope, since, until, digest, value from record
              where kind = 'file' and until is null and digest between d and d order by digest offset 0)
             union all
             (select kind, scope, since, until, digest, value from record
              where until is not null and coalesce(digest, listing_digest) between d and d
              order by coalesce(digest, listing_digest) offset 0)
           ) as file cross join lateral (${visibleFile('file')}) as shown
           where file.kind = 'file' and file.since <= $3 and (file.until is null or file.until > $3)
             and ${isAmong('file.scope', '$2')}`,
    values: [digests, scopes, at],
  })
  await db.query('set local enable_sort to default')
  return rows
}

function add(blobs: ReadonlyMap<string, HeldBlob>, holding: BlobHolding): void {
  const blob = blobs.get(holding.digest)
  if (!blob) return
  const files = (blob.files.get(holding.scope) ?? 0) + holding.files
  if (files === 0) blob.files.delete(holding.scope)
  else blob.files.set(holding.scope, files)
  blob.unwritten.push(holding)
}

async function applyChanges(
  db: Queries,
  blobs: ReadonlyMap<string, HeldBlob>,
  changes: readonly BlobHolding[],
): Promise<Map<string, BlobGrowth>> {
  const growth = new Map<string, BlobGrowth>()
  const count = (sign: 1 | -1) => {
    for (const { size, files } of blobs.values())
      for (const scope of files.keys()) {
        const { stored = 0, own = 0 } = growth.get(scope) ?? {}
        growth.set(scope, { stored: stored + sign * size, own: own + (files.size === 1 ? sign * size : 0) })
      }
  }
  count(-1)
  for (const change of changes) add(blobs, change)
  count(1)
  const hasSeveral = ({ files }: HeldBlob) => [...files.values()].reduce((sum, one) => sum + one, 0) > 1
  await write(
    db,
    [...blobs.values()].flatMap((blob) => (blob.isInTable || hasSeveral(blob) ? blob.unwritten : [])),
  )
  return growth
}

async function write(db: Queries, holdings: readonly BlobHolding[]): Promise<void> {
  if (holdings.length === 0) return
  const column = (name: keyof BlobHolding) => holdings.map((one) => one[name])
  const keys = [column('digest'), column('scope'), column('package')]
  await db.query({
    name: 'usage_blobs',
    text: `insert into shared_blob as now (digest, scope, package, files, size)
           select d, s, p, sum(f), max(b) from unnest($1::text[], $2::text[], $3::text[], $4::bigint[], $5::bigint[]) as t(d, s, p, f, b)
           group by d, s, p
           on conflict (digest, scope, package) do update set files = now.files + excluded.files`,
    values: [...keys, column('files'), column('size')],
  })
  if (holdings.every(({ files }) => files > 0)) return
  // One look-up for each key: a join's plan would depend on what the planner believes about the table's size.
  await db.query({
    name: 'usage_blobs_gone',
    text: `delete from shared_blob where ctid = any(array(
             select found.ctid from unnest($1::text[], $2::text[], $3::text[]) as t(d, s, p) cross join lateral (
               select ctid from shared_blob where digest = d and scope = s and package = p and files = 0 offset 0) as found))`,
    values: keys,
  })
}
