/** A simulated link between a node and the primary, with the interface of PrimaryLink. */
import type { LinkReply, LinkRequest, PrimaryLink } from '../../node/link/link.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { Reply } from '../../protocol/http/reply.js'
import { problem } from '../../protocol/http/status.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { bodyOf, requestOf } from '../support/request.js'
import type { Network } from './network.js'
import type { SimulatedPrimary } from './primary.js'

const CONNECT_MS = 3_000

export class SimulatedLink implements Pick<PrimaryLink, 'reachable' | 'quietMs' | 'mark' | 'request' | 'json'> {
  reachable = false
  readonly quietMs = 0
  readonly byteLanes = 1
  readonly #network: Network
  readonly #primary: SimulatedPrimary
  readonly #node: NodeRecord

  constructor(network: Network, primary: SimulatedPrimary, node: NodeRecord) {
    this.#network = network
    this.#primary = primary
    this.#node = node
  }

  mark(reachable: boolean): void {
    this.reachable = reachable
  }

  async request(method: string, path: string, options: LinkRequest = {}): Promise<LinkReply> {
    const { signal, body = '' } = options
    const sent = typeof body === 'string' || body instanceof Uint8Array ? Buffer.from(body) : await collect(body)
    const ends = { from: this.#node.id, to: 'primary', silentMs: CONNECT_MS, signal }
    try {
      const reply = await this.#network.exchange(ends, () => this.#ask(method, path, options, sent))
      this.mark(true)
      return reply
    } catch (cause) {
      if (signal?.aborted) throw cause
      if (typeof body === 'object')
        throw new RegistryError('unavailable', 'The request broke off', { cause, retryAfter: 1, code: 'broken_off' })
      this.mark(false)
      throw new RegistryError('unavailable', 'The primary cannot be reached', {
        cause,
        retryAfter: 10,
        code: 'cut_off',
      })
    }
  }

  async json(method: string, path: string, body?: unknown, signal?: AbortSignal): Promise<unknown> {
    const reply = await this.request(method, path, { body: JSON.stringify(body), ...(signal ? { signal } : {}) })
    const text = await reply.body.text()
    if (reply.status < 400) return text === '' ? undefined : JSON.parse(text)
    const { detail } = JSON.parse(text) as { detail: string }
    throw new RegistryError(reply.status >= 500 ? 'unavailable' : 'conflict', detail)
  }

  async #ask(method: string, path: string, { headers = {}, signal }: LinkRequest, sent: Buffer): Promise<LinkReply> {
    const primary = this.#primary
    if (!primary.isUp) throw new RegistryError('unavailable', 'Nobody listens')
    if (path === '/fleet/v1/feed')
      return { status: 200, headers: {}, body: Object.assign(primary.listen(this.#node.id).read(signal), unread) }
    const request = { ...requestOf(method, path, { headers }), body: each(sent), length: sent.length }
    const answer = path.startsWith('/fleet/') ? primary.fleet(this.#node, request) : primary.handle(request)
    const reply = await answer.catch((error: unknown) => problem(error, request))
    return replyOf(reply, await bodyOf(reply))
  }
}

const unread = { dump: async () => undefined, text: async () => '' }

function replyOf({ status, headers }: Reply, bytes: Buffer): LinkReply {
  return {
    status,
    headers,
    body: Object.assign(each(bytes), { dump: async () => undefined, text: async () => bytes.toString() }),
  }
}

async function* each(bytes: Uint8Array): AsyncGenerator<Uint8Array, void, undefined> {
  if (bytes.length > 0) yield bytes
}
