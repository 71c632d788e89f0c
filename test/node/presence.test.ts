/** For how long a node makes its clients wait for the primary, after a start and after pauses of its process. */
import assert from 'node:assert/strict'
import { describe, it, type TestContext } from 'node:test'
import { RecordGaps } from '../../node/outdated/gaps.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ManualClock } from '../support/manual-clock.js'

/** A node that has just started. The test ends its questions to the primary. */
function startedNode(t: TestContext) {
  t.mock.method(process, 'cpuUsage', () => ({ user: 0, system: 0 }))
  const clock = new ManualClock()
  const link = {
    reachable: false,
    isConnected: false,
    isHandshakeArriving: false,
    receivedBytes: 0,
    renewals: 0,
    onChange: () => undefined,
    renewConnections: () => void link.renewals++,
  }
  let question: { resolve: () => void; reject: (error: unknown) => void } | undefined
  const gaps = new RecordGaps({
    link,
    clock,
    wallMs: () => clock.now(),
    replica: {
      head: { epoch: 1, number: 0 },
      highest: undefined,
      current: true,
      refusal: undefined,
      contradiction: undefined,
      stopped: {},
      isUndoing: false,
      onEpoch: () => undefined,
      state: { accessAll: () => [] },
    },
    lists: { revision: 0, table: () => undefined },
    removal: { note: async () => undefined },
    ask: (signal) =>
      new Promise((resolve, reject) => {
        question = { resolve, reject }
        signal.addEventListener('abort', () => reject(signal.reason))
      }),
  })
  gaps.start()
  t.after(() => gaps.close())
  return {
    clock,
    link,
    gaps,
    answer: () => {
      link.reachable = true
      question?.resolve()
      return clock.advance(0)
    },
    fail: () => {
      question?.reject(new RegistryError('unavailable', 'The primary cannot be reached', { code: 'cut_off' }))
      return clock.advance(0)
    },
    /** Pauses the process several times, and says for each time whether a request has to wait afterwards. */
    pause: async (times: number, ms = 2_000) => {
      const waits: boolean[] = []
      for (let i = 0; i < times; i++) {
        clock.skip(ms)
        await clock.advance(100)
        waits.push(gaps.isAny)
      }
      return waits
    },
  }
}

describe('waiting for the primary', () => {
  it('a starting node gives up a primary that sends no byte after 2.5 seconds', async (t) => {
    const { clock, gaps } = startedNode(t)
    await clock.advance(2_499)
    assert.ok(gaps.isAny)
    await clock.advance(1)
    assert.ok(!gaps.isAny)
  })

  it('a starting node waits up to 10 seconds for a handshake that is arriving, even if another one fails', async (t) => {
    const { clock, link, gaps, fail } = startedNode(t)
    link.isHandshakeArriving = true
    await clock.advance(3_000)
    await fail()
    await clock.advance(6_999)
    assert.ok(gaps.isAny)
    await clock.advance(1)
    assert.ok(!gaps.isAny)
  })

  it('a cut-off node neither waits nor renews its connections after short pauses, but does after a long sleep', async (t) => {
    const { clock, link, pause, fail } = startedNode(t)
    await clock.advance(3_000)
    await fail()
    assert.deepEqual([await pause(5), link.renewals], [Array(5).fill(false), 0])
    assert.deepEqual([await pause(1, 60_000), link.renewals], [[true], 1])
  })

  it('a node that keeps pausing gives up a primary that has gone silent, and renews its connections once', async (t) => {
    const { link, answer, pause } = startedNode(t)
    await answer()
    assert.deepEqual([await pause(7), link.renewals], [[true, true, true, true, false, false, false], 1])
  })

  it('a node does not trust an answer to a question from before its last pause', async (t) => {
    const { gaps, answer, pause } = startedNode(t)
    await answer()
    assert.ok(!gaps.isAny)
    await pause(2)
    await answer()
    assert.ok(gaps.isAny)
    await answer()
    assert.ok(!gaps.isAny)
  })
})
