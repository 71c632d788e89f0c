/** Which lines a blob crosses when nodes are at different sites, and how long small blobs wait on their way into a site. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { homes } from '../../../node/mesh/fetching/homes.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { until } from '../../support/fleet.js'
import { type Blob, newSwarmRig, type SwarmRig, type TestNode } from './swarm-rig.js'

const MIB = 1_048_576
const SIZES = [1000, MIB]

/** Returns when each of the two nodes knows the site of the other. */
async function twoNodes(t: TestContext, otherSite: string) {
  const swarm = await newSwarmRig()
  t.after(() => swarm.close())
  const line = { isUp: true }
  const { primary } = swarm
  const overLine = <T>(ask: () => T): T => (line.isUp ? ask() : assert.fail('The line is down'))
  const node = await swarm.node('hamburg', {
    site: 'hamburg',
    clock: swarm.patient,
    primary: {
      get reachable() {
        return line.isUp
      },
      read: (...asked) => overLine(() => primary.read(...asked)),
      leaves: async (stored) => overLine(() => primary.leaves(stored)),
      bundle: (ask, signal) => overLine(() => primary.bundle(ask, signal)),
    },
  })
  const other = await swarm.node('other', { site: otherSite, clock: swarm.patient })
  await swarm.connect()
  await until(async () => swarm.nodes.every(({ mesh }) => mesh.members().every(({ peer }) => mesh.siteOf(peer))))
  return { swarm, node, other, line }
}

/** A blob for which this node ranks first among all. */
async function blobAt(swarm: SwarmRig, { mesh }: TestNode, size: number): Promise<Blob> {
  const all = swarm.nodes.map((node) => node.mesh.self)
  for (;;) {
    const blob = await swarm.blob(size)
    if (homes(blob.stored.digest, all)[0] === mesh.self) return blob
  }
}

async function assertReads(node: TestNode, blob: Blob): Promise<void> {
  assert.ok((await node.read(blob)).body.equals(blob.bytes))
}

test('another site neither fetches nor sends a blob for a node, unless the primary fails', async (t) => {
  const { swarm, node, other, line } = await twoNodes(t, 'lisbon')
  for (const size of SIZES) {
    const [cold, held] = [await blobAt(swarm, other, size), await blobAt(swarm, other, size)]
    await other.cache.keep(held.stored, held.bytes)
    for (const blob of [cold, held]) await assertReads(node, blob)
    assert.equal(other.cache.has(cold.stored.digest), false)
  }
  assert.equal(other.blobs.served, 0)

  for (const size of SIZES) {
    const lost = await swarm.blob(size)
    swarm.primary.lost.add(lost.stored.digest)
    await other.cache.keep(lost.stored, lost.bytes)
    await assertReads(node, lost)
  }

  line.isUp = false
  for (const size of SIZES) for (const first of [node, other]) await assertReads(node, await blobAt(swarm, first, size))
})

test('a transfer leaves the other site as soon as its own line is back', async (t) => {
  const { swarm, node, other, line } = await twoNodes(t, 'lisbon')
  const blob = await swarm.blob(8 * MIB)
  await other.cache.keep(blob.stored, blob.bytes)
  line.isUp = false
  const request = node.mesh.request.bind(node.mesh)
  node.mesh.request = (peer, what, ...rest) => {
    line.isUp ||= what === 'piece'
    return request(peer, what, ...rest)
  }
  await assertReads(node, blob)
  assert.ok(other.blobs.served > 0 && other.blobs.served <= 2 * MIB, `${other.blobs.served} bytes came from Lisbon`)
})

test('fifty small blobs that are requested one after another all reach the primary before it has sent the first', async (t) => {
  const { swarm, node, other } = await twoNodes(t, 'hamburg')
  const { primary } = swarm
  const answered = Promise.withResolvers<void>()
  t.after(() => answered.resolve())
  primary.pace = () => answered.promise
  const asked = new Set<string>()
  let onAsked = (): void => undefined
  const bundle = primary.bundle.bind(primary)
  primary.bundle = (ask, signal) => {
    for (const digest of ask.digests) asked.add(digest)
    onAsked()
    return bundle(ask, signal)
  }
  const reads: Promise<void>[] = []
  for (let at = 0; at < 50; at++) {
    const blob = await blobAt(swarm, at % 2 === 0 ? node : other, 10_000)
    await new Promise<void>((resolve) => {
      onAsked = () => asked.has(blob.stored.digest) && resolve()
      reads.push(assertReads(node, blob))
    })
  }
  answered.resolve()
  await Promise.all(reads)
})

test('a guess crosses into a site once, and enters the cache of its home only when a client asks', async (t) => {
  const { swarm, node, other } = await twoNodes(t, 'hamburg')
  for (const size of SIZES) {
    const [unused, claimed, atHome] = [
      await blobAt(swarm, other, size),
      await blobAt(swarm, other, size),
      await blobAt(swarm, other, size),
    ]
    const sent = swarm.primary.sent
    for (const { stored, scope } of [unused, claimed])
      assert.equal((await node.blobs.guess(stored, scope)).source, 'peer')
    await other.blobs.guess(atHome.stored, atHome.scope)
    for (const blob of [claimed, atHome]) {
      await assertReads(node, blob)
      for (const one of [node, other]) await one.kept(blob)
    }
    for (const { cache } of [node, other]) assert.equal(cache.has(unused.stored.digest), false)
    assert.equal(swarm.primary.sent - sent, 3 * size)
  }
})

test('a home says that it is working while it fetches a blob for the guess of a neighbour', async (t) => {
  const { swarm, node, other } = await twoNodes(t, 'hamburg')
  const { stored, scope } = await blobAt(swarm, other, MIB)
  const [asked, line] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  swarm.primary.pace = () => {
    asked.resolve()
    return line.promise
  }
  const guessed = node.blobs.guess(stored, scope)
  await asked.promise
  const options = { signal: t.signal, limit: 1 }
  const [isWorking] = await collect(node.mesh.request(other.mesh.self, 'working', Buffer.of(), options))
  line.resolve()
  await guessed
  assert.equal(isWorking, 1)
})
