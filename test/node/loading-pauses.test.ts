/** How the loading of a new node's records shares the time with its clients, on a simulated clock. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { Timeline } from '../../bench/simulation/timeline.js'
import { loadingPauses } from '../../node/news/loading-pauses.js'
import { pause } from '../../protocol/runtime/clock.js'

const STEP_MS = 10

/** Loads until the signal ends it after `forMs`, and returns the moments at which its steps began. */
async function stepsWithin(forMs: number, clientsUntilMs: number): Promise<number[]> {
  const timeline = new Timeline()
  const stop = new AbortController()
  const giveWay = loadingPauses(() => timeline.elapsedMs < clientsUntilMs, timeline, stop.signal)
  const steps: number[] = []
  const load = async () => {
    for (;;) {
      await giveWay()
      steps.push(timeline.elapsedMs)
      await pause(timeline, STEP_MS, stop.signal)
    }
  }
  const ended = assert.rejects(load(), { name: 'AbortError' })
  timeline.after(forMs, () => stop.abort())
  await timeline.run(() => false)
  await ended
  return steps
}

it('the loading of records stands still for the first clients of a new node, and goes on when they are done', async () => {
  const [first] = await stepsWithin(4000, 3000)
  assert.equal(first, 3000)
})

it('the loading of records gets a fifth of the time if clients never stop asking', async () => {
  const steps = await stepsWithin(15_000, Number.POSITIVE_INFINITY)
  assert.deepEqual([steps[0], steps.length * STEP_MS], [10_000, 1000])
})

it('a node that stops does not wait for its clients to let the loading go on', async () => {
  assert.deepEqual(await stepsWithin(2000, Number.POSITIVE_INFINITY), [])
})
