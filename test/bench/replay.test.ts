/** The bench `office` records each reply of a registry once, and answers with it as a public registry would. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { gunzipSync } from 'node:zlib'
import { Recorder } from '../../bench/office/replay/recorder.js'
import { plainBody, recordingOf, replyTo } from '../../bench/office/replay/recording.js'

const REPLAYED = 'https://replay.example'

describe('recording an upstream', () => {
  let origin: string
  let folder: string
  const asked: string[] = []
  const server = createServer(({ url = '' }, response) => {
    asked.push(url)
    if (url === '/absent') return void response.writeHead(404).end()
    const versions = { '1.0.0': { version: '1.0.0', readme: 'long', dist: { tarball: `${origin}/moss.tgz` } } }
    response.writeHead(200, { 'cache-control': 'max-age=300' }).end(JSON.stringify({ name: 'moss', versions }))
  })
  const recorder = (onRecord = (): void => undefined): Recorder =>
    new Recorder({ folder, format: 'npm', origins: new Map([[origin, REPLAYED]]), onRecord })

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-replay-'))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  })
  after(async () => {
    server.close().closeAllConnections()
    await rm(folder, { recursive: true })
  })

  it('asks the registry once for a document or an absence, also in a later run', async () => {
    for (const path of ['/once', '/absent']) {
      let reports = 0
      const first = recorder(() => reports++)
      const [recorded] = await Promise.all([first.get(origin + path), first.get(origin + path)])
      assert.ok(reports > 0)
      assert.deepEqual(await recorder(() => assert.fail()).get(origin + path), recorded)
      assert.equal(asked.filter((url) => url === path).length, 1)
    }
  })

  it("keeps Cache-Control, replaces the registry's address in a listing, and leaves a file as it is", async () => {
    const listing = await recorder().get(`${origin}/moss`)
    assert.equal(listing.headers['cache-control'], 'max-age=300')
    assert.ok(plainBody(listing).includes(`"${REPLAYED}/moss.tgz"`))
    assert.ok((await recorder().get(`${origin}/moss.tgz`)).body.includes(origin))
  })

  it('abbreviates an npm document only for a client that asks for that', async () => {
    const accept = 'application/vnd.npm.install-v1+json; q=1.0, application/json; q=0.8'
    assert.ok(!plainBody(await recorder().get(`${origin}/moss`, accept)).includes('readme'))
    assert.ok(plainBody(await recorder().get(`${origin}/moss`, 'application/json')).includes('readme'))
  })
})

describe('replaying a recording', () => {
  const body = Buffer.from('0123456789')

  it('compresses a listing only for a client that accepts gzip', () => {
    const listing = recordingOf(body, {}, true)
    assert.deepEqual(gunzipSync(replyTo({ 'accept-encoding': 'gzip, br' }, listing).body), body)
    const plain = replyTo({}, listing)
    assert.deepEqual([plain.body, plain.headers['content-encoding']], [body, undefined])
  })

  it('answers 304 only to the current ETag', () => {
    const file = recordingOf(body, {})
    assert.equal(replyTo({ 'if-none-match': file.headers.etag }, file).status, 304)
    assert.equal(replyTo({ 'if-none-match': '"other"' }, file).status, 200)
  })

  it('answers a request for a range of a file', () => {
    for (const [range, ...expected] of [
      ['bytes=2-4', 206, 'bytes 2-4/10', '234'],
      ['bytes=8-', 206, 'bytes 8-9/10', '89'],
      ['bytes=-3', 206, 'bytes 7-9/10', '789'],
      ['bytes=8-99', 206, 'bytes 8-9/10', '89'],
      ['bytes=10-', 416, 'bytes */10', ''],
    ] as const) {
      const reply = replyTo({ range }, recordingOf(body, {}))
      assert.deepEqual([reply.status, reply.headers['content-range'], String(reply.body)], expected)
    }
  })
})
