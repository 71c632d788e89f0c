/**
 * The primary as a source for a transfer: fetches runs of pieces, each run with one range request, and checks them against the blob's leaf
 * hashes.
 */

import { HASH_BYTES } from '../../../protocol/contract/log/merkle.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { abortable } from '../../../protocol/runtime/abortable.js'
import type { TimerClock } from '../../../protocol/runtime/clock.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { leavesOf } from '../../../protocol/stores/blobs/hashing.js'
import { type Geometry, spanOf } from './pieces.js'
import { PRIMARY_SILENT_MS, type PrimaryRanges } from './primary-bytes.js'
import type { VerifiedPiece } from './received-pieces.js'

export interface PrimarySourceParts {
  stored: StoredBlob
  scope: string
  geometry: Geometry
  primary: PrimaryRanges
  clock: TimerClock
  /** Receives all leaf hashes once they are known. Throws `corrupt`. */
  learn: (leaves: Uint8Array) => void
  /** Aborted when the transfer ends. */
  signal: AbortSignal
}

/** After this many consecutive failures, the primary is not asked for a moment. */
const [FAILURES, PAUSE_MS] = [2, 1000]

export class PrimarySource {
  readonly #parts: PrimarySourceParts
  #failures = 0
  #failedMs = 0
  #leaves: Promise<Uint8Array> | undefined

  constructor(parts: PrimarySourceParts) {
    this.#parts = parts
  }

  /** True if the primary is worth asking. */
  get helps(): boolean {
    return !this.isPaused && this.#parts.primary.reachable
  }

  /** True shortly after repeated failures. */
  get isPaused(): boolean {
    return this.#failures >= FAILURES && this.#parts.clock.now() < this.#failedMs + PAUSE_MS
  }

  get reachable(): boolean {
    return this.#parts.primary.reachable
  }

  /** True if the primary has sent something a moment ago, for whatever request. */
  get isAnswering(): boolean {
    return this.reachable && (this.#parts.primary.quietMs ?? 0) < PRIMARY_SILENT_MS
  }

  /** Yields the pieces from `first` on, in order, each in a buffer of its own. `progress` is called whenever bytes arrive. */
  async *run(
    first: number,
    count: number,
    signal: AbortSignal,
    progress: () => void,
  ): AsyncGenerator<VerifiedPiece, void, undefined> {
    const { stored, scope, geometry, primary } = this.#parts
    const { end } = spanOf(geometry, first + count - 1)
    try {
      // Requested in parallel with the first bytes, which come without proofs.
      const leaves = this.#allLeaves()
      const body = primary.read(stored, scope, spanOf(geometry, first).start, end, signal)
      let index = first
      for await (const bytes of cut(body, geometry, first, count, progress)) {
        yield { bytes, leaves: this.#leavesIn(await abortable(leaves, signal), index++, bytes), proof: undefined }
      }
      if (index < first + count) throw new RegistryError('upstream', 'The primary sent fewer bytes than were asked for')
      this.#failures = 0
    } catch (error) {
      this.#failures++
      this.#failedMs = this.#parts.clock.now()
      throw error
    }
  }

  /** Returns a function that checks a piece which came without a proof. That throws `corrupt`. */
  async verifier(): Promise<(index: number, bytes: Uint8Array) => VerifiedPiece> {
    const all = await this.#allLeaves()
    return (index, bytes) => ({ bytes, leaves: this.#leavesIn(all, index, bytes), proof: undefined })
  }

  #allLeaves(): Promise<Uint8Array> {
    if (this.#leaves) return this.#leaves
    const { stored, scope, primary, learn, signal } = this.#parts
    const asked = primary.leaves(stored, scope, signal).then((leaves) => {
      learn(leaves)
      return leaves
    })
    asked.catch(() => {
      this.#leaves = undefined
    })
    this.#leaves = asked
    return asked
  }

  /** Returns the leaf hashes of a piece after comparing them with those of the blob. Throws `corrupt`. */
  #leavesIn(all: Uint8Array, index: number, bytes: Uint8Array): Uint8Array {
    const { first, count } = spanOf(this.#parts.geometry, index)
    const leaves = leavesOf(bytes)
    const right = Buffer.compare(leaves, all.subarray(first * HASH_BYTES, (first + count) * HASH_BYTES)) === 0
    if (!right) throw new RegistryError('corrupt', `Piece ${index} has other bytes than ${this.#parts.stored.digest}`)
    return leaves
  }
}

/** Divides a stream that begins at a piece boundary into whole pieces. Surplus bytes are not read. */
async function* cut(
  body: AsyncIterable<Uint8Array>,
  geometry: Geometry,
  first: number,
  count: number,
  progress: () => void,
): AsyncGenerator<Uint8Array, void, undefined> {
  let index = first
  let piece = memoryFor(geometry, index)
  let filled = 0
  for await (const chunk of body) {
    progress()
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + piece.length - filled)
      piece.set(part, filled)
      filled += part.length
      at += part.length
      if (filled < piece.length) continue
      yield piece
      if (++index === first + count) return
      piece = memoryFor(geometry, index)
      filled = 0
    }
  }
}

function memoryFor(geometry: Geometry, index: number): Uint8Array {
  const { start, end } = spanOf(geometry, index)
  return Buffer.allocUnsafeSlow(end - start)
}
