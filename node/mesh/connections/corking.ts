/**
 * Lets what libp2p writes to a connection in one turn of the event loop leave together. It writes the length and the body of each frame
 * separately, and a short answer has three frames, which would be six packets and as many wake-ups of the peer.
 */
import type { Socket } from 'node:net'
import type { Connection, MessageStream } from '@libp2p/interface'

/** A relayed connection has no socket, and is left as it is. */
export function corkWrites({ maConn }: Connection & { maConn?: MessageStream & { socket?: Socket } }): void {
  if (!maConn?.socket) return
  const { socket } = maConn
  const send = maConn.send.bind(maConn)
  maConn.send = (data) => {
    if (socket.writableCorked === 0) {
      socket.cork()
      setImmediate(() => socket.uncork())
    }
    return send(data)
  }
}
