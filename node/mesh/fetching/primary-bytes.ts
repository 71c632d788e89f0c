/** The primary as a source of blob bytes. Callers verify them like bytes from peers. */
import type { StoredBlob } from '../../../protocol/records/files.js'
import type { BundleAsk, BundledBlob } from '../../../protocol/wire/swarm.js'

/** Access to ranges of blobs of any size. */
export interface PrimaryRanges {
  /** The last known state; no request is made. */
  readonly reachable: boolean
  /** Milliseconds since the primary last answered anything. Default: 0. */
  readonly quietMs?: number
  /** Yields bytes from `start` up to but not including `end`. */
  read(stored: StoredBlob, scope: string, start: number, end: number, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /** Leaf hashes of the whole blob, 32 bytes each. */
  leaves(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<Uint8Array>
}

export interface PrimaryBytes extends PrimaryRanges {
  /** Yields those of the small blobs that the primary has. Throws `unsupported` if the primary is too old for bundles. */
  bundle(ask: BundleAsk, signal: AbortSignal): AsyncIterable<BundledBlob>
}
