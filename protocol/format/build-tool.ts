/**
 * The dialect in which a build tool talks to its cache. All tools share one store and one set of rules (registry/build-cache/), so a dialect
 * only names entries, and says what its tool needs beyond GET and PUT. Paths are those below `/cache/KEY/TOOL/`, without a leading slash.
 */

import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import type { RegistryError } from '../runtime/errors.js'

export interface BuildTool {
  /** The segment of its addresses. */
  readonly name: string
  /** The entry at a path. undefined: the tool has none there. */
  entryAt(path: string): ToolEntry | undefined
  /** Answers a request that is about no entry. The reply must be the same for everybody and for every cache, since nobody was identified. */
  fixedReply?(request: HttpRequest, path: string): Reply | undefined
  /** Headers that are stored with an entry, and returned with it. Their names begin with `x-`. */
  readonly keptHeaders?: readonly string[]
  /** The tool goes on quietly if a write is refused with 403. Other tools get 200 for an entry that was not stored. */
  readonly acceptsRefusedWrites?: true
  /** The tool fails the build if a request is refused, so it gets a miss instead, and its write is ignored. */
  readonly failsOnRefusal?: true
  /** The tool's own error document. Default: application/problem+json. */
  error?(error: RegistryError, status: number): Reply
}

export interface ToolEntry {
  /** Its name among the tool's entries. */
  key: string
  /** The SHA-256 that its bytes must have, in lowercase hexadecimal. */
  digest?: string
  /** The tool writes it again with other bytes. Otherwise the first bytes stay. */
  isReplaceable?: true
  /** It is an archive, and the tool would fail every build that gets an empty one. */
  isNeverEmpty?: true
  /** It is no result of its own, so it counts as no hit, miss or write. */
  isAuxiliary?: true
  /** For a tool that writes into an entry how long it took to build. `beginning`: its first bytes. Never throws. */
  buildMsIn?(beginning: Uint8Array): number | undefined
  /**
   * Yields the keys of the entries without which this one is useless. `read` gives the bytes of one of them. Throws `invalid` for bytes that
   * it does not understand, and `missing` from `read`.
   */
  parts?(bytes: Uint8Array, read: (key: string) => Promise<Uint8Array>): AsyncIterable<string>
}

/** The milliseconds that an entry took to build are kept under the name of this header, in which some tools send them. */
export const DURATION_HEADER = 'x-artifact-duration'
