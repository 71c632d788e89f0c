/** Node's fetch keeps its connection at the engine `uws` until it has read a large reply, and waiting connections do not pile up. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { UnreadReplies } from '../../../protocol/http/engine/uws-unread.js'
import { engineOf, withEachEngine } from './engines.js'
import { serving } from './serving.js'

withEachEngine("Node's fetch gets large replies whole, and at uws it closes their connections itself", async (t) => {
  const body = Buffer.alloc(12 * 1024 * 1024, 'a slow reader ')
  const { port } = await serving(t, async ({ path }) => ({
    status: 200,
    headers: {},
    body: body.subarray(0, Number(path.slice(1))),
  }))
  for (const size of [1000, 70_000, body.length]) {
    const reply = await fetch(`http://127.0.0.1:${port}/${size}`)
    assert.equal(reply.headers.get('connection') === 'close', engineOf(t).name === 'uws' && size > 1000)
    assert.ok(Buffer.from(await reply.arrayBuffer()).equals(body.subarray(0, size)))
  }
})

void it('a connection with an unread reply is held open for a time that grows with the reply, among at most 1,000', () => {
  let nowMs = 0
  const unread = new UnreadReplies(() => nowMs)
  const keep = (size: number) => {
    const state = { held: 0, isClosed: false, leave: () => {} }
    const onAborted = (leave: () => void) => Object.assign(state, { leave })
    const close = () => Object.assign(state, { isClosed: true })
    unread.keep({ onAborted, close, pause: () => {}, resume: () => void state.held++ }, size)
    return state
  }
  const [small, large, gone] = [keep(70_000), keep(2 ** 30), keep(70_000)]
  gone.leave()
  nowMs = 300_000
  unread.tick()
  assert.deepEqual([small.isClosed, large.isClosed, large.held, gone.isClosed, gone.held], [true, false, 1, false, 0])
  const others = Array.from({ length: 1000 }, () => keep(2 ** 30))
  assert.deepEqual([large.isClosed, others.some(({ isClosed }) => isClosed)], [true, false])
  nowMs += 620_000
  unread.tick()
  assert.ok(others.every(({ isClosed }) => isClosed))
})
