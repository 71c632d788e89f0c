/** The primary as one more source: its bytes count against the bandwidth limits, and small blobs come from it in bundles. */
import { RegistryError } from '../../../protocol/errors.js'
import type { StoredBlob } from '../../../protocol/records/files.js'
import type { BandwidthLimits } from '../bandwidth-limits.js'
import { BundledRequests } from './bundles.js'
import type { PrimaryBytes, PrimaryRanges } from './primary-bytes.js'
import { PRIMARY } from './request-plan.js'

export class LimitedPrimary implements PrimaryRanges {
  readonly #primary: PrimaryBytes
  readonly #limits: BandwidthLimits
  readonly #bundles: BundledRequests

  constructor(primary: PrimaryBytes, limits: BandwidthLimits) {
    this.#primary = primary
    this.#limits = limits
    this.#bundles = new BundledRequests(async function* (_, ask, bytes, signal) {
      await limits.download(PRIMARY, bytes, signal)
      yield* primary.bundle(ask, signal)
    })
  }

  get reachable(): boolean {
    return this.#primary.reachable
  }

  get quietMs(): number {
    return this.#primary.quietMs ?? 0
  }

  /** Returns a whole small blob, unverified. Throws `unsupported` if the primary is too old for bundles. */
  async small({ digest, size }: StoredBlob, scope: string, signal: AbortSignal): Promise<Uint8Array> {
    const ask = { digest, scope, fetch: false }
    try {
      return await this.#bundles.get(PRIMARY, ask, size, signal, true)
    } catch (error) {
      if (!(error instanceof RegistryError && error.kind === 'missing')) throw error
      // An older primary looks for all blobs of a bundle in one scope.
      return this.#bundles.get(PRIMARY, ask, size, signal)
    }
  }

  leaves(stored: StoredBlob, scope: string, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#primary.leaves(stored, scope, signal)
  }

  async *read(
    stored: StoredBlob,
    scope: string,
    start: number,
    end: number,
    signal?: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { signal: never } = new AbortController()
    for await (const chunk of this.#primary.read(stored, scope, start, end, signal)) {
      await this.#limits.download(PRIMARY, chunk.length, signal ?? never)
      yield chunk
    }
  }
}
