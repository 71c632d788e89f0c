/** What is pushed through a node stays there, with a real primary. pushed-files.test.ts covers the bodies of all formats. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { sha256 } from '../../protocol/runtime/sha256.js'
import { type TestFleet, testFleet, until } from '../support/fleet.js'

describe('pushes through a node', () => {
  let fleet: TestFleet
  let node: string
  const LAYER = randomBytes(700_000)
  const send = (method: string, path: string, body?: Uint8Array | object, base = node): Promise<Response> =>
    fetch(new URL(path, base), {
      method,
      headers: { authorization: fleet.admin, ...(Buffer.isBuffer(body) ? {} : { 'content-type': 'application/json' }) },
      body: Buffer.isBuffer(body) ? body : ((body && JSON.stringify(body)) ?? null),
    })
  const metric = async (name: string): Promise<number> =>
    Number(new RegExp(`^${name}.* (\\d+)$`, 'm').exec(await (await send('GET', '/metrics')).text())?.[1])
  const copies = (): Promise<string[]> => readdir(join(fleet.dir, 'node-1', 'pushes')).catch(() => [])
  const beginLayer = async (bytes: Buffer): Promise<string> => {
    const location = (await send('POST', '/v2/images/app/blobs/uploads/')).headers.get('location') ?? ''
    assert.equal((await send('PATCH', location, bytes)).status, 202)
    return location
  }
  const keepsNothing = async (push: () => Promise<void>): Promise<void> => {
    const used = await metric('cairn_cache_used_bytes')
    await push()
    assert.deepEqual([await metric('cairn_cache_used_bytes'), await copies()], [used, []])
  }

  before(async () => {
    fleet = await testFleet({ nodes: 1 })
    node = fleet.nodeUrls[0] ?? ''
    const make = (key: string, format: string, more = {}) =>
      fleet.api('POST', '/api/v1/repositories', { key, format, is_public: true, ...more })
    await make('images', 'oci')
    await make('files', 'generic')
    await make('reviewed', 'generic', { quarantine_new_versions: true })
    await fleet.settled()
  })
  after(() => fleet.close())

  it('a layer that is pushed in parts is pulled from the cache at once, and the client sees no receipt', async () => {
    const location = await beginLayer(LAYER.subarray(0, 300_000))
    await send('PATCH', location, LAYER.subarray(300_000, 699_000))
    const ended = await send('PUT', `${location}?digest=sha256:${sha256(LAYER)}`, LAYER.subarray(699_000))
    assert.deepEqual([ended.status, ended.headers.has('x-cairn-receipt'), await copies()], [201, false, []])
    const pulled = await send('GET', `/v2/images/app/blobs/sha256:${sha256(LAYER)}`)
    assert.deepEqual([pulled.headers.get('x-cairn-source'), Buffer.from(await pulled.arrayBuffer())], ['cache', LAYER])
  })

  it('a file that is uploaded through REST is kept', async () => {
    const [bytes, uploads] = [randomBytes(100_000), '/api/v1/repositories/files/uploads']
    const { id } = (await (await send('POST', uploads, { size: bytes.length })).json()) as { id: string }
    await send('PATCH', `${uploads}/${id}?offset=0`, bytes)
    await send('POST', `${uploads}/${id}/publish`, { name: 'rest.bin', fields: { path: 'rest.bin' } })
    assert.equal((await send('GET', '/repository/files/rest.bin')).headers.get('x-cairn-source'), 'cache')
  })

  it('an eager sync policy does not fetch what was pushed here', async () => {
    await send('PUT', '/repository/files/eager/first', randomBytes(1000), fleet.primaryUrl)
    const { items } = (await fleet.api('GET', '/api/v1/edge-nodes')) as { items: { id: string }[] }
    const sync_policies = [{ repository: 'files', mode: 'eager', include: ['eager/*'] }]
    await fleet.api('PATCH', `/api/v1/edge-nodes/${items[0]?.id}`, { sync_policies })
    await until(async () => (await metric('cairn_primary_received_bytes_total')) > 0)
    const [received, used] = [
      await metric('cairn_primary_received_bytes_total'),
      await metric('cairn_cache_used_bytes'),
    ]
    await send('PUT', '/repository/files/eager/pushed', randomBytes(3_000_000))
    await send('PUT', '/repository/files/eager/last', randomBytes(1000), fleet.primaryUrl)
    await until(async () => (await metric('cairn_cache_used_bytes')) > used + 3_002_000)
    assert.ok((await metric('cairn_primary_received_bytes_total')) < received + 10_000)
  })

  it('a layer with a wrong digest leaves nothing behind', () =>
    keepsNothing(async () => {
      const location = await beginLayer(randomBytes(100_000))
      assert.equal((await copies()).length, 1)
      assert.equal((await send('PUT', `${location}?digest=sha256:${'0'.repeat(64)}`)).status, 400)
    }))

  it('a cancelled upload leaves nothing behind', () =>
    keepsNothing(async () => {
      assert.equal((await send('DELETE', await beginLayer(randomBytes(100_000)))).status, 204)
    }))

  it('an upload that breaks off leaves nothing behind', () =>
    keepsNothing(async () => {
      const client = new AbortController()
      const url = new URL(await beginLayer(randomBytes(100_000)), node)
      const body = new ReadableStream({ start: (stream) => stream.enqueue(randomBytes(100_000)) })
      const init = { method: 'PATCH', headers: { authorization: fleet.admin }, body, signal: client.signal }
      const broken = assert.rejects(fetch(url, { ...init, duplex: 'half' }))
      await until(async () => (await copies()).length === 2)
      client.abort()
      await broken
      await until(async () => (await copies()).length === 0)
    }))

  it('a refused file is not kept', () =>
    keepsNothing(async () => {
      assert.equal((await send('PUT', '/repository/files/rest.bin', randomBytes(100_000))).status, 409)
    }))

  it('a quarantined file is not kept', () =>
    keepsNothing(async () => {
      assert.ok((await send('PUT', '/repository/reviewed/new.bin', randomBytes(100_000))).ok)
      assert.equal((await send('GET', '/repository/reviewed/new.bin')).ok, false)
    }))
})
