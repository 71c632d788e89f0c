/** When connections are pinged. mesh.test.ts shows that a real connection is closed if its peer does not answer. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { PING_TICK_MS, PingSchedule, pingConnections } from '../../../node/mesh/connections/ping.js'

/** Returns the seconds at which pings are due within a period. Each ping is answered. */
function pingsWithin(seconds: number, schedule: PingSchedule, connections: number, isBusy = false): number[] {
  const times: number[] = []
  for (let ms = PING_TICK_MS; ms <= seconds * 1000; ms += PING_TICK_MS) {
    const isDue = schedule.tick(connections)
    if (isDue) times.push(ms / 1000)
    if (!isDue && !isBusy) continue
    schedule.heard()
    schedule.sent()
  }
  return times
}

test('a connection on which data arrives is pinged only to measure its round trip, less and less often', () => {
  assert.deepEqual(pingsWithin(300, new PingSchedule(() => 0.5), 1, true), [7.5, 22.5, 52.5, 112.5, 232.5])
})

test('a quiet connection is pinged less often among many, but before libp2p closes it after two minutes', () => {
  const interval = (connections: number) => {
    const [before = 0, last = 0] = pingsWithin(600, new PingSchedule(() => 1), connections).slice(-2)
    return last - before
  }
  assert.deepEqual([2, 16, 1000].map(interval), [15, 42.5, 77.5])
})

test('a peer that does not reply to a message is pinged at once, however many connections there are', () => {
  const schedule = new PingSchedule(() => 0.5)
  pingsWithin(300, schedule, 1000, true)
  assert.deepEqual(pingsWithin(10, schedule, 1000), [])
  schedule.sent()
  assert.equal(schedule.tick(1000), true)
})

test('a new connection is measured at once, and again while its peer may be nearer than it looks', async () => {
  const node = new EventTarget()
  const samplesMs = [40, 12, 2, 1]
  const connection = {
    status: 'open',
    remotePeer: 'peer',
    rtt: undefined,
    muxer: { ping: async () => samplesMs.shift() },
  }
  pingConnections(
    node as Parameters<typeof pingConnections>[0],
    () => undefined,
    () => (connection.rtt ?? 0) > 5,
  )
  node.dispatchEvent(new CustomEvent('connection:open', { detail: connection }))
  await new Promise((resolve) => setImmediate(resolve))
  node.dispatchEvent(new Event('stop'))
  assert.equal(connection.rtt, 2)
})
