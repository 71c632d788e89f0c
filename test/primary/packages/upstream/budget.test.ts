/** The request budget of an upstream host, with the clock and randomness of the test. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { retryAfterMs } from '../../../../primary/network/retry-after.js'
import { BUDGET, type BudgetOptions, HostBudget } from '../../../../primary/packages/upstream/budget.js'
import { TurnClaim } from '../../../../primary/packages/upstream/turns.js'

const LIMITS = {
  ...BUDGET,
  concurrency: 2,
  waiting: 1,
  patienceMs: 0,
  failures: 3,
  backoffMs: 1000,
  maxBackoffMs: 4000,
}

function world(more: Partial<BudgetOptions> = {}) {
  const clock = { ms: 0 }
  return { clock, budget: new HostBudget({ ...LIMITS, nowMs: () => clock.ms, random: () => 1, ...more }) }
}

describe('request budget of an upstream host', () => {
  it('limits concurrent requests, queues further ones in order, and refuses those beyond the queue', async () => {
    const { budget } = world()
    const [first] = [await budget.enter('h'), await budget.enter('h')]
    let third: (() => void) | undefined
    const waiting = budget.enter('h').then((leave) => {
      third = leave
    })
    await assert.rejects(budget.enter('h'), { kind: 'unavailable', retryAfter: 1 })
    assert.equal(third, undefined)
    first()
    first()
    await waiting
    assert.ok(third)
  })

  it('a host that throttles running guesses gets none of those that wait, and none for an hour after the second time', async () => {
    const { budget, clock } = world()
    const guess = async () => {
      const leave: () => void = await budget.enter('h', { claim: new TurnClaim('guessed'), interrupt: () => leave() })
    }
    const throttle = () => {
      assert.equal(budget.stopGuesses(), true)
      budget.pauseGuesses(300_000)
    }
    await guess()
    const waiting = guess()
    await setImmediate()
    throttle()
    await assert.rejects(waiting, { code: 'upstream_paused' })
    clock.ms += 301_000
    assert.equal(budget.stopGuesses(), false)
    await guess()
    throttle()
    clock.ms += 3_599_000
    await assert.rejects(guess(), { code: 'upstream_paused' })
    clock.ms += 1000
    await guess()
  })

  it('removes an aborted request from the queue', async () => {
    const { budget } = world()
    const [first] = [await budget.enter('h'), await budget.enter('h')]
    const leaving = new AbortController()
    const waiting = budget.enter('h', { signal: leaving.signal })
    leaving.abort(new Error('gone'))
    await assert.rejects(waiting, /gone/)
    first()
    await budget.enter('h')
  })

  it('respects Retry-After, and says when to try again', async () => {
    const { budget, clock } = world()
    budget.throttled(30_000)
    await assert.rejects(budget.enter('h'), { kind: 'unavailable', retryAfter: 30, code: 'upstream_paused' })
    clock.ms = 30_000
    await budget.enter('h')
  })

  it('pauses only the quota that is used up', async () => {
    const { budget, clock } = world()
    budget.throttled(30_000, 'documents of ann')
    await assert.rejects(budget.enter('h', { quota: 'documents of ann' }), { retryAfter: 30, code: 'upstream_paused' })
    const leave = await budget.enter('h', { quota: 'documents of bob' })
    leave()
    budget.succeeded()
    await assert.rejects(budget.enter('h', { quota: 'documents of ann' }), { kind: 'unavailable' })
    await budget.enter('h')
    clock.ms = 30_000
    await budget.enter('h', { quota: 'documents of ann' })
  })

  it('opens its circuit after repeated failures, lets one probe through, and closes when it succeeds', async () => {
    const { budget, clock } = world()
    for (let i = 0; i < 3; i++) budget.failed()
    await assert.rejects(budget.enter('h'), { kind: 'unavailable' })
    clock.ms = 1000
    const probe = await budget.enter('h')
    await assert.rejects(budget.enter('h'), { kind: 'unavailable' })
    budget.failed()
    probe()
    clock.ms = 2999
    await assert.rejects(budget.enter('h'), { kind: 'unavailable', retryAfter: 1 })
    clock.ms = 3000
    const again = await budget.enter('h')
    budget.succeeded()
    again()
    await budget.enter('h')
    await budget.enter('h')
  })

  it('lets requests that arrive during a probe share its result', async () => {
    for (const [result, expected] of [
      ['succeeded', 'fulfilled'],
      ['failed', 'rejected'],
    ] as const) {
      const { budget, clock } = world({ concurrency: 10, patienceMs: 600_000 })
      for (let i = 0; i < 3; i++) budget.failed()
      clock.ms = 1000
      const [probe, ...others] = Array.from({ length: 4 }, () => budget.enter('h'))
      const outcomes = Promise.allSettled(others)
      await probe
      await setImmediate()
      budget[result]()
      assert.deepEqual(
        (await outcomes).map(({ status }) => status),
        [expected, expected, expected],
      )
    }
  })

  it('allows a burst of one second’s worth, then the configured rate, and refuses requests that would wait too long', async () => {
    const { budget, clock } = world({ concurrency: 100, perSecond: 5, paceMs: 0 })
    const come = async () => void (await budget.enter('h'))
    for (let i = 0; i < 5; i++) await come()
    await assert.rejects(come(), { kind: 'unavailable', retryAfter: 1, code: 'upstream_paused' })
    clock.ms = 199
    await assert.rejects(come())
    clock.ms = 200
    await come()
    await assert.rejects(come())
    clock.ms = 60_000
    for (let i = 0; i < 5; i++) await come()
    await assert.rejects(come())
  })

  it('delays requests that exceed the rate by little', async () => {
    const { budget } = world({ concurrency: 100, perSecond: 50, paceMs: 1000 })
    const order: number[] = []
    await Promise.all(Array.from({ length: 53 }, (_, i) => budget.enter('h').then(() => void order.push(i))))
    assert.deepEqual(
      order,
      Array.from({ length: 53 }, (_, i) => i),
    )
  })

  it('never pauses for longer than the maximum back-off', async () => {
    const { budget, clock } = world()
    for (let i = 0; i < 50; i++) budget.failed()
    clock.ms = 4000
    await budget.enter('h')
  })
})

describe('Retry-After', () => {
  const now = Date.parse('2026-01-01T00:00:00Z')
  for (const [header, ms] of [
    [undefined, undefined],
    ['7', 7000],
    ['Thu, 01 Jan 2026 00:01:00 GMT', 60_000],
    ['Thu, 01 Jan 2015 00:01:00 GMT', 0],
    ['soon', undefined],
    ['-1', undefined],
  ] as const)
    it(`Retry-After: ${header} means ${ms} ms`, () => {
      const found = retryAfterMs(header, now)
      if (header === '-1') assert.ok(found === undefined || found === 0)
      else assert.equal(found, ms)
    })
})
