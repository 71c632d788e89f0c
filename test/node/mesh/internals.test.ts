/** Pings, corking and multicast discovery use parts of libp2p that its types leave out. These tests fail if an upgrade moves them. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import dgram from 'node:dgram'
import { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { type Connection, type MessageStream, StreamMessageEvent } from '@libp2p/interface'
import { type MeshNode, newMeshNode } from '../../../node/mesh/connections/libp2p.js'
import type { MulticastOptions } from '../../../node/mesh/connections/multicast.js'
import { PingSchedule, ping, pingConnections } from '../../../node/mesh/connections/ping.js'
import { wallClock } from '../../../protocol/runtime/clock.js'
import { until } from '../../support/fleet.js'
import { localMulticast } from './local-multicast.js'

type OpenedConnection = Connection & { maConn: MessageStream & { socket: Socket } }

async function started(t: TestContext, mdns?: MulticastOptions): Promise<MeshNode> {
  const node: MeshNode = await newMeshNode({
    seed: randomBytes(32),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: undefined,
    mdns,
    connections: 4,
    judge: { certificate: () => 'any', judge: async () => undefined, spoken: () => node.getProtocols() },
    denied: () => false,
    gossip: {},
  })
  pingConnections(
    node,
    () => undefined,
    () => false,
  )
  await node.start()
  t.after(() => node.stop())
  return node
}

async function connected(t: TestContext): Promise<OpenedConnection> {
  const [one, other] = [await started(t), await started(t)]
  return (await one.dial(other.getMultiaddrs())) as OpenedConnection
}

test("a real connection's writes are corked, its traffic is noted, and its round trip is measured", async (t) => {
  const connection = await connected(t)
  const cork = t.mock.method(connection.maConn.socket, 'cork')
  const sent = t.mock.method(PingSchedule.prototype, 'sent')
  const heard = t.mock.method(PingSchedule.prototype, 'heard')
  await until(async () => {
    await ping(connection)
    return connection.rtt !== undefined && [cork, sent, heard].every(({ mock }) => mock.callCount() > 0)
  })
})

test('a connection whose ping is unanswered stays open for as long as bytes arrive', async (t) => {
  const connection = await connected(t)
  // Nothing is awaited from here on, so the reply cannot arrive.
  t.mock.timers.enable({ apis: ['setTimeout'] })
  void ping(connection, wallClock)
  t.mock.timers.tick(9000)
  connection.maConn.dispatchEvent(new StreamMessageEvent(new Uint8Array(0)))
  t.mock.timers.tick(9000)
  const { status } = connection
  t.mock.timers.tick(1000)
  t.mock.timers.reset()
  assert.deepEqual([status, connection.status], ['open', 'aborted'])
})

test("a multicast question for the fleet's nodes postpones a node's own, and one for another fleet does not", async (t) => {
  const packets: Buffer[] = []
  const socket = Object.assign(new EventEmitter(), {
    bind: (_port: number, _address: string, done: () => void) => done(),
    send: (packet: Buffer) => packets.push(packet),
    close: (done: () => void) => done(),
  })
  t.mock.method(dgram, 'createSocket', () => socket)
  const intervals = t.mock.method(globalThis, 'setInterval')
  await started(t, { fleet: 'acme', isConnected: () => false })
  await until(async () => packets.length > 0)
  const refreshes = intervals.mock.calls.map(({ result }) => t.mock.method(result as NodeJS.Timeout, 'refresh'))
  const postponedAfter = (fleet: string) => {
    socket.emit('message', Buffer.from(packets[0]?.toString('latin1').replace('acme', fleet) ?? '', 'latin1'), {})
    return refreshes.filter(({ mock }) => mock.callCount() > 0).length
  }
  assert.deepEqual(['else', 'acme'].map(postponedAfter), [0, 1])
})

test('the multicast answer of a connected peer is skipped, and that of another peer is taken', async (t) => {
  localMulticast(t)
  const mdns = { fleet: 'acme', isConnected: () => false }
  const [known, other] = [await started(t, mdns), await started(t, mdns)]
  const node = await started(t, { ...mdns, isConnected: (peer) => peer === known.peerId.toString() })
  await until(() => node.peerStore.has(other.peerId))
  assert.equal(await node.peerStore.has(known.peerId), false)
})
