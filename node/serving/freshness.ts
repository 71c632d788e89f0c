/** Headers that tell clients that the node is cut off from the primary, and how old its knowledge is. */
import type { Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { PrimaryLink } from '../link/link.js'
import type { Replica } from '../replica/replica.js'

type Knowledge = Pick<Replica, 'head' | 'highest' | 'logTime'>

export class FreshnessHeaders {
  readonly #replica: Knowledge
  readonly #link: Pick<PrimaryLink, 'reachable'>
  /** Caches the extended headers of frozen replies, so that a node without its primary is as fast as before. */
  readonly #known = new WeakMap<Reply['headers'], { asOf: string; headers: Reply['headers'] }>()
  #dated: { checkpoint: Knowledge['highest']; number: number; text: string } | undefined

  constructor(replica: Knowledge, link: Pick<PrimaryLink, 'reachable'>) {
    this.#replica = replica
    this.#link = link
  }

  addTo(reply: Reply): Reply {
    if (this.#link.reachable) return reply
    const asOf = this.#asOf()
    const before = this.#known.get(reply.headers)
    if (before?.asOf === asOf) return { ...reply, headers: before.headers }
    const headers = { ...reply.headers, 'x-cairn-cut-off': 'true', 'x-cairn-as-of': asOf }
    if (Object.isFrozen(reply.headers)) this.#known.set(reply.headers, { asOf, headers: Object.freeze(headers) })
    return { ...reply, headers }
  }

  /** Computing the date would slow each cached reply. It follows from the checkpoint, and from corrections of the time in the log. */
  #asOf(): string {
    const { head, highest } = this.#replica
    if (!highest) return 'never'
    if (this.#dated?.checkpoint !== highest || this.#dated.number !== head.number)
      this.#dated = { checkpoint: highest, number: head.number, text: this.#replica.logTime.toISOString() }
    return this.#dated.text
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
