/** Downloads of slow clients while a process drains, and while a primary hands over to a standby. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { drainPorts } from '../../protocol/app/drain.js'
import { chooseEngine } from '../../protocol/http/engine/choice.js'
import { serve } from '../../protocol/http/server.js'

const LOCAL = { host: '127.0.0.1', port: 0, publicUrls: [], trustedProxies: [] }
const CHUNK = Buffer.alloc(1024 * 1024)
/** More than the buffers of a connection hold. */
const CHUNKS = 32
const SIZE = CHUNKS * CHUNK.length
/** Longer than the interval in which a port looks after its running replies. */
const STALL_MS = 2_500

async function* chunks(): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < CHUNKS; i++) yield CHUNK
}

async function sizeOf(reply: IncomingMessage): Promise<number> {
  let size = 0
  for await (const chunk of reply) size += (chunk as Buffer).length
  return size
}

describe('a draining port', { concurrency: true }, () => {
  for (const name of ['node', 'uws'] as const)
    for (const [what, body] of Object.entries({ known: { size: SIZE, [Symbol.asyncIterator]: chunks }, unknown: chunks() }))
      it(`completes a download of ${what} length whose client stalls (${name})`, async () => {
        const { engine } = await chooseEngine('auto', { name, reason: 'tested' })
        const port = await serve({ ...LOCAL, engine }, () => ({ status: 200, headers: {}, body }))
        try {
          drainPorts(port)
          const [reply] = (await once(get(port.url), 'response')) as [IncomingMessage]
          await delay(STALL_MS)
          assert.equal(await sizeOf(reply), SIZE)
        } finally {
          await port.close()
        }
      })
})
