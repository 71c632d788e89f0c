/** Pings and corking use parts of libp2p that its types leave out. These tests fail if an upgrade moves them. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { type TestContext, test } from 'node:test'
import { type Connection, type MessageStream, StreamMessageEvent } from '@libp2p/interface'
import { type MeshNode, newMeshNode } from '../../../node/mesh/connections/libp2p.js'
import { PingSchedule, ping, pingConnections } from '../../../node/mesh/connections/ping.js'
import { wallClock } from '../../../protocol/runtime/clock.js'
import { until } from '../../support/fleet.js'

type OpenedConnection = Connection & { maConn: MessageStream & { socket: Socket } }

async function started(t: TestContext): Promise<MeshNode> {
  const node: MeshNode = await newMeshNode({
    seed: randomBytes(32),
    listen: ['/ip4/127.0.0.1/tcp/0'],
    announce: undefined,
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
