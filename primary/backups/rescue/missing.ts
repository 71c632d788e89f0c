/**
 * Finds blobs that records name and the content store lacks, and fetches them from the nodes, piece by piece, each checked against its
 * record. Blobs that no node has are listed. Indexes over whole repositories are left out, since the primary builds them again.
 */

import type pg from 'pg'
import { RegistryError } from '../../../protocol/errors.js'
import { isIndexSet } from '../../../protocol/format/index-set.js'
import { LEAF_BYTES } from '../../../protocol/log/merkle.js'
import type { ContentStore, Metadata } from '../../../protocol/ports.js'
import type { Digest, StoredBlob } from '../../../protocol/records.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { MOST_WANTED_LEAVES } from '../../../protocol/wire/wanted.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { blobsOfSnapshots } from '../../packages/snapshots/kept-blobs.js'
import type { PieceRequests } from '../../storage/content/piece-requests.js'

export interface MissingOptions {
  pool: Pick<pg.Pool, 'query'>
  blobs: Pick<ContentStore, 'has' | 'write'>
  pieceRequests: Pick<PieceRequests, 'fetch' | 'retry'>
  metadata: Pick<Metadata, 'scope' | 'repositories' | 'snapshots'>
}

export interface BlobRecovery {
  /** Number of blobs that records name. */
  blobs: number
  /** Number of blobs that this run fetched from nodes. */
  fetched: number
  missing: MissingBlob[]
}

export interface MissingBlob {
  digest: string
  /** Bytes. */
  size: number
  /** Files that have these bytes, by key of the repository and path. */
  at: { repository: string; path: string }[]
  /** Whether a remote repository can fetch the bytes again. */
  upstream: boolean
}

interface Named {
  digest: Digest
  places: { scope: string; path: string; value: string }[]
}

const PAGE = 500
const AT_ONCE = 16
/** Longest wait for one piece. */
const PIECE_MS = 10_000
const PIECE_BYTES = MOST_WANTED_LEAVES * LEAF_BYTES

export async function fetchMissing(
  options: MissingOptions,
  onProgress: (done: BlobRecovery) => void,
): Promise<BlobRecovery> {
  const done: BlobRecovery = { blobs: 0, fetched: 0, missing: [] }
  let after = ''
  for (;;) {
    const page = await named(options.pool, after)
    const queue = [...page]
    const work = async () => {
      for (let one = queue.shift(); one; one = queue.shift()) await settle(options, one, done)
    }
    await Promise.all(Array.from({ length: AT_ONCE }, work))
    onProgress(done)
    const last = page.at(-1)
    if (!last || page.length < PAGE) break
    after = last.digest
  }
  // A snapshot that cannot be read is among the missing blobs itself.
  for await (const { stored, scope } of blobsOfSnapshots(options.pool, options.metadata, () => undefined)) {
    const { digest, size, root, path = '' } = stored
    const value = JSON.stringify({ digest, size, root, hashes: {} })
    await settle(options, { digest, places: [{ scope, path, value }] }, done)
  }
  return done
}

async function settle(
  { blobs, pieceRequests, metadata }: MissingOptions,
  one: Named,
  done: BlobRecovery,
): Promise<void> {
  const places = one.places.filter(({ scope, value }) => {
    const record = metadata.scope(scope)
    return record && (record.type === 'remote' || !isIndexSet(packageOf(value)))
  })
  if (places.length === 0) return
  done.blobs++
  if (await blobs.has(one.digest)) return
  // Nodes answer only for repositories that they may hold, so each repository with the blob is tried.
  for (const [scope, { value }] of new Map(places.map((place) => [place.scope, place]))) {
    const stored = JSON.parse(value) as StoredBlob
    pieceRequests.retry(one.digest)
    const written = await blobs
      .write(piecesFromNodes(stored, scope, pieceRequests), { limit: stored.size })
      .catch(() => undefined)
    if (written?.digest !== one.digest) continue
    done.fetched++
    return
  }
  const stored = JSON.parse(places[0]?.value ?? '{}') as StoredBlob
  const at = places.map(({ scope, path }) => ({ repository: metadata.scope(scope)?.key ?? '', path }))
  const upstream = places.some(({ scope }) => metadata.scope(scope)?.type === 'remote')
  done.missing.push({ digest: one.digest, size: stored.size, at, upstream })
}

/** '' for a listing, which belongs to no file. */
function packageOf(value: string): string {
  return (JSON.parse(value) as { package?: string }).package ?? ''
}

/** Bytes of a blob, each piece checked. Throws `missing` if no node gives one. */
export async function* piecesFromNodes(
  stored: StoredBlob,
  scope: string,
  pieceRequests: Pick<PieceRequests, 'fetch'>,
): AsyncGenerator<Uint8Array, void, undefined> {
  for (let start = 0; start < stored.size; start += PIECE_BYTES) {
    const end = Math.min(start + PIECE_BYTES, stored.size)
    const bytes = await pieceRequests.fetch(stored, scope, start, end, deadline(PIECE_MS))
    if (!bytes) throw new RegistryError('missing', 'No node has the bytes')
    yield bytes
  }
}

/** A page of the blobs that visible files and listings refer to, in the order of their digests. */
async function named(pool: Pick<pg.Pool, 'query'>, after: string): Promise<Named[]> {
  const { rows } = await pool.query<{ digest: Digest; scopes: string[]; paths: string[]; values: string[] }>({
    text: `select digest, array_agg(scope order by scope, name) as scopes, array_agg(name order by scope, name) as paths,
            array_agg(value order by scope, name) as values
     from (select digest, scope, name, value from record
           where kind = 'file' and until is null and digest > $1 and value::json ->> 'removedAt' is null
           union all select listing_digest, scope, name, value::json ->> 'blob' from record
           where kind = 'listing' and until is null and listing_digest > $1) as found
     group by digest order by digest limit ${PAGE}`,
    values: [after],
    ...LONG_QUERY,
  })
  return rows.map(({ digest, scopes, paths, values }) => ({
    digest,
    places: scopes.map((scope, i) => ({ scope, path: paths[i] ?? '', value: values[i] ?? '{}' })),
  }))
}
