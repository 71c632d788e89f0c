/**
 * Lets a client publish at any node of a site. A request for a name that another node of the site has on lease is passed on to that node
 * with the client's credentials, and handled there as if the client had sent it directly, whether or not the primary can be reached.
 */
import { randomUUID } from 'node:crypto'
import type { LeaseRecord } from '../../protocol/contract/records/fleet.js'
import {
  decodeAnswer,
  decodeBodyAsk,
  decodePassed,
  encodeHead,
  encodePassed,
  type PassedRequest,
  WORKING,
} from '../../protocol/contract/wire/passing.js'
import { prefixOf } from '../../protocol/http/forwarded.js'
import { reasonPhrase } from '../../protocol/http/reason.js'
import { isStream, isWhole, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { ChangeSubject } from '../../protocol/registry/serving/forwarding.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { pause, wallClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { covers } from '../../protocol/stores/metadata/lease.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import { signsOfLife } from '../mesh/connections/signs-of-life.js'
import type { ConnectedPeer } from '../mesh/mesh.js'
import type { Neighbours } from '../mesh/neighbours.js'
import { carried, NOT_SEEN, OWN_WRITE_MS } from '../pushes/forward.js'
import type { Pending } from './pending.js'

export interface PublishForwarderOptions {
  /** The node's id. */
  node: string
  mesh: Pick<Neighbours, 'members' | 'near' | 'request' | 'handle'>
  metadata: Pick<Metadata, 'accessAll'>
  pending: Pick<Pending, 'of' | 'isVisible' | 'isInLog' | 'accepted'>
  /** Answers a request to a repository. */
  handle: (request: HttpRequest) => Promise<Reply> | Reply | undefined
  /** Maximum size of a body in bytes. */
  maxBytes: number
}

/** Marks a request that was passed on. It is not passed on again, so that nodes that disagree about the lease do not create a loop. */
const PASSED_HEADER = 'x-cairn-passed'
const SILENCE_MS = 30_000
const ANSWER_BYTES = 16_777_216
const LOOK_MS = 20

export class PublishForwarder {
  readonly #options: PublishForwarderOptions
  readonly #bodies = new Map<string, { peer: string; body: AsyncIterable<Uint8Array> }>()

  constructor(options: PublishForwarderOptions) {
    this.#options = options
  }

  start(): void {
    const { mesh } = this.#options
    mesh.handle('lease-publish', (from, payload, signal) => this.#answer(from, payload, signal))
    mesh.handle('lease-body', (from, payload) => this.#body(from, payload))
  }

  /** Returns undefined if no other node of this site is known to have the name on lease. */
  async pass(request: HttpRequest, about: ChangeSubject): Promise<Reply | undefined> {
    const { mesh } = this.#options
    const found = request.headers.has(PASSED_HEADER) ? undefined : this.#find(about)
    if (!found) return undefined
    const { peer } = found.member
    const id = randomUUID()
    const { target, headers } = carried(request)
    const { method, length, remote, origin, prefix, signal } = request
    const ask = encodePassed({ id, method, target, headers, length, remote, origin, prefix })
    this.#bodies.set(id, { peer, body: request.body })
    try {
      const options = { signal, limit: ANSWER_BYTES, idleMs: SILENCE_MS, bulk: true }
      const answer = await collect(mesh.request(peer, 'lease-publish', ask, options))
      const { status, reason = '', headers: own, accepted, last, body } = decodeAnswer(answer)
      const isSeen = await this.#seenAll(about, accepted ?? { [found.lease.id]: last }, signal)
      return { status, reason: reasonPhrase(reason), headers: { ...own, ...(isSeen ? {} : NOT_SEEN) }, body }
    } catch (error) {
      // The peer runs an older version, and nothing of the body was read.
      if (error instanceof RegistryError && error.kind === 'unsupported') return undefined
      throw error
    } finally {
      this.#bodies.delete(id)
    }
  }

  #find({ record, name }: ChangeSubject): { lease: LeaseRecord; member: ConnectedPeer } | undefined {
    const { metadata, mesh, node } = this.#options
    const near = mesh.members().filter(({ peer }) => mesh.near(peer))
    for (const lease of metadata.accessAll('lease')) {
      const isIts = !lease.closed && lease.scope === record.scope && (name === undefined || covers(lease, name))
      const member = isIts && lease.node !== node && near.find(({ certificate }) => certificate.sub === lease.node)
      if (member) return { lease, member }
    }
    return undefined
  }

  /** Waits until the published change can be read here, where the client is. Any lease of the repository may have taken it. */
  async #seenAll(
    { record }: ChangeSubject,
    accepted: Record<string, number | undefined>,
    signal: AbortSignal,
  ): Promise<boolean> {
    for (const lease of this.#options.metadata.accessAll('lease')) {
      const last = lease.scope === record.scope ? accepted[lease.id] : undefined
      if (last !== undefined && !(await this.#seen(lease, last, signal))) return false
    }
    return true
  }

  async #seen({ id, scope }: LeaseRecord, last: number, signal: AbortSignal): Promise<boolean> {
    const { pending } = this.#options
    const isCopied = () => pending.of(id).some((entry) => entry.number >= last && pending.isVisible(entry))
    for (const endMs = wallClock.now() + OWN_WRITE_MS; wallClock.now() < endMs;) {
      if (isCopied() || (await pending.isInLog({ scope, lease: id, number: last }))) return true
      await pause(wallClock, LOOK_MS, signal)
    }
    return false
  }

  async *#answer(
    from: ConnectedPeer,
    payload: Buffer,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    const { handle, pending } = this.#options
    const request = this.#request(from, decodePassed(payload), signal)
    const before = new Map(pending.accepted)
    const reply = yield* signsOfLife(Promise.resolve(handle(request)), WORKING)
    if (!reply) throw new RegistryError('missing', 'There is no such repository')
    const since = [...pending.accepted].filter(([lease, number]) => number !== before.get(lease))
    const last = since.length > 0 ? Math.max(...since.map(([, number]) => number)) : undefined
    const { status, reason, headers } = reply
    yield encodeHead({ status, reason, headers, accepted: Object.fromEntries(since), last })
    yield* chunksOf(reply)
  }

  #request({ peer }: ConnectedPeer, ask: PassedRequest, signal: AbortSignal): HttpRequest {
    const { mesh, maxBytes } = this.#options
    const [path = '', ...query] = ask.target.split('?')
    const options = { signal, limit: maxBytes, idleMs: SILENCE_MS, bulk: true }
    return {
      id: ask.headers['x-request-id'] ?? ask.id,
      method: ask.method,
      path,
      query: query.join('?'),
      headers: new Map([...Object.entries(ask.headers), [PASSED_HEADER, 'true']]),
      length: ask.length,
      body: mesh.request(peer, 'lease-body', encodePassed({ id: ask.id }), options),
      signal,
      remote: ask.remote,
      origin: ask.origin,
      prefix: prefixOf(ask.prefix) ?? '',
    }
  }

  async *#body({ peer }: ConnectedPeer, payload: Buffer): AsyncGenerator<Uint8Array, void, undefined> {
    const { id } = decodeBodyAsk(payload)
    const asked = this.#bodies.get(id)
    if (asked?.peer !== peer) throw new RegistryError('missing', 'There is no such request')
    this.#bodies.delete(id)
    // Copied, because a chunk is valid only until the next one is requested.
    for await (const chunk of asked.body) yield Buffer.from(chunk)
  }
}

/** Copies each chunk, because the mesh takes ownership of it. */
async function* chunksOf({ body }: Reply): AsyncGenerator<Uint8Array, void, undefined> {
  if (body === undefined) return
  if (isWhole(body)) yield Buffer.from(body)
  else for await (const chunk of isStream(body) ? body : body.read()) yield Buffer.from(chunk)
}
