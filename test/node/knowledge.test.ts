import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import { Knowledge } from '../../node/replica/knowledge.js'
import type { Checkpoint } from '../../protocol/contract/log/checkpoint.js'

const START = Date.parse('2026-01-01T00:00:00Z')
const MINUTE = 60_000
const DAY = 24 * 60 * MINUTE

describe('how old knowledge is', () => {
  let dir: string
  let now: { wallMs: number; steadyMs: number }
  let knowledge: Knowledge
  const open = async (highest?: Checkpoint) => {
    const clock = { wallMs: () => now.wallMs, steadyMs: () => now.steadyMs }
    knowledge = await Knowledge.open({ dir, fleet: 'testfleet', highest, clock, onAlarm: assert.fail })
  }
  /** Restarts after the node was off for `offMs`, during which the wall clock was changed by `setMs`. */
  const restart = async (offMs: number, setMs = 0) => {
    await knowledge.close()
    now = { wallMs: now.wallMs + offMs + setMs, steadyMs: 7 }
    await open()
  }
  const pass = (ms: number) => {
    now.wallMs += ms
    now.steadyMs += ms
  }
  const signed = (ms: number, number = 5): Checkpoint => {
    return { fleet: 'testfleet', epoch: 1, number, root: new Uint8Array(32), time: new Date(START + ms).toISOString() }
  }
  const age = (number = 5) => knowledge.ageMs({ epoch: 1, number })

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-knowledge-'))
    now = { wallMs: START + 3 * DAY, steadyMs: 1000 }
    await open()
    knowledge.update(signed(0), true)
  })
  afterEach(() => rm(dir, { recursive: true }))

  it('the time goes back with a correction in the log, and no checkpoint from before it counts as news', async () => {
    knowledge.update(signed(100 * DAY), true)
    const correction = { id: 'correction', signed: signed(100 * DAY).time, real: signed(MINUTE).time } as const
    knowledge.update(signed(100 * DAY + MINUTE / 100, 6), true, correction)
    assert.equal(knowledge.nowMs, START + 2 * MINUTE)
    pass(DAY)
    await restart(0)
    for (const old of [signed(100 * DAY), signed(MINUTE)]) knowledge.update(old, false, correction)
    assert.deepEqual([age(6), knowledge.nowMs], [DAY, START + 2 * MINUTE + DAY])
  })

  it('knowledge is fresh when the primary confirms it, whatever the wall clock says', () => {
    assert.equal(age(), 0)
    assert.equal(knowledge.nowMs, START)
    assert.equal(knowledge.asOf, '2026-01-01T00:00:00.000Z')
  })

  it('the earliest possible time ignores steps of the wall clock, and counts a known time off', async () => {
    pass(MINUTE)
    now.wallMs += DAY
    assert.equal(knowledge.earliestNowMs, START + MINUTE)
    now.wallMs -= DAY
    await restart(DAY)
    assert.equal(knowledge.earliestNowMs, START + MINUTE + DAY)
    await restart(0, -DAY)
    pass(MINUTE)
    assert.equal(knowledge.earliestNowMs, START + MINUTE)
  })

  it('the age of knowledge grows while the wall clock goes back', () => {
    pass(MINUTE)
    now.wallMs -= DAY
    pass(MINUTE)
    assert.equal(age(), 2 * MINUTE)
    assert.equal(knowledge.nowMs, START + 2 * MINUTE)
  })

  it('the age grows with the wall clock if the monotonic clock stands still, and is corrected by the next news', () => {
    now.wallMs += DAY
    assert.equal(age(), DAY)
    knowledge.update(signed(15_000), true)
    assert.equal(age(), 0)
    pass(10_000)
    assert.equal(age(), 10_000)
  })

  it('hearing the same checkpoint again does not reduce the reported age', () => {
    pass(MINUTE)
    knowledge.update(signed(0), true)
    assert.equal(age(), MINUTE)
  })

  it('an old checkpoint from a peer does not change the reported age', () => {
    pass(10 * MINUTE)
    knowledge.update(signed(4 * MINUTE), false)
    assert.equal(age(), 6 * MINUTE)
    knowledge.update(signed(3 * MINUTE), false)
    assert.equal(age(), 6 * MINUTE)
    assert.equal(knowledge.nowMs, START + 10 * MINUTE)
  })

  it('knowledge that peers brought is fresh once the primary confirms it', () => {
    pass(MINUTE)
    knowledge.update(signed(30_000), false)
    assert.equal(age(), 30_000)
    knowledge.update(signed(30_000), true)
    assert.equal(age(), 0)
  })

  it('the reported time follows a primary whose clock was set back', () => {
    pass(MINUTE)
    knowledge.update(signed(-DAY, 6), true)
    assert.equal(age(6), 0)
    assert.equal(knowledge.nowMs, START - DAY)
  })

  it('the age includes the time for which the node was off', async () => {
    pass(MINUTE)
    await restart(10 * MINUTE)
    pass(MINUTE)
    assert.equal(age(), 12 * MINUTE)
  })

  it('the age is unknown after a start with the wall clock behind, until there is news', async () => {
    await restart(10 * MINUTE, -DAY)
    assert.ok(age() > 3650 * DAY)
    assert.equal(knowledge.isTimeKnown, false)
    knowledge.update(signed(MINUTE), false)
    assert.ok(age() > 3640 * DAY)
    knowledge.update(signed(MINUTE), true)
    assert.deepEqual([age(), knowledge.isTimeKnown], [0, true])
  })

  it('while the age is unknown, the time is that of the wall clock, but not before the newest signed time', async () => {
    await restart(10 * MINUTE, -DAY)
    assert.equal(knowledge.nowMs, now.wallMs)
    await restart(10 * MINUTE, -5 * DAY)
    assert.ok(now.wallMs < START)
    assert.deepEqual([knowledge.nowMs, knowledge.isTimeKnown], [START, false])
  })

  it('a node saves the first news of the primary at once, even if a peer was quicker', async () => {
    await rm(join(dir, 'knowledge'), { force: true })
    await open()
    knowledge.update(signed(0), false)
    await knowledge.saveIfDue()
    knowledge.update(signed(0), true)
    await knowledge.saveIfDue()
    // The node is killed, and starts again a minute later.
    now = { wallMs: now.wallMs + MINUTE, steadyMs: 7 }
    await open()
    assert.deepEqual([age(), knowledge.isTimeKnown], [MINUTE, true])
  })

  it('a small correction of the wall clock does not reduce the age', async () => {
    pass(5 * MINUTE)
    await restart(0, -30_000)
    assert.equal(age(), 5 * MINUTE)
  })

  it('after a start, knowledge is fresh as soon as the primary reports nothing newer', async () => {
    await restart(DAY)
    knowledge.update(signed(0), true)
    assert.equal(age(), 0)
  })

  it('the age is unknown while fewer changes are applied than were known', () => {
    assert.ok(age(4) > 3650 * DAY)
    assert.equal(knowledge.ageMs({ epoch: 2, number: 1 }), 0)
  })

  it('the age is unknown if its file is lost or damaged', async () => {
    await knowledge.close()
    await writeFile(join(dir, 'knowledge'), 'nonsense')
    await open(signed(0))
    assert.ok(age() > 3640 * DAY)
    assert.equal(knowledge.asOf, '2026-01-01T00:00:00.000Z')
  })

  it('a node that has heard nothing has an unknown age, and uses the wall clock', async () => {
    const other = await mkdtemp(join(tmpdir(), 'cairn-knowledge-'))
    const clock = { wallMs: () => START, steadyMs: () => 0 }
    const none = await Knowledge.open({ dir: other, fleet: 'f', highest: undefined, clock, onAlarm: assert.fail })
    assert.ok(none.ageMs({ epoch: 1, number: 0 }) > 3650 * DAY)
    assert.equal(none.nowMs, START)
    await none.close()
    await rm(other, { recursive: true })
  })
})
