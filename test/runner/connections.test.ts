import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { it, type TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { fetch } from 'undici'
import { FreshConnections } from './connections.js'

it('requests of tests share a connection until the process has been blocked', async (t) => {
  const { get, block } = await connected(t, (response) => response.end(String(response.socket?.remotePort)))
  const port = async (): Promise<string> => {
    const text = await (await get()).text()
    // A connection is free again one turn after its reply.
    await setImmediate()
    return text
  }
  const first = await port()
  block(1000)
  assert.equal(await port(), first)
  block(2000)
  assert.notEqual(await port(), first)
})

it('a reply that began before the process was blocked arrives whole', async (t) => {
  const open: ServerResponse[] = []
  const { get, block } = await connected(t, (response) => {
    open.push(response)
    response.write('begun, ')
  })
  const before = await get()
  block(2000)
  const after = await get()
  for (const response of open) response.end('ended')
  assert.deepEqual([await before.text(), await after.text()], ['begun, ended', 'begun, ended'])
})

async function connected(t: TestContext, answer: (response: ServerResponse) => void) {
  const server = createServer({ keepAliveTimeout: 600_000 }, (_, response) => answer(response)).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => server.close().closeAllConnections())
  let nowMs = 0
  const dispatcher = new FreshConnections(() => nowMs)
  return {
    get: () => fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { dispatcher }),
    block: (ms: number): void => {
      nowMs += ms
    },
  }
}
