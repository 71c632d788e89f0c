/** A file that is arriving: which bytes its readers get, and when. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it } from 'node:test'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { Arrival } from '../../../protocol/stores/arrival.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { BufferedBytes } from '../../../protocol/stores/disk/disk-bytes.js'

const KIB = 1024

/** The test releases chunks one at a time, and decides when the record is committed. */
function world(body: Uint8Array, { size = body.length as number | undefined, chunk = 32 * KIB } = {}) {
  const gate = { open: () => {}, commit: (_error?: Error) => {} }
  const opened = new Promise<void>((resolve) => {
    gate.open = resolve
  })
  const committed = new Promise<void>((resolve, reject) => {
    gate.commit = (error) => (error ? reject(error) : resolve())
  })
  committed.catch(() => undefined)
  const file: FileRecord = {
    path: 'f',
    digest: '0'.repeat(64) as Digest,
    size: body.length,
    root: '',
    hashes: {},
    package: 'f',
    version: '',
    publishedAt: '',
  }
  let taken = () => {}
  const read = new Promise<void>((resolve) => {
    taken = resolve
  })
  const arrival = new Arrival({
    size,
    body: pieces(body, chunk, opened),
    take: async (bytes) => {
      for await (const _ of bytes);
      taken()
      await committed
      return file
    },
    open: async () => new BufferedBytes(body, 'primary'),
  })
  return { arrival, file, ...gate, read }
}

/** Yields the first half, and the second half after `opened`. */
async function* pieces(
  body: Uint8Array,
  chunk: number,
  opened: Promise<void>,
): AsyncGenerator<Uint8Array, void, undefined> {
  for (let at = 0; at < body.length; at += chunk) {
    if (at >= body.length / 2) await opened
    yield body.subarray(at, at + chunk)
  }
}

async function all(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const found: Buffer[] = []
  for await (const chunk of chunks) found.push(Buffer.from(chunk))
  return Buffer.concat(found)
}

describe('no download of a whole file is completed whose digest was not verified against a committed record', () => {
  it('an arriving file is complete for readers that start at any time, and for those that read a part', async () => {
    const body = randomBytes(1000 * KIB)
    const { arrival, open, commit } = world(body)
    const early = all(arrival.read())
    assert.equal(await arrival.begun(), undefined)
    open()
    const middle = all(arrival.read({ start: 100, end: 300_000 }))
    commit()
    assert.deepEqual(await early, body)
    assert.deepEqual(await middle, body.subarray(100, 300_000))
    assert.deepEqual(await all(arrival.read()), body)
  })

  for (const size of [1000 * KIB, undefined])
    it(`the last 64 KiB of an arriving file are held back until its record is committed (size ${size})`, async () => {
      const body = randomBytes(1000 * KIB)
      const { arrival, open, commit, read } = world(body, { size })
      open()
      await read
      const chunks = arrival.read()
      let received = 0
      while (received < body.length - 64 * KIB) received += (await chunks.next()).value?.length ?? 0
      assert.equal(received, body.length - 64 * KIB)
      const next = chunks.next()
      assert.equal(await Promise.race([next, Promise.resolve('nothing yet')]), 'nothing yet')
      commit()
      assert.ok((await next).value)
    })

  it('a small arriving file is served only after it is committed', async () => {
    const { arrival, open, commit, file, read } = world(randomBytes(10 * KIB))
    open()
    await read
    const begun = arrival.begun()
    assert.equal(await Promise.race([begun, Promise.resolve('not yet')]), 'not yet')
    commit()
    assert.equal(await begun, file)
  })

  it('all readers of an arriving file get an error if its bytes turn out to be wrong', async () => {
    const body = randomBytes(1000 * KIB)
    const { arrival, open, commit } = world(body)
    let received = 0
    const reading = (async () => {
      for await (const chunk of arrival.read()) received += chunk.length
    })()
    open()
    commit(new Error('wrong digest'))
    await assert.rejects(reading, /wrong digest/)
    assert.ok(received <= body.length - 64 * KIB)
    await assert.rejects(arrival.begun(), /wrong digest/)
    await assert.rejects(all(arrival.read()), /wrong digest/)
  })

  it('a slow reader of an arriving file continues from the store', async () => {
    const body = randomBytes(12_000 * KIB)
    const { arrival, open, commit, read } = world(body)
    const slow = arrival.read()
    const first = Buffer.from((await slow.next()).value ?? [])
    open()
    await read
    commit()
    await arrival.done
    assert.deepEqual(Buffer.concat([first, await all(slow)]), body)
  })

  it('an arriving file continues after one of its readers disconnects', async () => {
    const body = randomBytes(1000 * KIB)
    const { arrival, open, commit } = world(body)
    const leaving = new AbortController()
    const reading = all(arrival.read(undefined, leaving.signal))
    leaving.abort(new Error('gone'))
    await assert.rejects(reading, /gone/)
    open()
    commit()
    assert.deepEqual(await all(arrival.read()), body)
  })
})

it('a reader far behind an arriving file gets its bytes from the disk, without waiting for the end', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-arrival-'))
  const blobs = new DiskBlobs(folder)
  await blobs.start()
  t.after(() => blobs.close().then(() => rm(folder, { recursive: true })))
  const body = randomBytes(12 * KIB * KIB)
  const half = body.length / 2
  const [halfway, rest] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  async function* sent(): AsyncIterable<Uint8Array> {
    yield* pieces(body.subarray(0, half), 50 * KIB, Promise.resolve())
    halfway.resolve()
    await rest.promise
    yield* pieces(body.subarray(half), 50 * KIB, Promise.resolve())
  }
  const owner = { path: 'f', package: 'f', version: '', publishedAt: '' }
  const arrival = new Arrival({
    size: body.length,
    body: sent(),
    take: async (bytes, onWriting) => ({ ...owner, ...(await blobs.write(bytes, { limit: body.length, onWriting })) }),
    open: (file) => blobs.open(file, ''),
  })
  await halfway.promise
  assert.ok((await all(arrival.read({ start: 7, end: half }))).equals(body.subarray(7, half)))
  const slow = arrival.read()
  const first = Buffer.from((await slow.next()).value ?? [])
  rest.resolve()
  await arrival.done
  assert.ok(Buffer.concat([first, await all(slow)]).equals(body), 'a reader goes on in the stored file')
})
