/** The primary as a source of blob bytes. Callers verify them like bytes from peers. */
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { BundleAsk, BundledBlob } from '../../../protocol/contract/wire/swarm.js'

/** A primary that is waited for and sends nothing at all for this long may be away. A full line does not make it that quiet. */
export const PRIMARY_SILENT_MS = 3000

/** Access to ranges of blobs of any size. */
export interface PrimaryRanges {
  /** The last known state; no request is made. */
  readonly reachable: boolean
  /** Milliseconds since the primary last answered anything, or sent bytes of a blob. Default: 0. */
  readonly quietMs?: number
  /** Yields bytes from `start` up to but not including `end`. */
  read(stored: StoredBlob, scope: string, start: number, end: number, signal?: AbortSignal): AsyncIterable<Uint8Array>
  /** Leaf hashes of the whole blob, 32 bytes each. */
  leaves(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<Uint8Array>
}

/** The primary as a transfer uses it. */
export interface ProbedPrimary extends PrimaryRanges {
  /** Finds out whether the primary is back. Returns undefined if that was tried a moment ago. Never rejects. */
  probe(stored: StoredBlob, scope: string, signal: AbortSignal): Promise<void> | undefined
}

export interface PrimaryBytes extends PrimaryRanges {
  /** Yields those of the small blobs that the primary has. Throws `unsupported` if the primary is too old for bundles. */
  bundle(ask: BundleAsk, signal: AbortSignal, bytes: number): AsyncIterable<BundledBlob>
}
