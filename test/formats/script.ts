/**
 * The parts of a format's script. The same steps run in memory (matrix.test.ts) and against real processes. A test only provides the URLs
 * for writing and reading, and a function that sends requests.
 */
export interface Place {
  /** URL of a local repository, at the primary or at a node, to which clients write. No trailing slash. */
  writeTo: string
  /** URL from which clients read: the same repository, or another one that serves its content. */
  readFrom: string
  send: Send
  /** Authorization header of a user with all rights in the local repository. */
  authorization: string
  user: { name: string; password: string }
}

export type Send = (url: string, init?: SendOptions) => Promise<Response>

export interface SendOptions {
  method?: string
  headers?: Record<string, string>
  body?: string | Uint8Array
  redirect?: 'manual'
}

export interface Step {
  name: string
  /**
   * The step reads something that only the local repository knows: searches, lists of everything, owners, things that never existed. It
   * does not run for remote repositories.
   */
  hosted?: true
  /** The step reads indexes over the whole repository, which only the primary builds. It does not run at a node that publishes alone. */
  isIndexed?: true
  /** The step logs in or handles tokens, which only the primary can do. It does not run under a lease. */
  isAboutAccounts?: true
  run(place: Place): Promise<void>
}

/** The steps run in order, and later ones depend on the results of earlier ones. */
export interface Script {
  /** The `name` of the format. */
  format: string
  /**
   * The path to append to a local repository's URL to use it as the upstream of a remote one, usually ''. Required if the format has
   * `upstream`.
   */
  upstream?: string
  /** All changes, each checked where it was written. They need the primary. */
  writes: Step[]
  /** Reads that must then work everywhere, also at a node that is cut off. */
  reads: Step[]
  /** Requests that a node must refuse while it is cut off, with 503, Retry-After and a message, and without any change. */
  refusals: Step[]
  /** Matches the paths of the files that the primary makes from these writes. Every other stored file must be part of a request. */
  madeFiles?: RegExp
}

/** A GET by the user with all rights. */
export function read(
  place: Place,
  path: string,
  from: 'readFrom' | 'writeTo' = 'readFrom',
  headers: Record<string, string> = {},
): Promise<Response> {
  return place.send(place[from] + path, { headers: { authorization: place.authorization, ...headers } })
}
