/** Notices published files that the store lacks, and fetches them from nodes while their reader waits. */
import type pg from 'pg'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { ContentStore } from '../../../protocol/stores/blobs/store.js'
import type { BlobDamage } from '../../../protocol/stores/disk/healing.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { type PieceRequests, piecesFromNodes } from './piece-requests.js'
import { REPAIR_MS } from './places.js'
import { publishedAmong } from './published-files.js'
import { recordedBlobs } from './recorded-blobs.js'
import { isWhole } from './whole.js'

export interface LostBlobsParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope' | 'repositories' | 'accessAll'>
  blobs: Pick<ContentStore, 'has' | 'write' | 'unverified'>
  pieceRequests: Pick<PieceRequests, 'fetch'>
  onDamage: (damage: BlobDamage) => void
}

const SAMPLE = 200
/** The newest files of local repositories, among a limited number of all files. */
const NEWEST = `select digest from (
                  select digest, scope, until from record where kind = 'file' order by since desc limit ${SAMPLE * 50}) as newest
                where until is null and scope = any($1) limit ${SAMPLE}`
/** A start reads at most this much to find out whether lost blobs are back. */
const RECALLED_BYTES = 64 * 1024 * 1024

export class LostBlobs {
  readonly #parts: LostBlobsParts
  readonly #running = new Map<Digest, Promise<boolean>>()

  constructor(parts: LostBlobsParts) {
    this.#parts = parts
  }

  /** Returns whether the store has the blob again. Files of upstreams are left alone, since they may have been evicted. */
  async recover(stored: StoredBlob, scope: string): Promise<boolean> {
    if (this.#parts.metadata.scope(scope)?.type !== 'local') return false
    const { digest } = stored
    const running = this.#running.get(digest) ?? this.#fetch(stored, scope).finally(() => this.#running.delete(digest))
    this.#running.set(digest, running)
    return await running
  }

  /** Looks for some recorded blobs and for the newest. This finds a store that is gone with its inventory, or is an old copy. */
  async sample(): Promise<void> {
    const { pool, metadata, blobs } = this.#parts
    const sought = new Set<Digest>()
    for await (const { stored } of recordedBlobs(pool, '')) if (sought.add(stored.digest).size === SAMPLE) break
    const local = metadata.repositories().flatMap(({ type, scope }) => (type === 'local' ? scope : []))
    for (const { digest } of (await pool.query<{ digest: Digest }>(NEWEST, [local])).rows) sought.add(digest)
    const absent: Digest[] = []
    for (const digest of sought) if (!(await blobs.has(digest))) absent.push(digest)
    await this.#reportPublished(absent)
  }

  /** Reports the blobs that were lost before a restart again, unless they prove to be whole, or are not published any more. */
  async recall(digests: readonly Digest[]): Promise<void> {
    const { pool, metadata, blobs, onDamage } = this.#parts
    const sizes = new Map((await publishedAmong(pool, metadata, digests)).map(({ digest, size }) => [digest, size]))
    let leftBytes = RECALLED_BYTES
    const giveUp = (): false => {
      leftBytes = -1
      return false
    }
    for (const [digest, size] of sizes) {
      const isRead = size <= leftBytes
      if (isRead) leftBytes -= size
      if (!(isRead && (await isWhole(blobs, digest).catch(giveUp))))
        onDamage({ digest, leaf: undefined, healed: false })
    }
  }

  async #fetch(stored: StoredBlob, scope: string): Promise<boolean> {
    const { blobs, pieceRequests, onDamage } = this.#parts
    const impatient: Pick<PieceRequests, 'fetch'> = {
      fetch: (blob, where, start, end) => pieceRequests.fetch(blob, where, start, end, deadline(REPAIR_MS)),
    }
    try {
      await blobs.write(piecesFromNodes(stored, scope, impatient), { limit: stored.size, expected: stored })
      onDamage({ digest: stored.digest, leaf: undefined, healed: true })
      return true
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      await this.#reportPublished([stored.digest])
      return false
    }
  }

  async #reportPublished(digests: readonly Digest[]): Promise<void> {
    const { pool, metadata, onDamage } = this.#parts
    for (const digest of new Set((await publishedAmong(pool, metadata, digests)).map((file) => file.digest)))
      onDamage({ digest, leaf: undefined, healed: false })
  }
}
