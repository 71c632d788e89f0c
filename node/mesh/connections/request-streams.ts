/** Named requests between peers over libp2p: one long-lived stream per peer and direction, opened on first use. */

import type { Connection, Stream } from '@libp2p/interface'
import { EXCHANGE } from '../../../protocol/contract/wire/peer.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { FramedStream } from './framed-stream.js'
import type { FrameHandlers } from './frames.js'
import type { Offence } from './reputation.js'
import { type PeerRequestOptions, RequestClient } from './request-client.js'
import { RequestServer } from './request-server.js'

export interface RequestStreamsParts {
  /** Open connections to a member; empty if the peer is not a member. */
  connections: (peer: string) => Connection[]
  respond: (peer: string, name: string, payload: Buffer, signal: AbortSignal) => AsyncIterable<Uint8Array>
  blame: (peer: string, offence: Offence) => void
  fault: (error: unknown) => void
}

const OPEN_MS = 10_000

export class RequestStreams {
  readonly #parts: RequestStreamsParts
  readonly #askers = new Map<string, Promise<RequestClient>>()
  readonly #answerers = new Set<RequestServer>()

  constructor(parts: RequestStreamsParts) {
    this.#parts = parts
  }

  async close(): Promise<void> {
    await Promise.all([...this.#answerers].map((answerer) => answerer.close()))
    for (const asker of this.#askers.values()) await asker.then((open) => open.abort()).catch(() => undefined)
  }

  async *request(
    peer: string,
    name: string,
    payload: Uint8Array,
    options: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    yield* (await this.#asker(peer)).ask(name, payload, options)
  }

  /** The next request opens a new stream, since the peer has disconnected or needs no relay any more. Pending requests end by themselves. */
  forget(peer: string): void {
    this.#askers.delete(peer)
  }

  /** Serves a stream that a peer opened. */
  answer(stream: Stream, connection: Connection): void {
    const peer = connection.remotePeer.toString()
    const { respond, blame, fault } = this.#parts
    const open = (handlers: FrameHandlers) => new FramedStream(stream, handlers)
    const answerer = new RequestServer(open, (name, payload, signal) => respond(peer, name, payload, signal), {
      malformed: () => blame(peer, 'malformed_frame'),
      flood: () => blame(peer, 'flood'),
      closed: () => this.#answerers.delete(answerer),
      fault,
    })
    this.#answerers.add(answerer)
  }

  async #asker(peer: string): Promise<RequestClient> {
    const known = this.#askers.get(peer)
    if (known) {
      const asker = await known
      if (!asker.closed) return asker
      if (this.#askers.get(peer) === known) this.#askers.delete(peer)
    }
    const opening = this.#askers.get(peer) ?? this.#open(peer)
    this.#askers.set(peer, opening)
    return opening
  }

  #open(peer: string): Promise<RequestClient> {
    const forget = (): void => {
      if (this.#askers.get(peer) === opening) this.#askers.delete(peer)
    }
    const opening = this.#newAsker(peer, forget).catch((cause: unknown) => {
      forget()
      throw cause instanceof RegistryError ? cause : notConnected(cause)
    })
    return opening
  }

  async #newAsker(peer: string, closed: () => void): Promise<RequestClient> {
    const usable = this.#parts.connections(peer).filter(({ status }) => status === 'open')
    const connection = usable.find(({ direct }) => direct) ?? usable[0]
    if (!connection) throw notConnected()
    const stream = await connection.newStream(EXCHANGE, { signal: deadline(OPEN_MS), negotiateFully: false })
    const open = (handlers: FrameHandlers) => new FramedStream(stream, handlers)
    return new RequestClient(open, { malformed: () => this.#parts.blame(peer, 'malformed_frame'), closed })
  }
}

function notConnected(cause?: unknown): RegistryError {
  return new RegistryError('unavailable', 'The peer is not connected', { code: 'peer_gone', cause })
}
