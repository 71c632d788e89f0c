/** Large files from an upstream: downloads that break, ranges of files that have not arrived, and downloads that nobody reads. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { Digest } from '../../../../protocol/contract/records/files.js'
import { until } from '../../../support/fleet.js'
import { MemoryFleet } from '../../../support/memory-fleet.js'
import { type RangedFileOptions, rangedFile } from '../../../support/ranged-file.js'
import { ORIGIN } from '../../../support/request.js'
import { bytes, type ScriptedUpstream, scriptedUpstream, sequence, status } from '../../../support/upstream.js'

const [FILE, OTHER] = [randomBytes(1_000_000), randomBytes(1_000_000)]
const CHECKSUM = { 'x-checksum-sha256': createHash('sha256').update(FILE).digest('hex') }
const DATED = { 'last-modified': 'Wed, 01 Jan 2020 00:00:00 GMT' }
const FOOTER = { range: 'bytes=-1000' }

describe('large files from an upstream', () => {
  let upstream: ScriptedUpstream
  let fleet: MemoryFleet
  const get = (path: string, headers: Record<string, string> = {}) =>
    fleet.client('primary')(`${ORIGIN}/repository/files/${path}`, { headers })
  const read = async (...asked: Parameters<typeof get>) => Buffer.from(await (await get(...asked)).arrayBuffer())
  const isRecorded = async (path: string) => (await fleet.ledger.state.file('scope-of-files', path)) !== undefined
  const fails = async (...asked: Parameters<typeof get>) => !(await get(...asked).catch(() => undefined))?.ok
  const serve = (path: string, options: RangedFileOptions, body = FILE) => {
    const { answer, open } = rangedFile(body, options)
    upstream.answer(`/${path}`, answer)
    return open
  }

  beforeEach(async () => {
    upstream = await scriptedUpstream()
    fleet = await MemoryFleet.open({ budget: { concurrency: 2 } })
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url })
  })
  afterEach(async () => {
    await fleet.close()
    await upstream.close()
  })

  const known = { 'an ETag': { etag: '"1"' }, 'a date': { ...DATED, etag: 'W/"1"' }, 'a checksum': CHECKSUM }
  for (const [what, headers] of Object.entries(known))
    it(`a download with ${what} goes on by Range after each break, and its readers notice nothing`, async () => {
      serve('f', { headers, breaksAfter: 150_000 })
      for (const body of await Promise.all([read('f'), read('f')])) assert.ok(FILE.equals(body))
      const [, ...later] = upstream.asked
      assert.ok(later.length >= 6 && later.every(({ headers }) => /^bytes=\d+-$/.test(headers.range ?? '')))
      assert.ok(later.every(({ headers }) => !headers['if-range']?.includes('W/')))
    })

  it('a download goes on after a server error, and at a server that sends the same file from its beginning', async () => {
    const [broken, whole] = [rangedFile(FILE, { breaksAfter: 300_000 }), rangedFile(FILE, { ignores: 'range' })]
    upstream.answer('/f', sequence(broken.answer, status(503), whole.answer))
    assert.ok(FILE.equals(await read('f')))
  })

  const changed: Record<string, [RangedFileOptions, RangedFileOptions]> = {
    'its ETag has changed': [{}, {}],
    'its ETag has changed at a server that ignores If-Range': [{}, { ignores: 'if-range' }],
    'its date has changed': [{ headers: DATED }, { headers: { 'last-modified': 'Thu, 02 Jan 2020 00:00:00 GMT' } }],
    'nothing identifies its version': [{ headers: {} }, { headers: {} }],
    'its checksum shows a change': [{ headers: CHECKSUM }, { headers: {} }],
  }
  for (const [what, [first, second]] of Object.entries(changed))
    it(`a broken download fails if ${what}`, async () => {
      const broken = rangedFile(FILE, { ...first, breaksAfter: 300_000 })
      upstream.answer('/f', sequence(broken.answer, rangedFile(OTHER, second).answer))
      assert.ok(await fails('f'))
      assert.equal(await isRecorded('f'), false)
      assert.ok(OTHER.equals(await read('f')))
    })

  it('a range of a cold file is passed on, and the file is stored all the same', async () => {
    const open = serve('f', { gateAt: 100_000 })
    const reply = await get('f', FOOTER)
    assert.equal(reply.headers.get('content-range'), 'bytes 999000-999999/1000000')
    assert.deepEqual(Buffer.from(await reply.arrayBuffer()), FILE.subarray(-1000))
    assert.deepEqual(await read('f', { range: 'bytes=500000-500009' }), FILE.subarray(500_000, 500_010))
    assert.deepEqual(await read('f', { range: 'bytes=0-7' }), FILE.subarray(0, 8))
    assert.deepEqual(
      upstream.asked.map(({ headers }) => headers.range),
      [undefined, 'bytes=999000-', 'bytes=500000-500009'],
    )
    open()
    await until(async () => isRecorded('f'))
  })

  it('a range comes from the download if the upstream answers it with another version', async () => {
    const first = rangedFile(FILE, { gateAt: 100_000 })
    upstream.answer('/f', sequence(first.answer, rangedFile(OTHER, { ignores: 'if-range' }).answer))
    const footer = read('f', FOOTER)
    await upstream.askedFor('/f', 2)
    first.open()
    assert.deepEqual(await footer, FILE.subarray(-1000))
  })

  it('a client cannot complete a file with a wrong checksum by resuming', async () => {
    const headers = { ...CHECKSUM, etag: '"1"' }
    serve('f', { headers }, OTHER)
    assert.ok(await fails('f'))
    const open = serve('f', { headers, gateAt: 100_000 }, OTHER)
    const resuming = fails('f', { range: 'bytes=900000-' })
    await until(async () => fleet.downloads.length === 2)
    open()
    assert.ok(await resuming)
    assert.equal(upstream.count('/f'), 2)
  })

  it('no range is passed on while a guard needs the whole file', async () => {
    const blocked = [{ digest: CHECKSUM['x-checksum-sha256'] as Digest, reason: 'It is malicious' }]
    const rules = { cooldownDays: 0, cooldownExceptions: [], blocked, reservedNames: [], mergedNames: [] }
    await fleet.repository('files', 'generic', { type: 'remote', upstream: upstream.url, rules })
    const open = serve('f', { gateAt: 100_000 })
    const reply = get('f', FOOTER)
    await until(async () => (fleet.upstreams.hosts()[0]?.bytes ?? 0) >= 100_000)
    open()
    assert.equal((await reply).status, 403)
    assert.equal(upstream.count('/f'), 1)
  })

  it('downloads without readers yield their turns, and go on where they were', async () => {
    const opens = ['a', 'b', 'c'].map((path) => serve(path, { gateAt: 100_000 }))
    upstream.answer('/small', bytes(Buffer.from('small')))
    for (const path of ['a', 'b', 'c']) assert.deepEqual(await read(path, { range: 'bytes=0-7' }), FILE.subarray(0, 8))
    assert.equal(String(await read('small')), 'small')
    for (const open of opens) open()
    for (const path of ['a', 'b', 'c']) await until(async () => isRecorded(path))
    assert.equal(upstream.asked.filter(({ headers }) => !headers.range).length, 4)
    assert.ok(FILE.equals(await read('a')))
  })
})
