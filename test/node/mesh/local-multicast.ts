/** Replaces UDP sockets for one test, so that multicast reaches every node of this process and never leaves it. */
import dgram from 'node:dgram'
import { EventEmitter } from 'node:events'
import type { TestContext } from 'node:test'

export function localMulticast(t: TestContext): void {
  const network = new EventEmitter().setMaxListeners(0)
  t.mock.method(dgram, 'createSocket', () => {
    const socket = new EventEmitter()
    network.on('packet', (packet: Buffer) => socket.emit('message', packet, {}))
    return Object.assign(socket, {
      bind: (_port: number, _address: string, done: () => void) => done(),
      send: (packet: Buffer) => setImmediate(() => network.emit('packet', packet)),
      close: (done: () => void) => done(),
    })
  })
}
