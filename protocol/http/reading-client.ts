/** Names the client of a request for the readers of large documents, at which clients take turns (reading/reader.ts). */

import type { Principal } from '../contract/records/principal.js'
import type { ReadingClient } from '../runtime/reading/reader.js'
import type { HttpRequest } from './request.js'

/** The client of a request. Anonymous clients are told apart by their addresses. */
export function clientOf(
  { remote, signal }: Pick<HttpRequest, 'remote' | 'signal'>,
  principal?: Principal,
): ReadingClient {
  return { client: principal?.user ? `user ${principal.name}` : remote, signal }
}
