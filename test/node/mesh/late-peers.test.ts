/** Peers that connect while a transfer runs, as they do just after a node has started. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { until } from '../../support/fleet.js'
import { newSwarmRig } from './swarm-rig.js'

const MIB = 1_048_576

/** A node in Lisbon begins to fetch a blob from the primary, which pauses. It then connects to a peer at `site` that has the blob. */
async function connectDuringTransfer(t: TestContext, site: string) {
  const swarm = await newSwarmRig()
  const resumed = Promise.withResolvers<void>()
  t.after(() => {
    resumed.resolve()
    return swarm.close()
  })
  const blob = await swarm.blob(16 * MIB)
  const holder = await swarm.node('holder', { site, clock: swarm.patient })
  await holder.read(blob)
  await holder.kept(blob)
  const node = await swarm.node('starting', { site: 'lisbon', clock: swarm.patient })
  Object.assign(swarm.primary, { sent: 0, reads: 0, hesitate: () => resumed.promise })
  const reading = node.read(blob)
  await until(async () => swarm.primary.reads > 0)
  await swarm.connect()
  const finish = async (): Promise<{ fromPrimary: number }> => {
    resumed.resolve()
    assert.ok((await reading).body.equals(blob.bytes))
    return { fromPrimary: swarm.primary.sent }
  }
  return { node, holder, finish }
}

test('a running transfer takes the rest of its blob from a new peer of the same site', async (t) => {
  const { holder, finish } = await connectDuringTransfer(t, 'lisbon')
  await until(async () => holder.blobs.served > 0)
  const { fromPrimary } = await finish()
  assert.ok(fromPrimary <= 8 * MIB, `${fromPrimary} bytes left the primary`)
})

test('a running transfer takes nothing from a new peer of another site', async (t) => {
  const { node, holder, finish } = await connectDuringTransfer(t, 'hamburg')
  await until(async () => node.mesh.siteOf(holder.mesh.self) === 'hamburg')
  await finish()
  assert.equal(holder.blobs.served, 0)
})
