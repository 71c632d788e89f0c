/** Notices published files that the store lacks, and fetches them from nodes while their reader waits. */
import type pg from 'pg'
import type { BlobDamage } from '../../../protocol/blobs/healing.js'
import type { ContentStore } from '../../../protocol/blobs/store.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { Digest, StoredBlob } from '../../../protocol/records/files.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { type PieceRequests, piecesFromNodes } from './piece-requests.js'
import { REPAIR_MS } from './places.js'
import { publishedAmong } from './published-files.js'
import { recordedBlobs } from './recorded-blobs.js'

export interface LostBlobsParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope' | 'repositories'>
  blobs: Pick<ContentStore, 'has' | 'write'>
  pieceRequests: Pick<PieceRequests, 'fetch'>
  onDamage: (damage: BlobDamage) => void
}

const SAMPLE = 200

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

  /** Looks for some of the recorded blobs. This finds a store that is gone as a whole, with its inventory, or is an old copy. */
  async sample(): Promise<void> {
    const absent: Digest[] = []
    let left = SAMPLE
    for await (const { stored } of recordedBlobs(this.#parts.pool, '')) {
      if (!(await this.#parts.blobs.has(stored.digest))) absent.push(stored.digest)
      if (--left === 0) break
    }
    await this.#reportPublished(absent)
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
