/**
 * The only error that crosses an interface. Its kind determines the HTTP status (http/status.ts). Its message is a sentence for the user
 * and contains no secrets. An expected absence is `undefined`, never an error.
 */
export type ErrorKind =
  | 'invalid' // the input breaks a grammar, a limit or a digest
  | 'unauthenticated' // no credentials, or they are not valid
  | 'forbidden'
  | 'missing'
  | 'conflict' // immutable path, version taken, lost optimistic lock
  | 'precondition' // If-Match and the like
  | 'range' // the requested range does not exist
  | 'unsupported' // the method is not supported here
  | 'too_large'
  | 'over_quota'
  | 'throttled'
  | 'unavailable' // cut off, disk full, database down: try again later
  | 'upstream' // an upstream server sent an invalid answer
  | 'corrupt' // bytes or records that fail their digest

export interface ErrorDetails {
  /** Seconds after which a retry makes sense. Becomes Retry-After; 0: the reply has none. */
  retryAfter?: number
  cause?: unknown
  /** A stable identifier for scripts, for instance `quota_exceeded`. Defaults to the kind. */
  code?: string
  /** The version that a rule refuses. Clients are told where they can read why. */
  about?: RefusedVersion
  /** The page of the manual that explains the error, where its code does not decide that (manual.ts). */
  manualPage?: string
  /** At a client: the page of the manual that the server's reply named. */
  manualUrl?: string
}

export interface RefusedVersion {
  package: string
  /** '' if it is about the whole package. */
  version: string
  /** The emergency stop refuses it, which has the same code as a minimum age. */
  isFrozen?: true
}

export class RegistryError extends Error {
  readonly kind: ErrorKind
  readonly retryAfter: number | undefined
  readonly code: string
  readonly about: RefusedVersion | undefined
  readonly manualPage: string | undefined
  readonly manualUrl: string | undefined

  constructor(kind: ErrorKind, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause })
    this.name = 'RegistryError'
    this.kind = kind
    this.code = details.code ?? kind
    this.retryAfter = details.retryAfter
    this.about = details.about
    this.manualPage = details.manualPage
    this.manualUrl = details.manualUrl
  }
}
