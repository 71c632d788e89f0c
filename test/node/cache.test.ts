import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { hashBody } from '../../protocol/stores/blobs/hashing.js'
import { Cache } from '../../protocol/stores/cache/cache.js'

const SIZE = 100_000
/** Two leaves, 32 bytes each. */
const TAKEN = SIZE + 64

async function withFolder(run: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-cache-'))
  try {
    await run(folder)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function blob(): Promise<{ bytes: Buffer; stored: StoredBlob }> {
  const bytes = randomBytes(SIZE)
  const body = async function* () {
    yield bytes
  }
  return { bytes, stored: (await hashBody(body(), { limit: SIZE })).stored }
}

async function filled(folder: string, room: number, count: number) {
  const disk = { spare: Number.POSITIVE_INFINITY }
  const cache = await Cache.open(folder, { limit: room * TAKEN, spare: () => disk.spare })
  const blobs = await Promise.all(Array.from({ length: count }, blob))
  for (const { stored, bytes } of blobs) await cache.keep(stored, bytes)
  return { cache, blobs: blobs.map(({ stored }) => stored), disk }
}

const held = (cache: Cache, blobs: StoredBlob[]) => blobs.map(({ digest }) => cache.has(digest))

test('the cache evicts the least recently used blob first', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 3, 3)
    const [first] = blobs
    assert.ok(first && (await cache.open(first, 's')))
    const next = await blob()
    await cache.keep(next.stored, next.bytes)
    assert.deepEqual(held(cache, [...blobs, next.stored]), [true, false, true, true])
    assert.deepEqual([cache.used, cache.evicted, cache.blobs], [3 * TAKEN, 1, 3])
    await cache.close()
  }))

test('the cache never evicts pinned or open blobs, and does not keep a blob without room', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 2, 2)
    const [pinned, read] = blobs
    assert.ok(pinned && read)
    cache.pin(pinned.digest)
    const reading = (await cache.open(read, 's'))?.read()[Symbol.asyncIterator]()
    await reading?.next()
    const next = await blob()
    assert.equal(cache.reserve(next.stored.size), undefined)
    await cache.keep(next.stored, next.bytes)
    assert.deepEqual(held(cache, [pinned, read, next.stored]), [true, true, false])
    await reading?.return?.()
    cache.unpin(pinned.digest)
    cache.pin(read.digest)
    await cache.keep(next.stored, next.bytes)
    assert.deepEqual(held(cache, [pinned, read, next.stored]), [false, true, true])
    await cache.close()
  }))

test('a pinned blob that an eviction has passed is not the first that the next one meets', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 3, 3)
    const { digest } = blobs[0] ?? assert.fail()
    const [first, second] = [await blob(), await blob()]
    cache.pin(digest)
    await cache.keep(first.stored, first.bytes)
    cache.unpin(digest)
    await cache.keep(second.stored, second.bytes)
    assert.deepEqual(held(cache, blobs), [true, false, false])
    await cache.close()
  }))

test('a cache that awaits its pins fills its free room, and evicts nothing', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 2, 1)
    const more = [await blob(), await blob()]
    cache.awaitsPins = true
    for (const { stored, bytes } of more) await cache.keep(stored, bytes)
    assert.deepEqual(held(cache, [...blobs, ...more.map(({ stored }) => stored)]), [true, true, false])
    await cache.close()
  }))

test('reserved room counts as used, and is released only once', () =>
  withFolder(async (folder) => {
    const { cache } = await filled(folder, 2, 0)
    const [a, b, c] = [await blob(), await blob(), await blob()]
    const [first, second] = [cache.reserve(a.stored.size), cache.reserve(b.stored.size)]
    assert.equal(cache.used, 2 * TAKEN)
    assert.equal(cache.reserve(c.stored.size), undefined)
    first?.release()
    first?.release()
    assert.equal(cache.used, TAKEN)
    second?.keep(b.stored)
    second?.release()
    assert.equal(cache.used, TAKEN)
    await cache.close()
  }))

