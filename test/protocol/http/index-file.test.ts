import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { IndexCache } from '../../../protocol/http/index-cache.js'
import { IndexFile } from '../../../protocol/http/index-file.js'
import { type PreparedReply, preparedOf } from '../../../protocol/http/prepared.js'

async function opened(t: TestContext, maxBytes: number): Promise<{ file: IndexFile; path: string }> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-indexes-'))
  const path = join(folder, 'indexes')
  const file = await IndexFile.open(path, maxBytes)
  assert.ok(file)
  t.after(() => file.close().finally(() => rm(folder, { recursive: true })))
  return { file, path }
}

function indexOf(name: string, bytes = 1000): PreparedReply {
  return preparedOf({ etag: `"${name}"` }, Buffer.alloc(bytes, name), `${name}.json`)
}

test('the file of indexes stays within its limit, keeps the newest ones, and never returns one for another key', async (t) => {
  const { file, path } = await opened(t, 20_000)
  const names = Array.from({ length: 200 }, (_, i) => `stone-${i}`)
  const bytesOf = (name: string) => 500 + ((Number(name.slice(6)) * 37) % 1000)
  for (const name of names) await file.write(name, indexOf(name, bytesOf(name)))
  assert.ok((await stat(path)).size <= 20_000)
  for (const [place, name] of names.entries()) {
    const read = await file.read(name)
    if (read || place >= 195) assert.deepEqual(read, indexOf(name, bytesOf(name)))
  }
  assert.equal(await file.read('stone-0'), undefined)
})

test('the file of indexes loses none of them when a busy process renders many in each turn of its event loop', async (t) => {
  const { file } = await opened(t, 100_000_000)
  const names = Array.from({ length: 3000 }, (_, i) => `stone-${i}`)
  for (let at = 0; at < names.length; at += 100) {
    const writes = names.slice(at, at + 100).map((name) => file.write(name, indexOf(name, 18_000)))
    await writes[0]
  }
  for (const name of names) assert.deepEqual(await file.read(name), indexOf(name, 18_000))
})

test('indexes that are written together go on at the beginning when they reach the end of the file', async (t) => {
  const { file, path } = await opened(t, 20_000)
  const names = Array.from({ length: 30 }, (_, i) => `stone-${i}`)
  await Promise.all(names.map((name) => file.write(name, indexOf(name))))
  assert.ok((await stat(path)).size <= 20_000)
  for (const name of names.slice(-15)) assert.deepEqual(await file.read(name), indexOf(name))
})

test('an index with a flipped bit on disk counts as absent, wherever the bit is', async (t) => {
  const { file, path } = await opened(t, 20_000)
  await file.write('stone', indexOf('stone', 20))
  const sound = await readFile(path)
  for (let at = 0; at <= sound.findLastIndex((byte) => byte !== 0); at++) {
    await writeFile(path, Buffer.from(sound).fill((sound[at] ?? 0) ^ 4, at, at + 1))
    assert.deepEqual([file.readNow('stone'), await file.read('stone')], [undefined, undefined], `byte ${at}`)
  }
  await writeFile(path, sound)
  assert.deepEqual(await file.read('stone'), indexOf('stone', 20))
})

test('an index that has left the memory is read from the file, and not rendered again', async (t) => {
  const { file } = await opened(t, 1_000_000)
  const cache = new IndexCache(10_000, file)
  const names = Array.from({ length: 50 }, (_, i) => `stone-${i}`)
  for (const name of names) await cache.once(name, async () => indexOf(name))
  await file.write('last', indexOf('last'))
  for (const name of names) {
    const { reply } = (await cache.once(name, () => assert.fail('rendered'))) ?? assert.fail(name)
    assert.deepEqual({ ...reply, body: Buffer.from(reply.body) }, indexOf(name).reply)
  }
})

test('an index that was read into borrowed memory stays right in the cache when that memory is used again', async (t) => {
  const { file } = await opened(t, 1_000_000)
  await file.write('stone', indexOf('stone'))
  const [cache, scratch] = [new IndexCache(100_000, file), Buffer.alloc(4096)]
  cache.get('stone', scratch)
  scratch.fill(0)
  const { reply } = (await cache.once('stone', () => assert.fail('rendered'))) ?? assert.fail('absent')
  assert.deepEqual(Buffer.from(reply.body), indexOf('stone').reply.body)
})

test('a place that takes no file leaves the cache of indexes in memory', async (t) => {
  const { path } = await opened(t, 20_000)
  assert.equal(await IndexFile.open(join(path, 'nowhere'), 20_000), undefined)
})

test('the cache of indexes borrows unused memory, and gives it back although nobody asks for an index', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let spareBytes = 100_000
  const cache = new IndexCache(10_000, undefined, () => spareBytes)
  const names = Array.from({ length: 20 }, (_, i) => `stone-${i}`)
  for (const name of names) cache.set(name, indexOf(name, 2000))
  const kept = () => names.filter((name) => cache.get(name))
  assert.deepEqual(kept(), names)
  t.mock.timers.tick(1000)
  spareBytes = 0
  t.mock.timers.tick(1000)
  assert.deepEqual(kept(), names.slice(-3))
})

test('large bulk entries of the cache of indexes take memory only if the file has no room for them', async (t) => {
  for (const hasRoom of [true, false]) {
    const { file } = await opened(t, hasRoom ? 1_000_000 : 1000)
    const cache = new IndexCache(1_000_000, file)
    await cache.once('stone', async () => indexOf('stone', 50_000), true)
    assert.deepEqual(await cache.once('stone', () => assert.fail('rendered'), true), indexOf('stone', 50_000))
    await file.close()
    assert.equal(cache.get('stone') === undefined, hasRoom)
  }
})

test('two caches over one file agree on the era of lasting entries, and on no other', async (t) => {
  const { file } = await opened(t, 20_000)
  const [one, other] = [new IndexCache(10_000, file), new IndexCache(10_000, file)]
  assert.equal(one.era(true), other.era(true))
  assert.notEqual(one.era(false), other.era(false))
})

test('an index leaves the memory when it is rendered for newer data, and can still be read from the file', async (t) => {
  const { file } = await opened(t, 1_000_000)
  const cache = new IndexCache(1_000_000, file)
  const renderings = { 'stone 1': 'stone', 'pebble 1': 'pebble', 'stone 2': 'stone' }
  for (const [key, name] of Object.entries(renderings)) {
    cache.supersede(name, key)
    cache.set(key, indexOf(key))
    await file.write('last', indexOf('last'))
  }
  assert.deepEqual(await file.read('stone 1'), indexOf('stone 1'))
  await file.close()
  assert.deepEqual(
    Object.keys(renderings).filter((key) => cache.get(key)),
    ['pebble 1', 'stone 2'],
  )
})
