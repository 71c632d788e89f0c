/** When a small blob that the primary is late with is requested from another site. */
import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import type { LimitedPrimary } from '../../../node/mesh/fetching/limited-primary.js'
import { PieceFetcher } from '../../../node/mesh/fetching/piece-fetcher.js'
import type { Swarm } from '../../../node/mesh/fetching/swarm.js'
import { pause } from '../../../protocol/runtime/clock.js'
import { patientClock } from '../../../protocol/runtime/patient-clock.js'
import { hashBody } from '../../../protocol/stores/blobs/hashing.js'

const BYTES = Buffer.from('a small blob')

/** The primary needs ten seconds, and a node at another site has the blob. */
async function sourceOfLateBlob(t: TestContext, quietMs: number): Promise<string | undefined> {
  const clock = new Timeline()
  t.mock.method(patientClock, 'after', (delayMs: number, call: () => void) => clock.after(delayMs, call))
  t.mock.method(patientClock, 'now', () => clock.now())
  const body = async function* (): AsyncGenerator<Uint8Array> {
    yield BYTES
  }
  const { stored } = await hashBody(body(), { limit: BYTES.length })
  const swarm: Partial<Swarm> = {
    self: 'hamburg',
    entitled: () => ['lisbon'],
    relayed: () => [],
    near: () => false,
    isDetour: () => true,
    isTopLevel: () => true,
    small: async () => BYTES,
  }
  const primary: Partial<LimitedPrimary> = {
    reachable: true,
    quietMs,
    small: (_stored, _scope, signal) => pause(clock, 10_000, signal).then(() => BYTES),
  }
  const parts = { stored, scope: 's', name: 'blob', swarm: swarm as Swarm, primary: primary as LimitedPrimary }
  const fetched = new PieceFetcher(parts).piece(0, new AbortController().signal)
  await clock.run(() => false)
  return (await fetched).source
}

test('a small blob waits for the primary while that sends other bytes over a full line', async (t) => {
  assert.equal(await sourceOfLateBlob(t, 0), 'primary')
})

test('a small blob comes from another site when the primary has fallen silent', async (t) => {
  assert.equal(await sourceOfLateBlob(t, 60_000), 'peer')
})
