/** How fast whole files reach this node from beyond its site, and whether a patch would be faster. */
import { Pulse } from '../../protocol/runtime/pulse.js'

/** The rate counts as known after this many bytes, and follows about the last so many. */
const [LEAST_BYTES, RECENT_BYTES] = [786_432, 16_777_216]
/** Patches tell nothing about the line, so it is measured again after this many bytes were rebuilt. */
const STALE_BYTES = 268_435_456
/** What a patch takes on a modest processor, including its making. */
const [PATCH_START_MS, PATCH_BYTES_PER_MS] = [250, 14_000]

export class LineSpeed {
  /** Beats when a piece has been measured. */
  readonly measured = new Pulse()
  readonly #limit: () => number | undefined
  #bytes = 0
  #ms = 0
  #lastMs = Number.NEGATIVE_INFINITY
  #rebuilt = 0

  /** `limit` returns the bytes per second that the node's settings allow at present. */
  constructor(limit: () => number | undefined) {
    this.#limit = limit
  }

  get isKnown(): boolean {
    return this.#bytes >= LEAST_BYTES
  }

  /** The time that so many bytes take at least, as far as that is known. */
  msFor(bytes: number): number {
    const limit = this.#limit()
    return bytes * Math.max(this.isKnown ? this.#ms / this.#bytes : 0, limit === undefined ? 0 : 1000 / limit)
  }

  isSlowerThanPatch(bytes: number): boolean {
    return this.msFor(bytes) > PATCH_START_MS + bytes / PATCH_BYTES_PER_MS
  }

  /** A piece counts only if it was on its way when the one before arrived, so that pauses and round trips do not look like a thin line. */
  arrived(bytes: number, askedMs: number, nowMs: number): void {
    if (askedMs <= this.#lastMs && nowMs >= this.#lastMs) {
      const kept = 1 - bytes / RECENT_BYTES
      this.#ms = this.#ms * (this.isKnown ? kept : 1) + nowMs - this.#lastMs
      this.#bytes = this.#bytes * (this.isKnown ? kept : 1) + bytes
      this.#rebuilt = 0
    }
    this.#lastMs = nowMs
    this.measured.beat()
  }

  rebuilt(bytes: number): void {
    this.#rebuilt += bytes
    if (this.#rebuilt < STALE_BYTES) return
    this.#bytes = 0
    this.#ms = 0
  }
}
