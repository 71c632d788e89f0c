/** What the handlers of other products' interfaces get, and how they refuse what Cairn does not offer. */

import type { Principal } from '../../contract/records/principal.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { ReadOptions } from '../api/read-options.js'
import type { FileScan, ScanParts } from './scan.js'

export interface ForeignParts extends ScanParts, Pick<ReadOptions, 'holders' | 'blobs'> {
  /** Cairn's own REST interface. */
  api: (request: HttpRequest, principal: Principal) => Promise<Reply> | undefined
}

export interface ForeignCall {
  parts: ForeignParts
  request: HttpRequest
  principal: Principal
  query: URLSearchParams
  /** What the group in the route's pattern has matched, decoded. */
  rest: string
  /** The product's URL as the client uses it, such as https://host/artifactory. */
  base: string
  scan: FileScan
}

export interface ForeignRoute {
  method: string
  /** Matches the path below the interface's root. */
  path: RegExp
  /** Nodes forward the request to the primary. */
  writes?: true
  handle: (call: ForeignCall) => Promise<Reply> | Reply
}

export interface ForeignProduct {
  name: string
  /** Matches the root of the interface. Its group is the path of the product itself. */
  root: RegExp
  routes: readonly ForeignRoute[]
  /** Cairn's own ways for other paths. The first that matches counts. */
  instead: readonly (readonly [path: RegExp, sentence: string])[]
  /** The error document that the product's clients show. */
  error: (sentence: string, status: number) => Reply
}

export const OWN_SEARCH = 'Search with GET /api/v1/search/artifacts, or list files with "cairn list"'

/** The status is 400: clients take 404 for an empty result, and retry after 501. */
export function notOffered(what: string, instead: string): RegistryError {
  const sentence = `Cairn does not offer ${what.slice(0, 200)}. ${instead}`
  return new RegistryError('invalid', sentence, { code: 'not_offered' })
}

/** A filter that was ignored would widen the result without a word. */
export function refuseOtherParameters(query: URLSearchParams, known: readonly string[], instead = OWN_SEARCH): void {
  for (const name of query.keys()) {
    if (!known.includes(name)) throw notOffered(`the parameter "${name}" here`, instead)
    if (query.getAll(name).length > 1) throw new RegistryError('invalid', `The parameter "${name}" is given twice`)
  }
}
