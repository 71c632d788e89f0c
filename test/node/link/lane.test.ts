/** The warm connections between a node and its primary. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it, type TestContext } from 'node:test'
import { Lane } from '../../../node/link/lane.js'
import { PrimaryLink } from '../../../node/link/link.js'
import { loadKeys, type PrimaryKeys } from '../../../primary/database/log/keys.js'
import { pinned } from '../../../protocol/contract/trust/pinned.js'
import type { HttpHandler } from '../../../protocol/http/dispatcher.js'
import { type ServeOptions, serve } from '../../../protocol/http/engine/server.js'
import { uwsEngine } from '../../../protocol/http/engine/uws.js'
import { text } from '../../../protocol/http/reply.js'
import { until } from '../../support/fleet.js'
import { ManualClock } from '../../support/manual-clock.js'
import { Relay } from '../../support/relay.js'

const GET = {
  method: 'GET',
  path: '/',
  headers: {},
  body: undefined,
  signal: undefined,
  firstByteMs: 30_000,
  idleMs: 30_000,
}

describe('a lane', () => {
  let dir: string
  let tls: PrimaryKeys['tls']
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'cairn-lane-'))
    tls = (await loadKeys(dir, new Date())).tls
  })
  after(() => rm(dir, { recursive: true }))

  async function primary(t: TestContext, handle: HttpHandler, more: Partial<ServeOptions> = {}) {
    const server = await serve({ host: '127.0.0.1', port: 0, tls, publicUrls: [], trustedProxies: [], ...more }, handle)
    const relay = await Relay.before(server.port)
    t.after(async () => {
      await relay.close()
      await server.close({ graceMs: 0 })
    })
    return { relay, url: `https://127.0.0.1:${relay.port}` }
  }

  async function opened(t: TestContext, url: string) {
    const clock = new ManualClock()
    const lane = new Lane(url, pinned(tls.pin, { allowH2: true }), clock)
    t.after(() => lane.close())
    lane.open()
    await until(async () => lane.isOpen)
    return { lane, clock }
  }

  it('a lane carries a hundred questions at once on one connection, and leaves further ones to the link', async (t) => {
    const all = Promise.withResolvers<void>()
    let count = 0
    const { relay, url } = await primary(t, async ({ query }) => {
      if (++count === 100) all.resolve()
      await all.promise
      return text(query)
    })
    const { lane } = await opened(t, url)
    const replies = Array.from({ length: 101 }, (_, i) => lane.request({ ...GET, path: `/?${i}` }))
    for (const [i, reply] of replies.entries())
      assert.equal(await (await reply)?.body.text(), i < 100 ? `${i}` : undefined)
    assert.equal(relay.connections, 1)
  })

  it('a lane does not take a reply whose connection broke for a complete one', async (t) => {
    async function* endless(signal: AbortSignal): AsyncGenerator<Uint8Array> {
      yield Buffer.from('half')
      await new Promise((resolve) => signal.addEventListener('abort', resolve))
    }
    const { relay, url } = await primary(t, ({ signal }) => ({ status: 200, headers: {}, body: endless(signal) }))
    const { lane } = await opened(t, url)
    const reply = await lane.request(GET)
    relay.up = false
    await assert.rejects(async () => reply?.body.text())
  })

  for (const isRenewed of [false, true])
    it(`a lane repeats a request whose connection has died unnoticed${isRenewed ? ' after its renewal' : ''}`, async (t) => {
      const { relay, url } = await primary(t, () => text('fine'))
      const { lane, clock } = await opened(t, url)
      assert.equal(await (await lane.request(GET))?.body.text(), 'fine')
      relay.fallSilent()
      const reply = lane.request(GET)
      if (isRenewed) lane.renew()
      await clock.advance(7_500)
      assert.equal(await (await reply)?.body.text(), 'fine')
    })

  it('a lane repeats such a request even if the handshake of its new connection is cancelled', async (t) => {
    const { relay, url } = await primary(t, () => text('fine'))
    const { lane, clock } = await opened(t, url)
    assert.equal(await (await lane.request(GET))?.body.text(), 'fine')
    relay.fallSilent()
    const open = t.mock.method(lane, 'open')
    open.mock.mockImplementationOnce(() => undefined)
    const reply = lane.request(GET)
    await clock.advance(10_000)
    assert.equal(await (await reply)?.body.text(), 'fine')
  })

  it('a lane waits until the deadline for a primary that answers on no connection', async (t) => {
    const { relay, url } = await primary(t, () => text('fine'))
    const { lane, clock } = await opened(t, url)
    assert.equal(await (await lane.request(GET))?.body.text(), 'fine')
    relay.deaf = true
    const late = assert.rejects(lane.request(GET), { code: 'UND_ERR_HEADERS_TIMEOUT' })
    await clock.advance(10_000)
    assert.equal(lane.isOpen, false)
    await clock.advance(20_000)
    await late
  })

  it('a node is not cut off when one lane is reset, and gets its answer', async (t) => {
    let cut: (() => void) | undefined
    const { relay, url } = await primary(t, () => {
      cut?.()
      cut = undefined
      return text('fine')
    })
    const link = new PrimaryLink({ url, pin: tls.pin, identity: undefined, now: Date.now })
    t.after(() => link.close())
    const ask = () => link.request('GET', '/fleet/v1/listing')
    // Only HTTP/1.1 has a reason phrase.
    await until(async () => {
      const { reason, body } = await ask()
      await body.text()
      return reason === undefined
    })
    link.onChange(() => assert.fail('The node was cut off'))
    const onLoss = t.mock.method(link, 'onLoss')
    cut = () => {
      relay.up = false
      relay.up = true
    }
    assert.equal(await (await ask()).body.text(), 'fine')
    assert.deepEqual([cut, onLoss.mock.callCount()], [undefined, 1])
  })

  it('a lane is not needed with a primary that speaks only HTTP/1.1', async (t) => {
    const engine = await uwsEngine().catch(() => undefined)
    if (!engine) return t.skip('uWebSockets.js does not run here')
    const { url } = await primary(t, () => text('fine'), { engine })
    const link = new PrimaryLink({ url, pin: tls.pin, identity: undefined, now: Date.now })
    t.after(() => link.close())
    for (let i = 0; i < 20; i++)
      assert.equal(await (await link.request('GET', '/fleet/v1/listing')).body.text(), 'fine')
  })
})
