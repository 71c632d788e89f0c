/** One TLS connection to a member of the fleet. Both sides can send requests on it and answer them. */

import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { FramedSocket } from './framed-socket.js'
import type { FrameHandlers, OpenFrames } from './frames.js'
import type { Offence } from './reputation.js'
import { type PeerRequestOptions, RequestClient } from './request-client.js'
import { type RequestResponder, RequestServer } from './request-server.js'

export interface BulkChannelParts {
  peer: string
  socket: FramedSocket
  /** True if this node opened the connection. */
  dialled: boolean
  respond: (peer: string, ...request: Parameters<RequestResponder>) => ReturnType<RequestResponder>
  blame: (peer: string, offence: Offence) => void
  fault: (error: unknown) => void
  closed: () => void
}

export class BulkChannel {
  readonly dialled: boolean
  readonly #asker: RequestClient
  readonly #answerer: RequestServer

  constructor({ peer, socket, dialled, respond, blame, fault, closed }: BulkChannelParts) {
    this.dialled = dialled
    const [asking, answering] = shared(socket)
    const malformed = () => blame(peer, 'malformed_frame')
    this.#asker = new RequestClient(asking, { malformed, closed })
    this.#answerer = new RequestServer(answering, (...request) => respond(peer, ...request), {
      malformed: () => undefined,
      flood: () => blame(peer, 'flood'),
      closed: () => undefined,
      fault,
    })
  }

  get closed(): boolean {
    return this.#asker.closed
  }

  /** Returns false if the channel closed before the response to a repeatable request began. The peer may still answer over libp2p. */
  async *ask(
    name: string,
    payload: Uint8Array,
    options: PeerRequestOptions,
  ): AsyncGenerator<Uint8Array, boolean, undefined> {
    let { isRepeatable } = options
    try {
      for await (const part of this.#asker.ask(name, payload, options)) {
        isRepeatable = false
        yield part
      }
      return true
    } catch (error) {
      if (isRepeatable && error instanceof RegistryError && error.code === 'peer_gone') return false
      throw error
    }
  }

  abort(): void {
    this.#asker.abort()
  }

  close(): Promise<void> {
    return this.#answerer.close()
  }
}

/** Splits the frames of one socket between the client and the server side. */
function shared(socket: FramedSocket): [OpenFrames, OpenFrames] {
  const sides: { asker?: FrameHandlers; answerer?: FrameHandlers } = {}
  const all = (): FrameHandlers[] => [sides.asker, sides.answerer].flatMap((side) => side ?? [])
  const stream = socket.open({
    frame: (frame) => {
      const answers = frame.type === 'part' || frame.type === 'end' || frame.type === 'refuse'
      ;(answers ? sides.asker : sides.answerer)?.frame(frame)
    },
    memory: (id, bytes) => sides.asker?.memory?.(id, bytes),
    malformed: (error) => sides.asker?.malformed(error),
    closed: () => {
      for (const side of all()) side.closed()
    },
  })
  const open =
    (side: 'asker' | 'answerer'): OpenFrames =>
    (handlers) => {
      sides[side] = handlers
      return stream
    }
  return [open('asker'), open('answerer')]
}
