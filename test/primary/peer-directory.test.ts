/** Which peers nodes are introduced to, in small and large fleets, and in regions. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type ListedPeer, PeerDirectory, peersFor } from '../../primary/fleet/peer-directory.js'

function nodes(count: number, place: Pick<ListedPeer, 'region' | 'hub'> = {}): ListedPeer[] {
  const name = `${place.region ?? 'free'}-${place.hub ? 'hub-' : ''}`
  return Array.from({ length: count }, (_, i) => ({ id: `${name}${i}`, addresses: [], ...place }))
}
const namesOf = (self: ListedPeer, all: ListedPeer[]) => peersFor(self, all).map(({ id }) => id)

test('without regions, every node is introduced to every other node', () => {
  const all = nodes(100)
  for (const self of all) assert.equal(namesOf(self, all).filter((id) => id !== self.id).length, 99)
})

test('in a region of 1,000 nodes, each knows about 40 others, mutually, and reaches all of them within a few steps', () => {
  const all = nodes(1000, { region: 'north' })
  const known = new Map(all.map((self) => [self.id, new Set(namesOf(self, all))]))
  for (const [self, others] of known) {
    assert.ok(others.size > 10 && others.size < 70, `${others.size} are known`)
    for (const other of others) assert.ok(known.get(other)?.has(self))
  }
  let reached = new Set(['north-0'])
  for (let step = 0; step < 3; step++) reached = new Set([...reached].flatMap((id) => [id, ...(known.get(id) ?? [])]))
  assert.equal(reached.size, 1000)
})

test('nodes of a region know each other and their hubs; hubs and nodes without a region know each other', () => {
  const [north, south] = [nodes(2, { region: 'north' }), nodes(2, { region: 'south' })]
  const [hub, other, free] = [
    nodes(1, { region: 'north', hub: true }),
    nodes(1, { region: 'south', hub: true }),
    nodes(1),
  ]
  const all = [...north, ...south, ...hub, ...other, ...free]
  assert.deepEqual(namesOf(north[0] as ListedPeer, all), ['north-hub-0', 'north-1'])
  assert.deepEqual(namesOf(hub[0] as ListedPeer, all), ['south-hub-0', 'north-0', 'north-1', 'free-0'])
  assert.deepEqual(namesOf(free[0] as ListedPeer, all), ['north-hub-0', 'south-hub-0'])
})

test('10,000 nodes report rarely, and the directory is not read again for each', async () => {
  let [nowMs, reads] = [0, 0]
  const rows = nodes(10_000, { region: 'north' }).map((node) => ({ id: node.id, status: JSON.stringify(node) }))
  const query = async () => {
    reads++
    return { rows }
  }
  const acquaintances = new PeerDirectory({ query } as never, () => nowMs)
  assert.equal(acquaintances.everyMs, 5000)
  for (let i = 0; i < 20; i++) await acquaintances.of({ id: `north-${i}`, region: 'north' })
  assert.equal(acquaintances.everyMs, 50_000)
  assert.equal(reads, 1)
  nowMs += 10_000
  await acquaintances.of({ id: 'north-1', region: 'north' })
  assert.equal(reads, 2)
})

test('the directory of a small fleet is read again when a node has moved or after five seconds, and not for every heartbeat', async (t) => {
  let nowMs = 0
  const node = { id: 'a', addresses: ['/ip4/192.0.2.1/tcp/1'] }
  const query = t.mock.fn(async () => ({ rows: [{ id: node.id, status: JSON.stringify(node) }] }))
  const directory = new PeerDirectory({ query } as never, () => nowMs)
  const readsAfterHeartbeat = async () => {
    directory.note(node)
    await directory.of(node)
    return query.mock.callCount()
  }
  assert.deepEqual([await readsAfterHeartbeat(), await readsAfterHeartbeat()], [1, 1])
  node.addresses = ['/ip4/192.0.2.2/tcp/1']
  assert.deepEqual([await readsAfterHeartbeat(), await readsAfterHeartbeat()], [2, 2])
  nowMs += 5000
  assert.equal(await readsAfterHeartbeat(), 3)
})
