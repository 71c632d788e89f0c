/** A node has the record of an upstream's file while the bytes are still on their way. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { test } from 'node:test'
import { isNearlyHere, UpstreamArrivals } from '../../node/cache/upstream-arrivals.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { Arrival } from '../../protocol/stores/arrival.js'
import { hashBody } from '../../protocol/stores/blobs/hashing.js'
import { BufferedBytes } from '../../protocol/stores/disk/disk-bytes.js'

const BYTES = randomBytes(300_000)
const unwanted = () => assert.fail('The file was fetched again')

async function recordOf(body: AsyncIterable<Uint8Array>): Promise<FileRecord> {
  const { stored } = await hashBody(body, { limit: BYTES.length })
  return { ...stored, path: 'f', package: 'f', version: '', publishedAt: '' }
}

function arriving(): UpstreamArrivals {
  const arrivals = new UpstreamArrivals()
  arrivals.add('s', 'f', new Arrival({ size: BYTES.length, body: singleChunk(BYTES), take: recordOf, open: unwanted }))
  return arrivals
}

test('a reader of a whole file shares its arrival, which is forgotten at its end', async () => {
  const file = await recordOf(singleChunk(BYTES))
  const arrivals = arriving()
  assert.equal(arrivals.open(file, 'other scope', unwanted), undefined)
  assert.ok(BYTES.equals(await collect(arrivals.open(file, 's', unwanted)?.read() ?? assert.fail())))
  assert.equal(arrivals.open(file, 's', unwanted), undefined)
})

test('a reader of other bytes at the same path gets neither the whole arrival nor a range of it', async () => {
  const other = randomBytes(BYTES.length)
  const file = await recordOf(singleChunk(other))
  const bytes = arriving().open(file, 's', async () => new BufferedBytes(other, 'peer')) ?? assert.fail()
  assert.deepEqual(await collect(bytes.read({ start: 5, end: 50 })), other.subarray(5, 50))
  let received = 0
  await assert.rejects(async () => {
    for await (const chunk of bytes.read()) received += chunk.length
  }, /has changed/)
  assert.ok(received < file.size)
})

test('a range of a file that has nearly arrived is read only afterwards, so it crosses the line once', async () => {
  const file = await recordOf(singleChunk(BYTES))
  const arrivals = arriving()
  const fromCache = async () => {
    assert.equal(arrivals.open(file, 's', unwanted), undefined)
    return new BufferedBytes(BYTES, 'cache')
  }
  const bytes = arrivals.open(file, 's', fromCache) ?? assert.fail()
  assert.deepEqual(await collect(bytes.read({ start: 5, end: 50 })), BYTES.subarray(5, 50))
})

test('a range waits for a small rest of a file only if the line will bring that soon', () => {
  const size = 4_000_000
  assert.equal(isNearlyHere(size, { bytes: 500_000, ms: 1000 }), true)
  assert.equal(isNearlyHere(size, { bytes: 64_000, ms: 1000 }), false)
  assert.equal(isNearlyHere(10 * size, { bytes: size, ms: 100 }), false)
})
