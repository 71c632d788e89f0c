/** How fast whole files reach this node from beyond its site, and whether a patch would be faster. */
import { Pulse } from '../../protocol/runtime/pulse.js'

/** The rate counts as known after this many bytes, and follows about the last so many. */
const [LEAST_BYTES, RECENT_BYTES] = [786_432, 16_777_216]
/** Patches tell nothing about the line, so it is measured again after this many bytes were rebuilt. */
const STALE_BYTES = 268_435_456
/** What a patch takes on a modest processor, including its making. */
const [PATCH_START_MS, PATCH_BYTES_PER_MS] = [250, 14_000]
/** A patch has lost if it takes so many times as long as the line would, and this much more. */
const [SLOWER, GRACE_MS] = [2, 3000]
/** Patches then count as this slow for a while. A really thin line still gets them, since its bytes matter more than a busy moment. */
const [BUSY_BYTES_PER_MS, BUSY_MS] = [4000, 60_000]
const ASSUMED_BYTES_PER_MS = 2500

export class LineSpeed {
  /** Beats when a piece has been measured. */
  readonly measured = new Pulse()
  readonly #limit: () => number | undefined
  readonly #now: () => number
  #bytes = 0
  #ms = 0
  #lastMs = Number.NEGATIVE_INFINITY
  #rebuilt = 0
  /** The bytes of all pieces that were fetched or rebuilt. */
  #gained = 0
  #busyUntilMs = 0

  /** `limit` returns the bytes per second that the node's settings allow at present. */
  constructor(limit: () => number | undefined, now: () => number) {
    this.#now = now
    this.#limit = limit
  }

  get isKnown(): boolean {
    return this.#bytes >= LEAST_BYTES && this.#rebuilt < STALE_BYTES
  }

  /** True if only a measurement can tell whether a patch is faster. */
  needsProbe(bytes: number): boolean {
    return !this.isKnown && this.#limitedMs(bytes) <= this.#patchMs(bytes)
  }

  /** The time that so many bytes take at least, as far as that is known. */
  msFor(bytes: number): number {
    return Math.max(this.#bytes < LEAST_BYTES ? 0 : (bytes * this.#ms) / this.#bytes, this.#limitedMs(bytes))
  }

  isSlowerThanPatch(bytes: number): boolean {
    return this.msFor(bytes) > this.#patchMs(bytes)
  }

  /**
   * The bytes per second, and the size from which a patch is faster. A line that was not measured yet is taken for a thin one. undefined: the
   * line is faster at any size.
   */
  get thin(): { rate: number; patchedBytes: number } | undefined {
    const msPerByte = this.msFor(1) || 1 / ASSUMED_BYTES_PER_MS
    const savedMs = msPerByte - (this.#patchMs(1) - PATCH_START_MS)
    if (savedMs <= 0) return undefined
    return { rate: Math.ceil(1000 / msPerByte), patchedBytes: Math.min(2 ** 40, Math.ceil(PATCH_START_MS / savedMs)) }
  }

  #limitedMs(bytes: number): number {
    return (1000 * bytes) / (this.#limit() ?? Number.POSITIVE_INFINITY)
  }

  #patchMs(bytes: number): number {
    const bytesPerMs = this.#now() < this.#busyUntilMs ? BUSY_BYTES_PER_MS : PATCH_BYTES_PER_MS
    return PATCH_START_MS + bytes / bytesPerMs
  }

  /**
   * Returns a function that tells whether the line alone would have brought clearly more from now on. That happens on a busy processor, which
   * makes the line look thin and slows patches even more. All transfers count together, since they share both.
   */
  race(): () => boolean {
    const [begunMs, before] = [this.#now(), this.#gained]
    return () => {
      const [tookMs, bytes] = [this.#now() - begunMs, this.#gained - before]
      const lineMs = this.msFor(bytes)
      if (lineMs === 0 || tookMs <= GRACE_MS + SLOWER * lineMs) return false
      this.#busyUntilMs = this.#now() + BUSY_MS
      return true
    }
  }

  /** A piece counts only if it was on its way when the one before arrived, so that pauses and round trips do not look like a thin line. */
  arrived(bytes: number, askedMs: number): void {
    const nowMs = this.#now()
    this.#gained += bytes
    if (askedMs <= this.#lastMs && nowMs >= this.#lastMs) {
      const kept = this.isKnown ? 1 - bytes / RECENT_BYTES : Number(this.#rebuilt < STALE_BYTES)
      this.#ms = this.#ms * kept + nowMs - this.#lastMs
      this.#bytes = this.#bytes * kept + bytes
      this.#rebuilt = 0
    }
    this.#lastMs = nowMs
    this.measured.beat()
  }

  rebuilt(bytes: number): void {
    this.#gained += bytes
    this.#rebuilt += bytes
  }
}
