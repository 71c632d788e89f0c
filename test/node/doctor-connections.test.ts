/** What the doctors of a node and of the primary say about the node's line and its peers. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import type { LinkReply } from '../../node/link/link.js'
import { RoundTrip } from '../../node/link/round-trip.js'
import type { ConnectedPeer } from '../../node/mesh/mesh.js'
import { NeighbourCensus } from '../../node/mesh/neighbour-census.js'
import { checkNodes } from '../../primary/fleet/checks.js'
import type { NodeView } from '../../primary/fleet/node-views.js'
import { CAPABILITY } from '../../protocol/contract/wire/capability.js'
import { examine } from '../../protocol/process/doctor/examine.js'
import { nodeHealthChecks } from '../../protocol/process/doctor/node-health.js'
import { finds } from '../operating/doctor-run.js'

const ALONE = {
  failedDials: () => [],
  self: 'self',
  member: () => undefined,
  isRelayed: () => false,
  isTopLevel: () => true,
  hubs: () => [],
}

const atNode = async (health: object) => ({
  findings: await examine(nodeHealthChecks({ primary: 'reachable', peers: 0, ...health }, undefined)),
})

it('the round trip is that of the quickest request, and is measured again soon after the start, and then seldom', async () => {
  let nowMs = 0
  const delays = [600, 200, 230]
  const request = async (): Promise<LinkReply> => {
    nowMs += delays.shift() ?? 50
    return { body: { dump: async () => undefined } } as LinkReply
  }
  const roundTrip = new RoundTrip({ request }, () => nowMs)
  await roundTrip.measureIfDue()
  await roundTrip.measureIfDue()
  assert.equal(roundTrip.ms, 200)
  nowMs += 10_000
  await roundTrip.measureIfDue()
  assert.equal(roundTrip.ms, 50)
  for (const pauseMs of [40_000, 160_000]) {
    nowMs += pauseMs
    await roundTrip.measureIfDue()
  }
  delays.push(7)
  nowMs += 590_000
  await roundTrip.measureIfDue()
  assert.equal(roundTrip.ms, 50)
  nowMs += 10_000
  await roundTrip.measureIfDue()
  assert.equal(roundTrip.ms, 7)
})

for (const [ms, state, text] of [
  [0.4, 'ok', /less than 1 ms, which builds hardly notice/],
  [200, 'ok', /takes 200 ms.* 20 s for 100 in a row/],
  [600, 'advice', /takes 600 ms.* 60 s for 100 in a row/],
] as const)
  it(`the doctor tells what a round trip of ${ms} ms means for builds`, async () =>
    finds(await atNode({ round_trip_ms: ms }), 'line', state, text))

/** `a` and `b` are at the node's site, if it has one, and `far` is not. */
for (const [title, site, known, direct, relayed, state, text] of [
  ['the only node of a site needs no peer', 'lisbon', ['far'], [], [], 'ok', /only node of its site/],
  [
    'a node without a peer at its site is named',
    'lisbon',
    ['a', 'far'],
    ['far'],
    [],
    'warning',
    /no peer at its site lisbon/,
  ],
  [
    'a node without a site and without peers gets advice',
    undefined,
    ['far'],
    [],
    [],
    'advice',
    /has no peer, although/,
  ],
  [
    'a node with only relayed peers at its site is named',
    'lisbon',
    ['a', 'far'],
    ['far'],
    ['a'],
    'warning',
    /its peers at its site lisbon only through a relay/,
  ],
  ['a node with some relayed peers gets advice', 'lisbon', ['a', 'b'], ['b'], ['a'], 'advice', /1 of its 2 peers/],
] as const)
  it(`${title}, by both doctors`, async () => {
    const isIn = (list: readonly string[], peer: string): boolean => list.includes(peer)
    const member = (peer: string) => (isIn([...direct, ...relayed], peer) ? ({ peer } as ConnectedPeer) : undefined)
    const census = new NeighbourCensus({ ...ALONE, member, isRelayed: (peer) => isIn(relayed, peer) }, site)
    census.known = known.map((peer) => ({ peer, near: peer !== 'far' }))
    finds(await atNode({ site, neighbours: census.count() }), 'nodes', state, text)
    const heartbeat = { site, neighbours: census.count(), version: '1', capability: CAPABILITY }
    const view = { name: 'one', state: 'online', heartbeat, unenforced: [], unmatchedGlobs: [] } as unknown as NodeView
    const [found] = await checkNodes({ nodes: { list: async () => [view] }, version: '1' })
    assert.equal(found?.state, state)
  })

for (const [hubs, state, text] of [
  [[], 'warning', /reaches no hub of its region/],
  [['hub'], 'ok', /Connected peers/],
] as const)
  it(`both doctors say "${state}" of a node in a region with ${hubs.length} connected hubs`, async () => {
    const neighbours = new NeighbourCensus(
      { ...ALONE, isTopLevel: () => false, hubs: () => [...hubs] },
      'lisbon',
    ).count()
    finds(await atNode({ neighbours }), 'nodes', state, text)
    const heartbeat = { neighbours, version: '1', capability: CAPABILITY }
    const view = { name: 'one', state: 'online', heartbeat, unenforced: [], unmatchedGlobs: [] } as unknown as NodeView
    const [found] = await checkNodes({ nodes: { list: async () => [view] }, version: '1' })
    assert.equal(found?.state, state)
  })

it('both doctors warn of chosen images that the primary has only in part', async () => {
  const text = /lack a platform or a layer that nobody has pulled yet \(2\)/
  finds(await atNode({ sync_incomplete: 2 }), 'cache', 'warning', text)
  const heartbeat = { syncIncomplete: 2, version: '1', capability: CAPABILITY }
  const view = { name: 'one', state: 'online', heartbeat, unenforced: [], unmatchedGlobs: [] } as unknown as NodeView
  const [found] = await checkNodes({ nodes: { list: async () => [view] }, version: '1' })
  assert.match(found?.text ?? '', text)
})

it('older nodes without peers are named by the primary, unless they are alone at their sites', async () => {
  const views = ['lisbon', 'hamburg', 'hamburg'].map((site) => {
    const heartbeat = { site, peers: 0, version: '1', capability: CAPABILITY }
    return { name: site, state: 'online', heartbeat, unenforced: [], unmatchedGlobs: [] } as unknown as NodeView
  })
  const found = await checkNodes({ nodes: { list: async () => views }, version: '1' })
  assert.deepEqual(
    found.map(({ text }) => text.slice(0, 24)),
    ['Node hamburg has no peer', 'Node hamburg has no peer'],
  )
})
