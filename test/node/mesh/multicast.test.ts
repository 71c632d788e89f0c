import assert from 'node:assert/strict'
import dgram from 'node:dgram'
import { EventEmitter } from 'node:events'
import { test } from 'node:test'
import { discoverByMulticast } from '../../../node/mesh/connections/multicast.js'
import type { Mesh } from '../../../node/mesh/mesh.js'
import { until } from '../../support/fleet.js'
import { localMulticast } from './local-multicast.js'
import { newRig, type Rig } from './rig.js'

/** `node` cannot be dialled. It has the larger id and so waits before it dials, which lets a list arrive after the announcement. */
async function pairWhereNodeWaits(rig: Rig): Promise<{ node: Mesh; moved: Mesh }> {
  const moved = await rig.join('moved', {}, { mdns: true })
  const node = await rig.join('new', {}, { mdns: true, listen: [] })
  if (node.self > moved.self) return { node, moved }
  for (const mesh of rig.meshes.splice(0)) await mesh.close()
  return pairWhereNodeWaits(rig)
}

test('a neighbour is dialled where it announces itself, although every list names an outdated address', async (t) => {
  const rig = newRig()
  t.after(() => rig.close())
  localMulticast(t)
  const { node, moved } = await pairWhereNodeWaits(rig)
  await until(async () => {
    node.introduce([{ peer: moved.self, addresses: ['/ip4/127.0.0.2/tcp/9'] }])
    return node.member(moved.self) !== undefined
  })
  assert.equal(node.isRelayed(moved.self), false)
})

test("a multicast question for the fleet's nodes postpones a node's own, and one for another fleet does not", async (t) => {
  const packets: Buffer[] = []
  const sockets: EventEmitter[] = []
  t.mock.method(dgram, 'createSocket', () => {
    const socket = Object.assign(new EventEmitter(), {
      bind: (_port: number, _address: string, done: () => void) => done(),
      send: (packet: Buffer) => packets.push(packet),
      close: (done: () => void) => done(),
    })
    sockets.push(socket)
    return socket
  })
  const intervals = t.mock.method(globalThis, 'setInterval')
  t.after(discoverByMulticast({ fleet: 'acme', addresses: () => [], onFound: () => undefined }))
  await until(async () => packets.length > 0)
  const refreshes = intervals.mock.calls.map(({ result }) => t.mock.method(result as NodeJS.Timeout, 'refresh'))
  const postponedAfter = (fleet: string) => {
    sockets[0]?.emit('message', Buffer.from(packets[0]?.toString('latin1').replace('acme', fleet) ?? '', 'latin1'), {})
    return refreshes.filter(({ mock }) => mock.callCount() > 0).length
  }
  assert.deepEqual(['else', 'acme'].map(postponedAfter), [0, 1])
})
