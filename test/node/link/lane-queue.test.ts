/** Which lane a request for bytes takes on a long line, and when. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { LaneQueue } from '../../../node/link/lane-queue.js'

const PART = 256 * 1024

function queueOver(speeds: readonly number[]) {
  const lanes = speeds.map((recentBytes, number) => ({ number, recentBytes, owedBytes: 0 }))
  const queue = new LaneQueue(() => lanes)
  const sent: { name: string; lane: number | undefined; end(): void }[] = []
  /** The first letter of the name is the owner. */
  const ask = (name: string, bytes = PART, signal?: AbortSignal) =>
    queue.run({ bytes, owner: name.charAt(0) }, signal, async (lane, ended) => {
      if (lane) lane.owedBytes += bytes
      const end = () => {
        if (lane) lane.owedBytes -= bytes
        ended()
      }
      sent.push({ name, lane: lane?.number, end })
    })
  return { lanes, queue, sent, ask, names: () => sent.map(({ name }) => name).join(' ') }
}

describe('the queue of the lanes', () => {
  it('a slow lane gets one part while a fast one gets several, and the others wait', () => {
    const { sent, ask } = queueOver([50_000, 600_000])
    for (let part = 0; part < 12; part++) void ask(`a${part}`)
    assert.deepEqual(
      sent.map(({ lane }) => lane),
      [1, 1, 1, 1, 1, 0],
    )
    sent[0]?.end()
    assert.deepEqual([sent.length, sent.at(-1)?.name, sent.at(-1)?.lane], [7, 'a6', 1])
  })

  it('a further download and a tiny request do not wait, and downloads then take turns', () => {
    const { sent, ask, names } = queueOver([0])
    for (const name of ['a1', 'a2', 'a3', 'b1', 'b2']) void ask(name)
    void ask('a-probe', 1)
    assert.equal(names(), 'a1 b1 a-probe')
    for (const at of [1, 0, 2]) sent[at]?.end()
    assert.equal(names(), 'a1 b1 a-probe b2 a2')
  })

  it('a request that is given up leaves the queue', async () => {
    const { sent, ask, names } = queueOver([0])
    const stop = new AbortController()
    const [, abandoned] = [ask('a1'), ask('a2', PART, stop.signal), ask('a3')]
    stop.abort(new Error('gone'))
    await assert.rejects(abandoned, /gone/)
    sent[0]?.end()
    assert.equal(names(), 'a1 a3')
  })

  it('requests go on without a lane when the last one has closed', () => {
    const { lanes, queue, sent, ask } = queueOver([0])
    for (const name of ['a1', 'a2', 'a3']) void ask(name)
    lanes.pop()
    queue.advance()
    assert.deepEqual(
      sent.map(({ lane }) => lane),
      [0, undefined, undefined],
    )
  })
})
