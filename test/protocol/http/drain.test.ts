/** A port that sends its clients elsewhere before it closes. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { chooseEngine } from '../../../protocol/http/engine/choice.js'
import { serve } from '../../../protocol/http/engine/server.js'
import { json } from '../../../protocol/http/reply.js'
import { drainPorts } from '../../../protocol/process/app/drain.js'

for (const name of ['node', 'uws'] as const)
  it(`a draining port is not ready, answers other requests, and keeps no connection (${name})`, async () => {
    const { engine } = await chooseEngine('auto', { name, reason: 'tested' })
    const port = await serve({ host: '127.0.0.1', port: 0, engine, publicUrls: [], trustedProxies: [] }, () => json({}))
    const ask = async (path: string, init?: RequestInit) => {
      const reply = await fetch(port.url + path, init)
      await reply.arrayBuffer()
      return { status: reply.status, isKept: reply.headers.get('connection') !== 'close' }
    }
    try {
      assert.deepEqual(await ask('/ready'), { status: 200, isKept: true })
      drainPorts(port)
      assert.deepEqual(await ask('/ready'), { status: 503, isKept: false })
      assert.deepEqual(await ask('/health'), { status: 200, isKept: false })
      assert.deepEqual(await ask('/file', { method: 'PUT', body: 'bytes' }), { status: 200, isKept: false })
    } finally {
      await port.close()
    }
    await assert.rejects(ask('/health'))
  })
