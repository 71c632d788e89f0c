import assert from 'node:assert/strict'
import { it } from 'node:test'
import { neverBack } from '../../../protocol/runtime/clock.js'

it('ages go on growing when the wall clock is set back, and include the time for which the machine slept', () => {
  let [wallMs, steadyMs] = [1_000_000, 7]
  const nowMs = neverBack(
    () => wallMs,
    () => steadyMs,
  )
  assert.equal(nowMs(), 1_000_000)
  steadyMs += 45_000
  assert.equal(nowMs(), 1_045_000)
  wallMs += 3_600_000
  assert.equal(nowMs(), 4_600_000)
})
