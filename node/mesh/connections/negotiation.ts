/**
 * Guards libp2p's protocol negotiation (multistream-select), whose parser reads an endless length prefix byte by byte without giving up:
 * one megabyte of 0xff from any sender keeps the process busy for ten seconds. Negotiation messages are checked until one proposes a
 * protocol that this node supports; the first invalid byte closes the connection or stream.
 *
 *     u8 length, at most 127 | text, ends with '\n'      first '/multistream/1.0.0', then proposals
 */

import type { MessageStream, MultiaddrConnection, StreamMessageEvent, StreamMuxerFactory } from '@libp2p/interface'
import { byteStream } from '@libp2p/utils'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

const MULTISTREAM = '/multistream/1.0.0'
const MOST_PROPOSALS = 16
const DEADLINE_MS = 5000

/** Reads the first bytes from a dialer. True unless they propose exactly `protocol`; the bytes can be read again afterwards. */
export async function speaksOther(connection: MultiaddrConnection, protocol: string): Promise<boolean> {
  const expected = Buffer.concat([message(MULTISTREAM), message(protocol)])
  const bytes = byteStream(connection)
  try {
    const head = (await bytes.read({ bytes: expected.length, signal: deadline(DEADLINE_MS) })).subarray()
    bytes.unwrap()
    connection.unshift(head)
    return !expected.equals(head)
  } catch {
    // The peer disconnected, or sent too little in time.
    return true
  }
}

/** Wraps a muxer so that each inbound stream is guarded. `spoken` lists the protocols that this node supports. */
export function guarded(factory: StreamMuxerFactory, spoken: () => string[]): StreamMuxerFactory {
  return {
    protocol: factory.protocol,
    createStreamMuxer: (connection) => {
      const muxer = factory.createStreamMuxer(connection)
      const listen = muxer.addEventListener.bind(muxer)
      // Attached with the first listener, not earlier: streams that arrive before there is a listener are kept, and delivered only once.
      muxer.addEventListener = (...listening: Parameters<typeof listen>) => {
        if (listening[0] === 'stream') {
          muxer.addEventListener = listen
          listen('stream', ({ detail }) => guard(detail, spoken))
        }
        listen(...listening)
      }
      return muxer
    },
  }
}

/** Must be called before any other listener is attached to the stream. */
function guard(stream: MessageStream, spoken: () => string[]): void {
  const negotiation = new Negotiation(spoken)
  const check = (event: StreamMessageEvent): void => {
    const { data } = event
    const state = negotiation.push(data instanceof Uint8Array ? data : data.subarray())
    if (state !== 'more') stream.removeEventListener('message', check)
    if (state !== 'bad') return
    event.stopImmediatePropagation()
    stream.abort(
      new RegistryError('invalid', 'A peer sent what is no protocol negotiation', { code: 'malformed_frame' }),
    )
  }
  stream.addEventListener('message', check)
}

/**
 * Follows one side of a negotiation. `done`: it proposed a protocol that this node supports, and all further bytes belong to that protocol.
 */
export class Negotiation {
  readonly #spoken: () => string[]
  #rest: Buffer = Buffer.alloc(0)
  #messages = 0

  constructor(spoken: () => string[]) {
    this.#spoken = spoken
  }

  push(bytes: Uint8Array): 'more' | 'done' | 'bad' {
    this.#rest = Buffer.concat([this.#rest, bytes])
    for (let text = this.#next(); text !== undefined; text = this.#next()) {
      if (
        !text.endsWith('\n') ||
        (this.#messages === 0 && text !== `${MULTISTREAM}\n`) ||
        this.#messages > MOST_PROPOSALS
      )
        return 'bad'
      if (this.#messages++ > 0 && this.#spoken().includes(text.slice(0, -1))) return 'done'
    }
    // An incomplete message must still begin with a valid length, since #next consumes complete ones.
    return (this.#rest[0] ?? 1) > 127 || this.#rest[0] === 0 ? 'bad' : 'more'
  }

  /** The next complete message; undefined if it is incomplete or invalid. */
  #next(): string | undefined {
    const length = this.#rest[0] ?? 0
    if (length === 0 || length > 127 || this.#rest.length <= length) return undefined
    const text = this.#rest.subarray(1, 1 + length).toString('latin1')
    this.#rest = this.#rest.subarray(1 + length)
    return text
  }
}

function message(text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length + 1), Buffer.from(`${text}\n`, 'latin1')])
}
