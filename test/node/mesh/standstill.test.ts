/** When a transfer whose missing pieces are not available anywhere searches again, and when it fails. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import { STANDSTILL_MS, Standstill } from '../../../node/mesh/fetching/standstill.js'

function standing(isReachable = () => false): { clock: Timeline; standstill: Standstill; retries: number[] } {
  const clock = new Timeline()
  const retries: number[] = []
  const standstill = new Standstill({ clock, hasAnswered: isReachable, retry: () => retries.push(clock.elapsedMs) })
  return { clock, standstill, retries }
}

test('a transfer without a single piece fails at once', () => {
  assert.equal(standing().standstill.wait(), false)
})

test('a transfer with pieces restarts its search once for all its readers', async () => {
  const { clock, standstill, retries } = standing()
  standstill.arrived()
  assert.ok(standstill.wait() && standstill.wait())
  assert.ok(standstill.isActive)
  await clock.run(() => false)
  assert.equal(retries.length, 1)
  standstill.arrived()
  assert.equal(standstill.isActive, false)
})

test('a transfer fails when no piece has arrived for a minute since the last one', async () => {
  const { clock, standstill } = standing()
  standstill.arrived()
  clock.after(STANDSTILL_MS - 1, () => {
    assert.ok(standstill.wait())
    standstill.arrived()
  })
  clock.after(STANDSTILL_MS + 1, () => assert.ok(standstill.wait()))
  await clock.run(() => clock.elapsedMs > STANDSTILL_MS + 2000)
  clock.after(STANDSTILL_MS, () => assert.equal(standstill.wait(), false))
  await clock.run(() => false)
  assert.ok(clock.elapsedMs >= 2 * STANDSTILL_MS)
})

test('a transfer fails after ten seconds in which the primary was reachable and did not have the pieces either', async () => {
  const { clock, standstill } = standing(() => true)
  standstill.arrived()
  while (standstill.wait()) await clock.run(() => false)
  assert.ok(clock.elapsedMs >= 10_000 && clock.elapsedMs < 13_000, `${clock.elapsedMs} ms`)
})

test('after an outage, a node that is not the home leaves the primary to the home for a moment', async () => {
  let isReachable = false
  const { clock, standstill } = standing(() => isReachable)
  standstill.arrived()
  const again = async (): Promise<void> => {
    standstill.wait()
    await clock.run(() => false)
  }
  for (let round = 0; round < 5; round++) await again()
  assert.equal(standstill.isGraceOver, false)
  isReachable = true
  await again()
  assert.equal(standstill.isGraceOver, false)
  for (let round = 0; round < 3; round++) await again()
  assert.ok(standstill.isGraceOver)
})

test('a transfer waits through a second outage, even if it notices that one late', async () => {
  let isReachable = true
  const { clock, standstill } = standing(() => isReachable)
  standstill.arrived()
  standstill.wait()
  await clock.run(() => false)
  standstill.arrived()
  isReachable = false
  clock.after(20_000, () => undefined)
  await clock.run(() => false)
  while (standstill.wait()) await clock.run(() => false)
  assert.ok(clock.elapsedMs >= STANDSTILL_MS, `${clock.elapsedMs} ms`)
})
