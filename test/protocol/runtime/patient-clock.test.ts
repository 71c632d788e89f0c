import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Timeline } from '../../../bench/simulation/timeline.js'
import { PatientClock, type ProcessTimes } from '../../../protocol/runtime/patient-clock.js'

/** Returns the machine's seconds until a timer of three seconds calls. `timesAt` describes the process over the machine's time. */
async function secondsUntilCall(
  timesAt: (ms: number) => ProcessTimes,
  cancelAtMs?: number,
): Promise<number | undefined> {
  const machine = new Timeline()
  const clock = new PatientClock(machine, () => timesAt(machine.elapsedMs))
  const startMs = clock.now()
  let seconds: number | undefined
  const cancel = clock.after(3000, () => {
    assert.ok(clock.now() - startMs >= 2999)
    seconds = Math.round(machine.elapsedMs / 1000)
  })
  if (cancelAtMs !== undefined) machine.after(cancelAtMs, cancel)
  await machine.run(() => false)
  return seconds
}

const withShare = (share: number) => (ms: number) => ({ busyMs: ms, processorMs: ms * share })

test('the patient clock keeps its pace in a process that is idle, or has at least half a processor', async () => {
  const idle = (ms: number) => ({ busyMs: ms / 1000, processorMs: 0 })
  for (const timesAt of [idle, withShare(2), withShare(1), withShare(0.5)])
    assert.equal(await secondsUntilCall(timesAt), 3)
})

test('the patient clock slows down with the share of the processor, at most tenfold', async () => {
  assert.equal(await secondsUntilCall(withShare(0.1)), 15)
  assert.equal(await secondsUntilCall(withShare(0)), 30)
})

test('a timer of the patient clock calls soon after the machine has recovered', async () => {
  const seconds = await secondsUntilCall((ms) => ({ busyMs: ms, processorMs: Math.max(0, ms - 3000) }))
  assert.equal(seconds, 6)
})

test('a timer of the patient clock can be cancelled after it was extended', async () => {
  assert.equal(await secondsUntilCall(withShare(0.1), 10_000), undefined)
})
