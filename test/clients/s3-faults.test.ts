/** What a bucket, its network and its database can do to blobs, with a real S3 service. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, beforeEach, describe, it } from 'node:test'
import { guard } from '../../primary/network/guard.js'
import { BlobTable } from '../../primary/storage/s3/blob-table.js'
import { S3Bucket } from '../../primary/storage/s3/bucket.js'
import { partsOf } from '../../primary/storage/s3/keys.js'
import { bucketLocation } from '../../primary/storage/s3/location.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { ReadWritten } from '../../protocol/stores/blobs/store.js'
import type { BlobDamage } from '../../protocol/stores/disk/healing.js'
import { assertSame, chunked, readAll, sha256 } from '../contracts/blobs.js'
import { type BucketStore, bucketStore } from '../support/bucket-blobs.js'
import { until } from '../support/fleet.js'
import { type S3Fault, type S3Request, S3Service, s3Missing } from '../support/s3-service.js'
import { mountable, smallDisk } from '../support/small-disk.js'

const MIB = 1024 * 1024
const LIMIT = 100 * MIB
/** One object, and one that is written in parts. */
const SIZES = [1000, 10 * MIB + 1]
const PREFIX = 'faults'
const HOUR_MS = 3_600_000

describe('a content store in a bucket', { ...s3Missing }, () => {
  let service: S3Service
  let store: BucketStore
  /** Where the store keeps its blobs. */
  let bucket: S3Bucket
  const damages: BlobDamage[] = []
  /** What nodes have. */
  const elsewhere = new Map<string, Uint8Array>()

  before(async () => {
    service = await S3Service.start()
    store = await bucketStore(service.url(PREFIX), {
      repair: async ({ digest }, _, start, end) => elsewhere.get(digest)?.subarray(start, end),
      onDamage: (damage) => damages.push(damage),
    })
    bucket = await S3Bucket.open({ location: bucketLocation(service.url(PREFIX)), guard: guard(['127.0.0.1']) })
  })
  after(async () => {
    bucket.close()
    await store.close()
    await service.close()
  })
  beforeEach(() => {
    service.fault = () => undefined
    damages.length = 0
  })

  const write = async (size: number): Promise<{ bytes: Buffer; stored: StoredBlob }> => {
    const bytes = randomBytes(size)
    return { bytes, stored: await store.blobs.write(chunked(bytes, MIB), { limit: LIMIT }) }
  }
  const read = async (stored: StoredBlob) => readAll(await store.blobs.open(stored, 'any'))
  /** Keys of the objects that hold the bytes of a blob. */
  const objects = async ({ digest }: StoredBlob): Promise<string[]> => {
    const placed = await new BlobTable(store.database.pool, `s3://cairn/${PREFIX}`).find(digest)
    assert.ok(placed)
    return partsOf(placed).map(({ key }) => key)
  }
  /** Each request suffers once, when it is tried for the first time. */
  const once = (fault: S3Fault, suffers: (request: S3Request) => boolean) => {
    const known = new Set<string>()
    service.fault = (request) => {
      const name = `${request.method} ${request.path}`
      if (!suffers(request) || known.has(name)) return undefined
      known.add(name)
      return fault
    }
    return known
  }

  it('lets the beginning of a large blob be read while its rest is arriving, and has all of it in the bucket', async () => {
    const bytes = randomBytes(10 * MIB)
    const beginning = Buffer.alloc(MIB)
    const readers: ReadWritten[] = []
    async function* arriving(): AsyncIterable<Uint8Array> {
      yield* chunked(bytes.subarray(0, 9 * MIB), MIB)
      await readers[0]?.(beginning, 0)
      yield bytes.subarray(9 * MIB)
    }
    const onWriting = (reader: ReadWritten) => void readers.push(reader)
    const stored = await store.blobs.write(arriving(), { limit: LIMIT, size: bytes.length, onWriting })
    assertSame(beginning, bytes.subarray(0, MIB))
    await store.restart(true)
    assertSame(await read(stored), bytes)
  })

  for (const fault of ['slow-down', 'skewed', 'reset-request', 'unanswered'] as const)
    it(`stores and reads a blob although the first attempt of each request meets "${fault}"`, async () => {
      const suffered = once(fault, () => true)
      for (const size of SIZES) {
        const { bytes, stored } = await write(size)
        await store.restart(true)
        assertSame(await read(stored), bytes)
      }
      assert.ok(suffered.size > 5)
    })

  it('reads a blob although each answer is cut in the middle once', async () => {
    for (const size of SIZES) {
      const { bytes, stored } = await write(size)
      await store.restart(true)
      const suffered = once('reset-answer', ({ method }) => method === 'GET')
      assertSame(await read(stored), bytes)
      assertSame(await collect(store.blobs.check(stored, 'any')), bytes)
      assert.ok(suffered.size > 0)
    }
  })

  it('stores a large blob although the service announces success and then fails to put its parts together', async () => {
    const suffered = once('late-error', ({ method, path }) => method === 'POST' && path.includes('uploadId='))
    const { bytes, stored } = await write(Math.max(...SIZES))
    await store.restart(true)
    assertSame(await read(stored), bytes)
    assert.ok(suffered.size > 0)
  })

  it('stores blobs in a service that refuses checksums, and sends none after the first refusal', async () => {
    await store.restart()
    service.fault = ({ hasChecksum }) => (hasChecksum ? 'unsupported' : undefined)
    const before = service.requests.length
    for (const size of SIZES) {
      const { bytes, stored } = await write(size)
      assertSame(await read(stored), bytes)
    }
    assert.equal(service.requests.slice(before).filter(({ hasChecksum }) => hasChecksum).length, 1)
    service.fault = () => undefined
    await store.restart()
  })

  it('continues a blob in further objects when one has all the parts that S3 allows', async () => {
    const small = await bucketStore(service.url('small'), { mostParts: 3 })
    try {
      const bytes = randomBytes(30 * MIB)
      const stored = await small.blobs.write(chunked(bytes, MIB), { limit: LIMIT })
      const upload = await small.blobs.begin()
      const other = randomBytes(30 * MIB)
      await upload.append(chunked(other, MIB), { limit: LIMIT })
      const uploaded = await upload.commit({})
      await small.restart(true)
      assertSame(await readAll(await small.blobs.open(stored, 'any')), bytes)
      assertSame(await readAll(await small.blobs.open(uploaded, 'any')), other)
      const placed = await new BlobTable(small.database.pool, 's3://cairn/small').find(uploaded.digest)
      assert.deepEqual(placed?.parts, [9 * MIB, 9 * MIB, 9 * MIB, 3 * MIB])
    } finally {
      await small.close()
    }
  })

  it('readers that pause leave their connections to others, and still get every byte', async (t) => {
    const location = bucketLocation(service.url('paused'))
    const bucket = await S3Bucket.open({ location, guard: guard(['127.0.0.1']), heldMs: 500, pauseMs: 1 })
    t.after(() => bucket.close())
    const bytes = randomBytes(MIB)
    await bucket.put('object', bytes)
    const readers = Array.from({ length: 70 }, () => bucket.stream('object', 0, MIB)[Symbol.asyncIterator]())
    const firsts: Uint8Array[] = []
    for (const reader of readers) firsts.push((await reader.next()).value)
    for (const [at, reader] of readers.entries()) {
      const rest = await collect({ [Symbol.asyncIterator]: () => reader })
      assert.ok(Buffer.concat([firsts[at] ?? assert.fail(), rest]).equals(bytes))
    }
  })

  it('opens no socket to an address that is not allowed', async () => {
    const before = service.requests.length
    for (const host of ['127.0.0.1', 'localhost']) {
      const location = bucketLocation(service.url('x').replace('127.0.0.1', host))
      const opening = S3Bucket.open({ location, guard: guard([]), pauseMs: 1 }).then((bucket) => bucket.text('x'))
      await assert.rejects(opening, { code: 'bucket_forbidden', message: /CAIRN_STORAGE_ALLOW/ })
    }
    assert.equal(service.requests.length, before)
  })

  it('says what is wrong with a bucket or its credentials, without trying again', async () => {
    const probe = async (url: string) => {
      const bucket = await S3Bucket.open({ location: bucketLocation(url), guard: guard(['127.0.0.1']) })
      await assert.rejects(bucket.text('x'), {
        code: 'bucket_refused',
        message: /NoSuchBucket|SignatureDoesNotMatch/,
      })
      bucket.close()
    }
    await probe(service.url('x').replace('//cairn/', '//another/'))
    const { AWS_SECRET_ACCESS_KEY: secret } = process.env
    process.env.AWS_SECRET_ACCESS_KEY = 'wrong'
    await probe(service.url('x')).finally(() => {
      process.env.AWS_SECRET_ACCESS_KEY = secret
    })
  })

  it('acknowledges nothing while the bucket refuses writes, and says why', async () => {
    service.fault = ({ method }) => (method === 'PUT' || method === 'POST' ? 'slow-down' : undefined)
    for (const size of SIZES) {
      const bytes = randomBytes(size)
      const writing = store.blobs.write(chunked(bytes, MIB), { limit: LIMIT })
      await assert.rejects(writing, { kind: 'unavailable', message: /SlowDown/ })
      assert.equal(await store.blobs.has(sha256(bytes)), false)
    }
  })

  for (const [name, harm] of Object.entries({
    missing: (key: string) => bucket.delete(key),
    damaged: async (key: string) => bucket.put(key, randomBytes((await bucket.size(key)) ?? 0)),
    'cut off': (key: string) => bucket.put(key, randomBytes(500)),
  }))
    it(`fetches bytes that are ${name} in the bucket from nodes, and a check puts them back`, async () => {
      for (const size of SIZES) {
        const { bytes, stored } = await write(size)
        for (const key of await objects(stored)) await harm(key)
        await store.restart(true)
        await assert.rejects(read(stored), { kind: 'corrupt' })
        elsewhere.set(stored.digest, bytes)
        assertSame(await collect(store.blobs.check(stored, 'any')), bytes)
        elsewhere.clear()
        assert.ok(damages.some(({ healed }) => healed))
        await store.restart(true)
        assertSame(await read(stored), bytes)
      }
    })

  it('a blob that is written again replaces one that is missing in the bucket', async () => {
    for (const size of SIZES) {
      const { bytes, stored } = await write(size)
      for (const key of await objects(stored)) await bucket.delete(key)
      await store.restart(true)
      await store.blobs.write(chunked(bytes, MIB), { limit: LIMIT })
      await store.restart(true)
      assertSame(await read(stored), bytes)
    }
  })

  it('a blob that is written again replaces a damaged one, although nobody has noticed the damage', async () => {
    for (const size of SIZES) {
      const { bytes, stored } = await write(size)
      const damaged = await objects(stored)
      for (const key of damaged) await bucket.put(key, randomBytes((await bucket.size(key)) ?? 0))
      await store.blobs.write(chunked(bytes, MIB), { limit: LIMIT })
      await store.restart(true)
      assertSame(await read(stored), bytes)
      for (const key of damaged) assert.equal(await bucket.size(key), undefined)
    }
  })

  it('a check calls a blob missing if its objects were deleted, and damaged if they have other bytes', async () => {
    for (const size of SIZES) {
      const { stored } = await write(size)
      const keys = await objects(stored)
      for (const key of keys) await bucket.put(key, randomBytes((await bucket.size(key)) ?? 0))
      await assert.rejects(collect(store.blobs.check(stored, 'any')), { kind: 'corrupt' })
      for (const key of keys) await bucket.delete(key)
      await assert.rejects(collect(store.blobs.check(stored, 'any')), { code: 'blob_missing' })
    }
  })

  it('finds blobs that the database has lost', async () => {
    const written = [await write(1000), await write(20 * MIB)]
    await store.database.pool.query('delete from bucket_blob')
    await store.restart(true)
    for (const { bytes, stored } of written) assertSame(await read(stored), bytes)
  })

  it('continues an upload of a killed process with the parts that the bucket has', async () => {
    const bytes = randomBytes(30 * MIB)
    const upload = await store.blobs.begin()
    await upload.append(chunked(bytes.subarray(0, 100)), { limit: LIMIT })
    const stop = new AbortController()
    const hanging = async function* () {
      yield* chunked(bytes.subarray(100, 20 * MIB), MIB)
      await new Promise(() => undefined)
    }
    const killed = upload.append(hanging(), { limit: LIMIT, signal: stop.signal })
    const parts = () => service.requests.filter(({ path, status }) => /partNumber=[12]&/.test(path) && status === 200)
    const before = parts().length
    await until(async () => parts().length === before + 2)
    const other = await store.another()
    try {
      const later = await other.blobs.resume(upload.id)
      assert.equal(later?.offset, 16 * MIB + 100)
      await later.append(chunked(bytes.subarray(later.offset), MIB), { limit: LIMIT })
      const stored = await later.commit({ hashes: ['sha1'] })
      assert.equal(stored.digest, sha256(bytes))
      assertSame(await readAll(await other.blobs.open(stored, 'any')), bytes)
    } finally {
      stop.abort()
      await assert.rejects(killed)
      await other.close()
    }
  })

  it('names the bucket in the path or in the host, as its URL says', async () => {
    const link = async (options: string) => {
      const location = bucketLocation(`s3://my-bucket/a?region=eu-1&${options}`)
      const bucket = await S3Bucket.open({ location, guard: guard([]) })
      const { origin, pathname } = new URL(await bucket.link('key', {}))
      bucket.close()
      return origin + pathname
    }
    assert.equal(await link('endpoint=https://s3.example:9000'), 'https://s3.example:9000/my-bucket/a/key')
    assert.equal(await link('endpoint=https://s3.example&style=host'), 'https://my-bucket.s3.example/a/key')
  })

  it('asks the service to encrypt what it stores, if the URL says so', async () => {
    const location = bucketLocation(`${service.url('sealed')}&encryption=AES256`)
    const bucket = await S3Bucket.open({ location, guard: guard(['127.0.0.1']), pauseMs: 1 })
    const before = service.requests.length
    await bucket.put('small', randomBytes(10))
    await bucket.dropParts(await bucket.beginParts('large'))
    bucket.close()
    const asked = service.requests.slice(before).filter(({ method }) => method !== 'DELETE')
    assert.deepEqual(
      asked.map(({ encryption }) => encryption),
      ['AES256', 'AES256'],
    )
  })

  it('refuses a bucket that belongs to another registry', async () => {
    await store.blobs.claim('one')
    await store.blobs.claim('one')
    await assert.rejects(store.blobs.claim('two'), { kind: 'conflict', message: /belongs to another registry/ })
  })

  it('goes on reading when the disk of the cache is full', { skip: !mountable() }, async () => {
    const folder = await mkdtemp(join(tmpdir(), 'cairn-small-'))
    const cacheFolder = await smallDisk(join(folder, 'small'), 10 * MIB)
    const full = await bucketStore(service.url('full'), { cacheFolder })
    try {
      for (const size of [...SIZES, 5 * MIB, 5 * MIB]) {
        const bytes = randomBytes(size)
        const stored = await full.blobs.write(chunked(bytes, MIB), { limit: LIMIT })
        assertSame(await readAll(await full.blobs.open(stored, 'any')), bytes)
      }
    } finally {
      await full.close()
      execFileSync('umount', [cacheFolder])
      await rm(folder, { recursive: true })
    }
  })

  it('removes what crashes left in the bucket, and nothing else', async () => {
    const { stored, bytes } = await write(20 * MIB)
    const upload = await store.blobs.begin()
    await upload.append(chunked(randomBytes(1000)), { limit: LIMIT })
    const object = 'ab'.padEnd(32, '0')
    const left = `parts/ab/${object}.0`
    await bucket.put(left, Buffer.from('bytes without a name'))
    const open = await bucket.beginParts(`parts/cd/${'cd'.padEnd(32, '0')}.0`)
    await bucket.putPart(open, 1, randomBytes(5 * MIB))
    await store.restart(true)
    assert.equal(await store.blobs.expireUploads(Date.now() - HOUR_MS), 0)
    assert.equal((await bucket.parts(open))?.size, 5 * MIB)
    assert.ok(await bucket.size(left))
    await store.restart(true)
    assert.equal(await store.blobs.expireUploads(Date.now() + HOUR_MS), 1)
    assert.equal(await bucket.size(left), undefined)
    assert.equal(await bucket.parts(open), undefined)
    assertSame(await read(stored), bytes)
  })
})
