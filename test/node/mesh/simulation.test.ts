/** Whole fleets of the product's own code on a simulated clock and network (bench/simulation). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type FleetOutcome, type Scenario, simulate } from '../../../bench/simulation/scenario.js'
import { pause } from '../../../protocol/runtime/clock.js'

const MIB = 1_048_576
const FLEET: Scenario = { nodes: 64, seed: 1, blobBytes: 2 * MIB }

function last({ seconds, boundS }: FleetOutcome): number {
  return (seconds.at(-1) ?? Number.POSITIVE_INFINITY) / boundS
}

test('sixty-four simulated nodes that want a blob at once all get it from about one copy', async () => {
  const outcome = await simulate(FLEET)
  assert.equal(outcome.unserved, 0)
  assert.equal(outcome.seconds.length, FLEET.nodes)
  assert.ok(outcome.copies <= 1.1, `${outcome.copies} copies left the primary`)
  assert.ok(outcome.waste < 0.02, `${outcome.waste} of the size was received in vain`)
})

test('the time does not grow with the fleet: sixteen nodes take hardly longer than four', async () => {
  const [few, many] = await Promise.all([4, 16].map((nodes) => simulate({ ...FLEET, nodes, blobBytes: 16 * MIB })))
  assert.ok(few && last(few) < 1.5, `4 nodes took ${few && last(few)} times the bound`)
  assert.ok(many && last(many) < 2, `16 nodes took ${many && last(many)} times the bound`)
})

test('five per cent hostile and five per cent slow nodes cost little, and no wrong byte is delivered', async () => {
  const outcome = await simulate({ ...FLEET, slow: 0.05, hostile: 0.05 })
  assert.equal(outcome.unserved, 0)
  assert.equal(outcome.errors, 0)
  assert.ok(outcome.copies <= 1.1, `${outcome.copies} copies left the primary`)
})

test('a home with a slow link is helped, and the primary hardly sends more', async () => {
  // With these seeds, the slow node is the home.
  for (const seed of [5, 20]) {
    const outcome = await simulate({ nodes: 8, seed, blobBytes: 32 * MIB, slow: 0.05 })
    assert.ok(last(outcome) < 4, `it took ${last(outcome)} times the bound`)
    assert.ok(outcome.copies <= 1.3, `${outcome.copies} copies left the primary`)
  }
})

test('the others take pieces from the node that helps a slow home while it is still fetching', async () => {
  // With this seed, the slow node is the home. Fetching and passing on one after the other takes more than twice the bound.
  const outcome = await simulate({ nodes: 8, seed: 3, blobBytes: 64 * MIB, slow: 0.05, hostile: 0.05 })
  assert.ok(last(outcome) < 2, `it took ${last(outcome)} times the bound`)
})

test('a hostile home that claims everything does not send all others to the primary', async () => {
  // With this seed, a hostile node is the home.
  const outcome = await simulate({ nodes: 20, seed: 22, blobBytes: MIB, hostile: 0.1 })
  assert.deepEqual([outcome.unserved, outcome.errors], [0, 0])
  assert.ok(outcome.copies <= 4, `${outcome.copies} copies left the primary`)
})

test('if the busiest node is killed halfway, all others get the rest hardly later', async () => {
  const eight = { ...FLEET, nodes: 8, blobBytes: 16 * MIB }
  for (const seed of [3, 4]) {
    const [usual, killed] = await Promise.all([
      simulate({ ...eight, seed }),
      simulate({ ...eight, seed, busiestDiesMs: 700 }),
    ])
    assert.equal(killed.seconds.length, 7)
    assert.deepEqual([killed.unserved, killed.errors], [0, 0])
    assert.ok(last(killed) < 1.3 * last(usual), `${last(killed)} instead of ${last(usual)} times the bound`)
  }
})

test('the home is found even if not all nodes are connected, and about one copy leaves the primary', async () => {
  const outcome = await simulate({ ...FLEET, nodes: 100, connections: 32 })
  assert.ok(outcome.connections.most < 99, 'everybody is connected to everybody')
  assert.equal(outcome.unserved, 0)
  assert.ok(outcome.copies <= 1.1, `${outcome.copies} copies left the primary`)
})

test('the same seed reproduces a run, and another seed changes it', async () => {
  const [one, two, again] = await Promise.all([1, 2, 1].map((seed) => simulate({ ...FLEET, nodes: 8, seed })))
  assert.notEqual(one?.trace, two?.trace)
  assert.deepEqual(one, again)
})

test('half of a fleet that was cut off during a transfer gets the rest after its return', async () => {
  const outcome = await simulate({ ...FLEET, nodes: 24, partition: { afterMs: 200, forMs: 120_000 } })
  assert.equal(outcome.unserved, 0)
  const before = outcome.finished.filter((seconds) => seconds < 60).length
  assert.ok(before >= 12, `only ${before} were served while the others were away`)
})

test('an outage of the primary during a transfer breaks no download, and the transfer continues where it was', async () => {
  // With the later seeds, the home looks slow after the outage, chooses a stand-in, or returns to the primary behind another node.
  for (const seed of [3, 6, 8, 9]) {
    const outage = { afterMs: 1300, forMs: 8000, isSilent: seed > 3 }
    const outcome = await simulate({ nodes: 8, seed, blobBytes: 32 * MIB, outage })
    assert.deepEqual([outcome.unserved, outcome.errors], [0, 0])
    assert.ok(outcome.copies <= 1.15, `${outcome.copies} copies left the primary`)
    assert.ok(last(outcome) < 8, `it took ${last(outcome)} times the bound`)
  }
})

test('nodes that have noticed an outage use the primary again within seconds of its return', async () => {
  // With this seed, heartbeats alone would tell the home late.
  const outage = { afterMs: 400, forMs: 14_000, isSilent: true }
  const { seconds, errors } = await simulate({ nodes: 8, seed: 2, blobBytes: 8 * MIB, outage })
  const afterS = (seconds.at(-1) ?? Number.NaN) - (outage.afterMs + outage.forMs) / 1000
  assert.equal(errors, 0)
  assert.ok(afterS < 3, `the last node needed ${afterS} s more`)
})

test('layers enter each site that wants them once, and cross no other line but that of a hub', async () => {
  for (const regions of [undefined, 1]) {
    const sites = { count: 4, line: { rate: 250_000, latencyMs: 40 }, ...(regions && { regions }) }
    const outcome = await simulate({ nodes: 12, seed: 1, blobBytes: 4 * MIB, layers: 4, sites, wantingSites: 2 })
    assert.deepEqual([outcome.unserved, outcome.errors], [0, 0])
    const copies = (direction: 'in' | 'out') => outcome.lines.map((line) => Math.round(line[direction] * 10) / 10)
    assert.deepEqual(copies('in'), [1, 1, 0, 0])
    assert.deepEqual(copies('out'), [regions ? 1 : 0, 0, 0, 0])
    assert.equal(Math.round(outcome.copies * 10) / 10, regions ? 1 : 2)
  }
})

test('layers that share thin lines enter each site of a hub once, and leave the primary once', async () => {
  const sites = { count: 4, regions: 1, line: { rate: 250_000, latencyMs: 40 } }
  const outcome = await simulate({ nodes: 12, seed: 1, blobBytes: 8 * MIB, layers: 4, sites })
  assert.deepEqual([outcome.unserved, outcome.errors], [0, 0])
  assert.ok(outcome.copies <= 1.1, `${outcome.copies} copies left the primary`)
  for (const line of outcome.lines) assert.ok(line.in <= 1.1, `${line.in} copies entered a site`)
})

test('each site has one home in a region whose nodes are not all introduced to each other', async () => {
  const sites = { count: 25, regions: 1, line: { rate: 2_500_000, latencyMs: 40 } }
  const outcome = await simulate({ nodes: 100, seed: 1, blobBytes: MIB, sites })
  assert.equal(outcome.unserved, 0)
  for (const line of outcome.lines) assert.ok(line.in <= 1.1, `${line.in} copies entered a site`)
})

test('nodes that have looked for a patch for seconds, and found none, still share one copy', async () => {
  const outcome = await simulate({
    nodes: 4,
    seed: 1,
    blobBytes: 8 * MIB,
    rebuilder: (clock) => ({ rebuild: ({ signal }) => pause(clock, 3000, signal), crossedLine: () => undefined }),
  })
  assert.equal(outcome.unserved, 0)
  assert.ok(outcome.copies <= 1.1, `${outcome.copies} copies left the primary`)
})
