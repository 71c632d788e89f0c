/** How a format asks the upstreams behind a repository what only they can answer, such as a search (`RouteCall.consult`). */
import type { LocatedFile } from './upstream.js'

export interface UpstreamQuestion {
  /** Relative to the upstream's URL (percent-encoded, without a leading slash), or an absolute URL that the upstream itself supplied. */
  path: string
  headers?: Record<string, string>
  /** Sent by POST. Without a body, the question is a GET. */
  body?: Uint8Array
  /** The POST is sent again after every kind of redirect, as some clients do. Default: only after 307 and 308. */
  repeatsPost?: boolean
}

/** An upstream's reply with any status below 500, except redirects and 429. */
export interface UpstreamAnswer {
  status: number
  /** Names in lowercase. */
  headers: ReadonlyMap<string, string>
  /** The complete body, with its content encoding removed. */
  body: Uint8Array
  /** Notes where the answer says that a file is, so that a download which follows soon needs no `UpstreamProtocol.locateFile`. */
  announce?(path: string, file: LocatedFile): void
}

/** Sends one more question to the same upstream. */
export type AskUpstream = (question: UpstreamQuestion) => Promise<UpstreamAnswer>

/**
 * Why an upstream is not told a name. `own`: a local member has it. `elsewhere`: another upstream provides it. `private`: it is reserved or
 * denied, or another local repository has it.
 */
export type WithholdingReason = 'own' | 'elsewhere' | 'private'

/**
 * Asks one upstream. `names`: those of the given names that this upstream may be told. `mayRead` tells which packages of its
 * answer the client may see. `withheld` has the rest of the given names, as far as the client may know them: it never depends on a
 * repository that the client cannot read.
 */
export type Consult<T> = (
  ask: AskUpstream,
  names: readonly string[],
  mayRead: (name: string) => boolean,
  withheld: ReadonlyMap<string, WithholdingReason>,
) => Promise<T>
