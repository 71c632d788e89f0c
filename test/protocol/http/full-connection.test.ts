/** Bytes that were written to a full connection reach the client without a further write. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { withEachEngine } from './engines.js'
import { gate, serving } from './serving.js'

const CHUNK = Buffer.alloc(16_000, 'a small write ')
const DEADLINE_MS = 60_000

/** Yields chunks until `count` is reached or it is told to pause. */
class SmallChunks {
  sent = 0
  pause: Promise<unknown> | undefined

  async *take(count: number): AsyncGenerator<Uint8Array> {
    while (this.sent < count && !this.pause) {
      this.sent++
      yield CHUNK
    }
    await this.pause
  }

  async untilStill(): Promise<void> {
    for (let before = -1; before !== this.sent; await setTimeout(50)) before = this.sent
  }
}

async function unreadReply(port: number, path: string): Promise<IncomingMessage> {
  const options = { headers: { 'user-agent': 'node' }, signal: AbortSignal.timeout(DEADLINE_MS) }
  const [reply] = await once(get(`http://127.0.0.1:${port}${path}`, options), 'response')
  return reply
}

withEachEngine('a client that was slow gets all of a stream while its source pauses', async (t) => {
  const [chunks, end] = [new SmallChunks(), gate()]
  const { port } = await serving(t, async () => ({ status: 200, headers: {}, body: chunks.take(10_000) }))
  const reply = await unreadReply(port, '/')
  await chunks.untilStill()
  chunks.pause = end.opened
  let received = 0
  for await (const bytes of reply) {
    received += bytes.length
    if (received === chunks.sent * CHUNK.length) end.open(undefined)
  }
  assert.equal(received, chunks.sent * CHUNK.length)
})

withEachEngine("Node's clients get the end of a file whose last chunk found the connection full", async (t) => {
  let chunks = new SmallChunks()
  const { port } = await serving(t, async ({ path }) => {
    const count = Number(path.slice(1))
    chunks = new SmallChunks()
    return { status: 200, headers: {}, body: Object.assign(chunks.take(count), { size: count * CHUNK.length }) }
  })
  const probe = await unreadReply(port, '/10000')
  await chunks.untilStill()
  const fitting = chunks.sent
  probe.destroy()
  // The kernel's buffers differ a little between connections.
  for (let count = Math.max(1, fitting - 8); count < fitting + 8; count++) {
    const reply = await unreadReply(port, `/${count}`)
    await chunks.untilStill()
    let received = 0
    for await (const bytes of reply) received += bytes.length
    assert.equal(received, count * CHUNK.length)
  }
})
