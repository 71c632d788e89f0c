/** Exchanges frames of the peer protocol with a peer, over a libp2p stream (framed-stream.ts) or TLS (framed-socket.ts). */

import type { PeerFrame } from '../../../protocol/contract/wire/peer.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

export interface FrameHandlers {
  frame(frame: PeerFrame): void
  /** Returns a buffer of exactly this length for the bytes of a part, or undefined to have one allocated. */
  memory?(id: number, bytes: number): Uint8Array | undefined
  /** The other side violated the protocol; the stream is being closed. */
  malformed(error: RegistryError): void
  /** Called once, last. Nothing can be sent afterwards. */
  closed(): void
}

export interface FrameStream {
  readonly closed: boolean
  /** Resolves when the frame has been handed over. Throws `unavailable` if the stream is closed. */
  send(frame: PeerFrame): Promise<void>
  /** Sends a frame whose loss does not matter if the stream is closed. */
  post(frame: PeerFrame): void
  abort(): void
}

/** Starts reading. */
export type OpenFrames = (handlers: FrameHandlers) => FrameStream

export function gone(cause?: unknown): RegistryError {
  return new RegistryError('unavailable', 'The connection to the peer is gone', { code: 'peer_gone', cause })
}