test('a blob larger than the cache limit evicts nothing', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 2, 2)
    const [one] = blobs
    assert.ok(one)
    assert.equal(cache.reserve(3 * TAKEN), undefined)
    assert.deepEqual(held(cache, blobs), [true, true])
    await cache.close()
  }))

test('the order of use survives a restart, and a lowered limit is enforced', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 4, 4)
    const [first] = blobs
    assert.ok(first)
    await cache.open(first, 's')
    await cache.close()
    const again = await Cache.open(folder, { limit: 2 * TAKEN })
    assert.deepEqual(held(again, blobs), [true, false, false, true])
    assert.equal(again.used, 2 * TAKEN)
    assert.ok(await again.open(first, 's'))
    await again.close()
  }))

for (const pinned of [1, 3])
  test(`a limit that was lowered to two blobs is enforced when the pins are known, and spares ${pinned} pinned`, () =>
    withFolder(async (folder) => {
      const { cache, blobs } = await filled(folder, 4, 4)
      await cache.close()
      const beyond: number[] = []
      const onPinsBeyondLimit = (bytes: number) => void beyond.push(bytes)
      const again = await Cache.open(folder, { limit: 2 * TAKEN, awaitsPins: true, onPinsBeyondLimit })
      for (const { digest } of blobs.slice(0, pinned)) again.pin(digest)
      again.awaitsPins = false
      const expected = pinned === 1 ? [[true, false, false, true], []] : [[true, true, true, false], [3 * TAKEN]]
      assert.deepEqual([held(again, blobs), beyond], expected)
      await again.close()
    }))

test('without spare room on the disk, a new blob takes the place of old ones', () =>
  withFolder(async (folder) => {
    const { cache, blobs, disk } = await filled(folder, 100, 3)
    disk.spare = 0
    assert.equal(cache.reserve(4 * SIZE), undefined)
    assert.deepEqual(held(cache, blobs), [true, true, true])
    const next = await blob()
    await cache.keep(next.stored, next.bytes)
    assert.deepEqual(held(cache, [...blobs, next.stored]), [false, true, true, true])
    await cache.close()
  }))

test('when the disk runs full, the cache evicts everything that is not pinned', () =>
  withFolder(async (folder) => {
    const { cache, blobs, disk } = await filled(folder, 100, 4)
    const [pinned] = blobs
    assert.ok(pinned)
    cache.pin(pinned.digest)
    disk.spare = -1.5 * TAKEN
    cache.makeSpace()
    assert.deepEqual(held(cache, blobs), [true, false, false, true])
    disk.spare = -100 * TAKEN
    cache.makeSpace()
    assert.deepEqual(held(cache, blobs), [true, false, false, false])
    await cache.close()
  }))

test('a body of unknown size is kept up to a quarter of the cache, and a larger one is read to its end', () =>
  withFolder(async (folder) => {
    const { cache, blobs } = await filled(folder, 10, 10)
    let read = 0
    async function* unsized(chunks: number): AsyncGenerator<Uint8Array, void, undefined> {
      for (let at = 0; at < chunks; at++, read++) yield randomBytes(SIZE / 2)
    }
    await cache.take(unsized(2), { mayGrow: true })
    assert.deepEqual([cache.used, cache.blobs, held(cache, blobs).lastIndexOf(false)], [10 * TAKEN, 10, 0])
    await cache.take(unsized(40), { mayGrow: true })
    assert.deepEqual([read, cache.used, cache.blobs], [42, 7 * TAKEN, 7])
    await cache.close()
  }))

test('the cache does not take the failure of a body that writes to another disk for its end', () =>
  withFolder(async (folder) => {
    const { cache } = await filled(folder, 1, 0)
    async function* failing(): AsyncGenerator<Uint8Array, void, undefined> {
      yield randomBytes(SIZE - 1)
      throw new RegistryError('unavailable', 'The other disk is full', { code: 'disk_full' })
    }
    await assert.rejects(cache.take(failing(), { size: SIZE }), /other disk/)
    assert.deepEqual([cache.used, cache.blobs], [0, 0])
    await cache.close()
  }))
