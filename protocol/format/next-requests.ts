/**
 * How a format tells what a client will probably ask for after a path, from what the package declares. Nodes and the primary prepare these
 * requests for builds that nobody has made before (ahead/declared-guesses.ts). A wrong answer wastes a little, and a missing one costs a
 * round trip, so a format names only what clients nearly always fetch.
 */

import type { Bytes } from '../runtime/bytes.js'
import type { ReadingClient } from '../runtime/reading/reader.js'
import type { Grammar } from './grammar.js'
import type { Repository } from './repository.js'

export interface NextRequest {
  /** Below the repository, decoded, and without a leading slash. It must be built from names, never taken from a declared address. */
  path: string
  /**
   * What the dependent package demands there, such as a range of versions. Only the format reads it, when it is asked about this path.
   * Absent if the client has asked for the path without a known reason.
   */
  requirement?: string | undefined
  /**
   * Names a less likely choice of the client, such as an earlier major version. The requests of such a choice are prepared only after the
   * client has made one of them unexpectedly.
   */
  alternative?: string
  /** The path is that of a package's own file, which may be large. It is guessed only while few guessed bytes are unused. */
  isPackage?: boolean
}

export interface NextRequestSource extends NextRequest {
  /** Only for the package that `path` names, which the client may read. */
  repository: Repository
  grammar: Grammar
  /** Reads a file with the client's rights. Throws if it is absent, refused or beyond the budget for guesses. */
  read(path: string): Promise<Bytes>
  /** The client's User-Agent, which may tell its platform. */
  userAgent: string
  reading: ReadingClient & { signal: AbortSignal }
}

/** May throw, which has the same effect as an empty result. */
export type NextRequestReader = (source: NextRequestSource) => Promise<readonly NextRequest[]>
