import assert from 'node:assert/strict'
import { test } from 'node:test'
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
