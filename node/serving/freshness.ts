/** Headers that tell clients that the node is cut off from the primary, and how old its knowledge is. */
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { PrimaryLink } from '../link/link.js'
import type { Replica } from '../replica/replica.js'

export class FreshnessHeaders {
  readonly #replica: Pick<Replica, 'highest' | 'logTime'>
  readonly #link: Pick<PrimaryLink, 'reachable'>
  /** Caches the extended headers of frozen replies, so that a node without its primary is as fast as before. */
  readonly #known = new WeakMap<Reply['headers'], { asOf: string; headers: Reply['headers'] }>()

  constructor(replica: Pick<Replica, 'highest' | 'logTime'>, link: Pick<PrimaryLink, 'reachable'>) {
    this.#replica = replica
    this.#link = link
  }

  addTo(reply: Reply): Reply {
    if (this.#link.reachable) return reply
    const asOf = this.#replica.highest ? this.#replica.logTime.toISOString() : 'never'
    const before = this.#known.get(reply.headers)
    if (before?.asOf === asOf) return { ...reply, headers: before.headers }
    const headers = { ...reply.headers, 'x-cairn-cut-off': 'true', 'x-cairn-as-of': asOf }
    if (Object.isFrozen(reply.headers)) this.#known.set(reply.headers, { asOf, headers: Object.freeze(headers) })
    return { ...reply, headers }
  }
}

export function withFreshness(
  answer: (request: HttpRequest) => Promise<Reply> | Reply,
  freshness: FreshnessHeaders,
): (request: HttpRequest) => Promise<Reply> | Reply {
  return (request) => {
    const reply = answer(request)
    return reply instanceof Promise ? reply.then((made) => freshness.addTo(made)) : freshness.addTo(reply)
  }
}
