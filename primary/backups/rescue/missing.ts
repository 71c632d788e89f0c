/**
 * Finds blobs that the registry needs and the content store lacks, and fetches them from the nodes, piece by piece, each checked against its
 * record. Blobs that no node has are listed. Indexes over whole repositories are left out where the primary builds them again.
 */

import type pg from 'pg'
import { formats } from '../../../formats/index.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { isIndexSet } from '../../../protocol/contract/records/packages.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import { ParallelQueue } from '../../../protocol/runtime/parallel.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { DeclaredState } from '../../database/declared-state.js'
import type { KeptBlob } from '../../database/feature-state.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import { type PieceRequests, piecesFromNodes } from '../../storage/content/piece-requests.js'
import { ahead } from '../streams.js'

export interface MissingOptions {
  pool: Pick<pg.Pool, 'query'>
  declared: DeclaredState
  blobs: Pick<ContentStore, 'has' | 'write'>
  pieceRequests: Pick<PieceRequests, 'fetch' | 'retry'>
  metadata: Pick<Metadata, 'scope' | 'repositories' | 'snapshots' | 'accessAll'>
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
  /** Files that have these bytes, by key of the repository and path. The key is '' for a list of advisories. */
  at: { repository: string; path: string }[]
  /** Whether all of them are remote repositories that can fetch the bytes again, or do without them. */
  upstream: boolean
}

/** The places of one blob. */
type Places = readonly KeptBlob[]

const PAGE = 500
const AT_ONCE = 16

export async function fetchMissing(
  options: MissingOptions,
  onProgress: (done: BlobRecovery) => void,
): Promise<BlobRecovery> {
  const { pool, declared, metadata } = options
  const search = new BlobSearch(options, onProgress)
  await search.settleAll(alone(declared.firstBlobs(metadata)))
  await search.settleAll(recorded(options))
  // A snapshot that cannot be read is among the missing blobs itself.
  const isWanted = (digest: Digest) => search.lacks(digest)
  await search.settleAll(alone(declared.otherBlobs(pool, metadata, { onUnreadable: () => undefined, isWanted })))
  return search.done
}

class BlobSearch {
  readonly done: BlobRecovery = { blobs: 0, fetched: 0, missing: [] }
  readonly #options: MissingOptions
  readonly #onProgress: (done: BlobRecovery) => void
  readonly #missing = new Map<Digest, MissingBlob>()
  /** The running requests, which further places of the same blob share. */
  readonly #fetching = new Map<Digest, Promise<boolean>>()

  constructor(options: MissingOptions, onProgress: (done: BlobRecovery) => void) {
    this.#options = options
    this.#onProgress = onProgress
  }

  lacks(digest: Digest): boolean {
    return this.#missing.has(digest)
  }

  async settleAll(blobs: AsyncIterable<Places>): Promise<void> {
    let count = 0
    // A blob that nobody has takes long, so the search goes on with a page of others meanwhile.
    const queue = new ParallelQueue(AT_ONCE)
    const settle = (places: Places) => queue.run(() => this.#settle(places))
    for await (const _ of ahead(blobs, PAGE, settle)) if (++count % PAGE === 0) this.#onProgress(this.done)
    this.#onProgress(this.done)
  }

  async #settle(places: Places): Promise<void> {
    const [first] = places
    if (!first) return
    const { digest, size } = first.stored
    if (!this.lacks(digest)) {
      const fetching = this.#fetching.get(digest) ?? this.#fetch(first.stored, places)
      this.#fetching.set(digest, fetching)
      if (await fetching.finally(() => this.#fetching.delete(digest))) return
    }
    const { metadata } = this.#options
    const missing = this.#missing.get(digest) ?? { digest, size, at: [], upstream: true }
    if (!this.lacks(digest)) this.done.missing.push(missing)
    missing.upstream &&= places.every((place) => this.#canReturn(place))
    missing.at.push(...places.map(({ scope, name }) => ({ repository: metadata.scope(scope)?.key ?? '', path: name })))
    this.#missing.set(digest, missing)
  }

  /** False: neither the store nor a node has the blob. */
  async #fetch(stored: StoredBlob, places: Places): Promise<boolean> {
    const { blobs, pieceRequests } = this.#options
    this.done.blobs++
    if (await blobs.has(stored.digest)) return true
    // Nodes answer only for repositories that they may hold, so each repository with the blob is tried.
    for (const scope of new Set(places.map((place) => place.scope))) {
      pieceRequests.retry(stored.digest)
      const written = await blobs
        .write(piecesFromNodes(stored, scope, pieceRequests), { limit: stored.size })
        .catch(() => undefined)
      if (written?.digest !== stored.digest) continue
      this.done.fetched++
      return true
    }
    return false
  }

  /** A remote repository takes whatever its upstream has now. Its snapshot gets only the files that never change there. */
  #canReturn({ scope, name, package: owner }: KeptBlob): boolean {
    const record = this.#options.metadata.scope(scope)
    if (record?.type !== 'remote') return false
    if (!record.snapshot) return true
    const format = formats.find((one) => one.name === record.format)
    return format !== undefined && owner !== undefined && !isIndexSet(owner) && !isMutable(record, format, name)
  }
}

async function* alone(blobs: AsyncIterable<KeptBlob> | Iterable<KeptBlob>): AsyncGenerator<Places, void, undefined> {
  for await (const blob of blobs) yield [blob]
}

/** The blobs that the visible files and listings of repositories refer to, in the order of their digests. */
async function* recorded({ pool, metadata }: MissingOptions): AsyncGenerator<Places, void, undefined> {
  for (let after = ''; ;) {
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
    for (const { digest, scopes, paths, values } of rows) {
      yield scopes.flatMap((scope, i) => {
        const stored = JSON.parse(values[i] ?? '{}') as StoredBlob & { package?: string }
        const type = metadata.scope(scope)?.type
        if (type === undefined || (type !== 'remote' && isIndexSet(stored.package ?? ''))) return []
        return { stored, scope, name: paths[i] ?? '', ...(stored.package !== undefined && { package: stored.package }) }
      })
      after = digest
    }
    if (rows.length < PAGE) return
  }
}
