/** What a remote repository knows about the age of the data that it has from its origin. */

/** How old data from an upstream is. */
export interface UpstreamFreshness {
  /** The data was due for a refresh, but the upstream could not be asked. */
  stale: boolean
  /** Seconds since the upstream last confirmed the data; undefined: not since this process started. */
  ageSeconds?: number
  /** Says what a stale index lacks. It is sent in a header, so it contains no text from outside. */
  warning?: string
}

export interface OriginCheck {
  /** The package exists, or the requested reference of it. */
  known: boolean
  /** The upstream could not be asked. */
  stale: boolean
  /** Seconds since the upstream last confirmed this. */
  ageSeconds?: number
}

/** The result of waiting for an origin that fails or hangs. */
export const AWAY = Symbol('away')
