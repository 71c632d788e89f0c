import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import { type NodeLocation, PeerLocations } from '../../../node/mesh/connections/locations.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'

/** A node at site "a" whose peers answer with what `tell` returns, or not at all. */
function newLocations(
  tell: (signal: AbortSignal) => Promise<NodeLocation>,
  rttMs: () => number | undefined = () => 1,
  own: NodeLocation = { site: 'a' },
) {
  const clock = new Timeline()
  const askedMs: number[] = []
  const reported: string[] = []
  const locations = new PeerLocations({
    own,
    rttMs,
    onNear: (peer) => reported.push(peer),
    ask: async function* (_, { signal }) {
      askedMs.push(clock.elapsedMs)
      yield Buffer.from(JSON.stringify(await tell(signal)))
    },
    clock,
  })
  return { clock, askedMs, reported, locations }
}

function silence(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason), { once: true }))
}

test('a peer that was too busy to tell its site is asked again, less and less often', async () => {
  let missed = 0
  const { clock, askedMs, locations } = newLocations(async (signal) => (missed++ < 3 ? silence(signal) : { site: 'b' }))
  const met = locations.meet('peer')
  assert.ok(locations.near('peer'), 'the round trip counts while the site is unknown')
  await clock.run(() => false)
  await met
  assert.equal(locations.near('peer'), false)
  assert.deepEqual(askedMs, [0, 6000, 13_000, 22_000])
})

test('a peer of an older version, which has no location, is asked once', async () => {
  const { clock, askedMs, locations } = newLocations(() =>
    Promise.reject(new RegistryError('unsupported', 'This request is not known here')),
  )
  await locations.meet('peer')
  await clock.run(() => false)
  assert.equal(askedMs.length, 1)
})

test('a peer that has disconnected is not asked again, and its late answer is ignored', async () => {
  let answer: (location: NodeLocation) => void = () => undefined
  const { clock, askedMs, locations } = newLocations(
    () =>
      new Promise((resolve) => {
        answer = resolve
      }),
  )
  const met = locations.meet('peer')
  locations.forget('peer')
  answer({ site: 'b' })
  await clock.run(() => false)
  await met
  assert.ok(locations.near('peer'))
  assert.equal(askedMs.length, 1)
})

test('a new peer without a site is reported as near once, after its first short round trip', async () => {
  let rttMs: number | undefined
  const { reported, locations } = newLocations(
    async () => ({}),
    () => rttMs,
  )
  await locations.meet('peer')
  const counts = [undefined, 40, 1, 1].map((measuredMs) => {
    rttMs = measuredMs
    locations.review('peer')
    return reported.length
  })
  assert.deepEqual(counts, [0, 0, 1, 1])
})

test('a peer at another site is a detour, unless it is a hub of the same region', async () => {
  const cases: [own: NodeLocation, peer: NodeLocation, rttMs: number, isDetour: boolean][] = [
    [{ site: 'a' }, { site: 'a' }, 200, false],
    [{ site: 'a' }, { site: 'b' }, 1, true],
    [{}, {}, 1, false],
    [{}, {}, 20, true],
    [{ site: 'a' }, {}, 20, true],
    [{}, { hub: true }, 20, true],
    [{ region: 'emea' }, { region: 'emea' }, 20, true],
    [{ region: 'emea' }, { region: 'emea', hub: true }, 20, false],
    [{ region: 'emea', hub: true }, { region: 'emea', hub: true }, 20, false],
    [{ region: 'emea', hub: true }, { region: 'apac', hub: true }, 20, true],
  ]
  for (const [own, peer, rttMs, isDetour] of cases) {
    const { locations } = newLocations(
      async () => peer,
      () => rttMs,
      own,
    )
    await locations.meet('peer')
    assert.equal(locations.isDetour('peer'), isDetour, JSON.stringify([own, peer, rttMs]))
  }
})
