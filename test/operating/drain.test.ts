/** Downloads of slow clients while a process drains, and while a primary hands over to a standby. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { get, type IncomingMessage } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import { setTimeout as delay } from 'node:timers/promises'
import { loadKeys } from '../../primary/database/log/keys.js'
import { StandbyRelay } from '../../primary/standby/relay.js'
import { chooseEngine } from '../../protocol/http/engine/choice.js'
import { serve } from '../../protocol/http/engine/server.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { drainPorts } from '../../protocol/process/app/drain.js'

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
    for (const [what, body] of Object.entries({
      known: { size: SIZE, [Symbol.asyncIterator]: chunks },
      unknown: chunks(),
    }))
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

it('after a handover, a standby finishes a reply that has begun, and repeats a request that has none', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-handover-'))
  const { tls } = await loadKeys(folder, new Date())
  const events = new EventTarget()
  const old = await serve({ ...LOCAL, tls }, async ({ path, signal }: HttpRequest) => {
    if (path === '/unanswered') {
      events.dispatchEvent(new Event('asked'))
      await once(signal, 'abort')
    }
    return { status: 200, headers: {}, body: begunBeforeHandover() }
  })
  async function* begunBeforeHandover(): AsyncGenerator<Uint8Array> {
    const handover = once(events, 'handover')
    yield Buffer.from('begun')
    await handover
    yield Buffer.from(' and ended')
  }
  const election = {
    active: { term: 'old', address: `127.0.0.1:${old.port}` } as { term: string; address: string } | undefined,
    changed: () => delay(10),
    onChange: (listener: () => void) => {
      events.addEventListener('handover', listener)
      return () => undefined
    },
  }
  const relay = new StandbyRelay({ election, secret: 'of the primaries', pin: tls.pin })
  const here = () => (election.active ? undefined : () => ({ status: 200, headers: {}, body: 'the successor' }))
  const standby = await serve(LOCAL, (request) => relay.pass(request, 'clients', here))
  try {
    const begun = await fetch(`${standby.url}/begun`)
    const unanswered = fetch(`${standby.url}/unanswered`)
    await once(events, 'asked')
    election.active = undefined
    events.dispatchEvent(new Event('handover'))
    assert.deepEqual([await begun.text(), await (await unanswered).text()], ['begun and ended', 'the successor'])
  } finally {
    await Promise.allSettled([
      standby.close(),
      relay.close(),
      old.close({ graceMs: 0 }),
      rm(folder, { recursive: true }),
    ])
  }
})
