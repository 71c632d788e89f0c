/** How the registry of a node hands a request over while the node's records may lack a restriction (node/outdated/guard.ts). */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'

/** What can be said about a request without trusting any right or rule. */
export interface RequestOutline {
  /** The credentials as an Authorization header. They have not been checked. */
  credentials: string | undefined
  /** The name of the format that answers. undefined: the reply may be about any format. */
  format?: string | undefined
  /** The repository in the address and those behind it; empty if there is no such repository. undefined: the reply may be about any. */
  repositories?: readonly RepositoryRecord[] | undefined
  /** The request changes a repository, so the primary or the holder of a lease decides. */
  writes?: boolean
}

export interface OutdatedRecords {
  /** False if every request may be answered from the records. It is read for each request, so it must be cheap. */
  readonly hasGaps: boolean
  /** Calls `here` if the records suffice for this request, or come to suffice soon. Otherwise the primary answers, or it throws `unavailable`. */
  answer(request: HttpRequest, outline: RequestOutline, here: (request: HttpRequest) => Promise<Reply>): Promise<Reply>
}
