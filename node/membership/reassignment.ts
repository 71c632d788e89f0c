/**
 * A node that is given other repositories fetches the log again, since it has only the hashes of changes that it could not see. In a large
 * registry that takes minutes, so it runs beside the heartbeats, and begins anew if the repositories change once more.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'

type Globs = readonly string[]

interface RunningReload {
  repositories: Globs
  stop: AbortController
  /** Never rejects. */
  ended: Promise<void>
}

export interface ReassignmentParts {
  /** Fetches the log as this node may see it now, and rebuilds the records. */
  reload: (signal: AbortSignal) => Promise<void>
  onError: (error: unknown) => void
}

/** A small registry is reloaded within this time, so the same heartbeat can renew the certificate. */
const BRIEF_MS = 3_000

export class Reassignment {
  readonly #parts: ReassignmentParts
  /** The repositories of which the stored log has every change. undefined: it may be a mixture. */
  #loaded: Globs | undefined
  #running: RunningReload | undefined

  constructor(loaded: Globs, parts: ReassignmentParts) {
    this.#loaded = loaded
    this.#parts = parts
  }

  /** Notes what the primary lets this node see now. The log lacks changes even if that is taken back before the next heartbeat. */
  note(repositories: Globs): void {
    if (isDeepStrictEqual(repositories, this.#running?.repositories ?? this.#loaded)) return
    this.#loaded = undefined
    this.#running?.stop.abort()
  }

  /** Returns whether the records are those of these repositories. If not, they are being loaded, or the next call tries again. */
  async load(repositories: Globs, briefMs = BRIEF_MS): Promise<boolean> {
    this.note(repositories)
    if (this.#loaded) return true
    this.#running ??= this.#begin(repositories)
    await Promise.race([this.#running.ended, delay(briefMs, undefined, { ref: false })])
    return isDeepStrictEqual(repositories, this.#loaded)
  }

  async close(): Promise<void> {
    this.#running?.stop.abort()
    await this.#running?.ended
  }

  #begin(repositories: Globs): RunningReload {
    const stop = new AbortController()
    const ended = this.#parts
      .reload(stop.signal)
      .then(() => {
        if (!stop.signal.aborted) this.#loaded = repositories
      })
      .catch((error: unknown) => void (stop.signal.aborted || this.#parts.onError(error)))
      .finally(() => {
        this.#running = undefined
      })
    return { repositories, stop, ended }
  }
}
