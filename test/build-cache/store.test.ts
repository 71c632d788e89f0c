/** The store of build caches on a real disk: what it keeps, what it evicts, and what it makes of damaged files. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, it } from 'node:test'
import type { EntryHead } from '../../protocol/contract/wire/cache-entries.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { CacheStore } from '../../protocol/stores/build-cache/store.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { Random } from '../support/random.js'

const [KIB, MIB] = [1024, 1024 * 1024]
const WRITER = { account: 'ci', token: '', job: '', node: 'primary' }

describe('the store of build caches', () => {
  let folder: string
  let store: CacheStore
  const open = async (budget = 64 * MIB) => {
    await store?.shelves.close()
    store = new CacheStore(folder, budget)
    await store.shelves.load()
  }
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'cairn-build-cache-'))
    await open()
  })
  afterEach(async () => {
    await store.shelves.close()
    await rm(folder, { recursive: true, force: true })
  })

  const put = (
    name: string,
    body: Buffer | AsyncIterable<Uint8Array>,
    { space = 'protected', replaces = false } = {},
  ) =>
    store.put({
      cache: 'app',
      space,
      name,
      replaces,
      size: undefined,
      body: Buffer.isBuffer(body) ? singleChunk(body) : body,
      headOf: (size, digest) => {
        const head: EntryHead = {
          cache: 'app',
          space,
          name,
          size,
          digest,
          writer: WRITER,
          after: '',
          epoch: 1,
          headers: {},
        }
        return { text: JSON.stringify(head), signature: '' }
      },
    })
  const get = async (name: string, space = 'protected') => {
    const entry = await store.find('app', { space, name })
    const body = await entry?.open()
    entry?.touch()
    return body && (body instanceof Uint8Array ? Buffer.from(body) : collect(body))
  }
  const files = async () => {
    const all = await readdir(folder, { recursive: true, withFileTypes: true })
    return all.filter((one) => one.isFile()).map(({ parentPath, name }) => join(parentPath, name))
  }
  const bytesOnDisk = async () => {
    await open(Number.POSITIVE_INFINITY)
    const sizes = await Promise.all((await files()).map(async (path) => (await stat(path)).size))
    return sizes.reduce((sum, size) => sum + size, 0)
  }

  it('returns entries of every size, also after a restart', async () => {
    const sizes = [0, 1, 63 * KIB, 64 * KIB - 230, 64 * KIB, 512 * KIB - 100, 512 * KIB, 512 * KIB + 1, 3 * MIB]
    const bodies = sizes.map((size) => randomBytes(size))
    await Promise.all(bodies.map((body, at) => put(`entry ${at}`, body)))
    for (const _ of ['before', 'after']) {
      for (const [at, body] of bodies.entries()) assert.ok(body.equals((await get(`entry ${at}`)) ?? Buffer.of(0)))
      assert.equal(await get('entry 0', 'another space'), undefined)
      await open()
    }
  })

  it('keeps one whole entry of those that are written at once, and the last of those that replace each other', async () => {
    for (const size of [100, 200 * KIB]) {
      const bodies = Array.from({ length: 24 }, () => randomBytes(size))
      await Promise.all(bodies.map((body) => put(`same ${size}`, body)))
      const first = await get(`same ${size}`)
      assert.ok(bodies.some((body) => first?.equals(body)))
      await put(`same ${size}`, randomBytes(size))
      assert.deepEqual(await get(`same ${size}`), first)
      const last = randomBytes(size)
      await put(`same ${size}`, last, { replaces: true })
      await open()
      assert.deepEqual(await get(`same ${size}`), last)
    }
    assert.equal(store.shelves.of('app', true).entries, 2)
    assert.equal((await files()).filter((path) => path.endsWith('.large')).length, 1)
  })

  it('does not bring back a removed entry at a restart', async () => {
    await put('kept', randomBytes(10))
    await put('removed', randomBytes(10))
    await open()
    ;(await store.find('app', { space: 'protected', name: 'removed' }))?.remove()
    await open()
    assert.deepEqual([(await get('kept'))?.length, await get('removed')], [10, undefined])
  })

  it('leaves nothing of an upload that breaks off', async () => {
    async function* broken() {
      yield randomBytes(2 * MIB)
      throw new Error('The client went away')
    }
    await assert.rejects(put('broken', broken()), /went away/)
    assert.equal(store.shelves.bytes, 0)
    await store.shelves.close()
    assert.deepEqual(await files(), [])
  })

  it('stays within its budget, and evicts what is not read before what is', async () => {
    await open(8 * MIB)
    const used = [randomBytes(10 * KIB), randomBytes(100 * KIB)]
    for (const [at, body] of used.entries()) await put(`used ${at}`, body)
    await put('unused', randomBytes(10 * KIB))
    for (let at = 0; at < 600; at++) {
      await put(`filler ${at}`, randomBytes(at % 2 ? 10 * KIB : 100 * KIB))
      if (at % 10 === 0) assert.deepEqual([await get('used 0'), await get('used 1')], used)
    }
    assert.equal(await get('unused'), undefined)
    assert.ok(await get('filler 599'))
    const bytes = await bytesOnDisk()
    assert.ok(bytes > 7 * MIB && bytes <= 8 * MIB + 4 * KIB, `${bytes}`)
    assert.deepEqual([await get('used 0'), await get('used 1')], used)
  })

  it('does not let pull requests push out the protected space, even with uploads that are still arriving', async () => {
    await open(16 * MIB)
    for (let at = 0; at < 100; at++) await put(`main ${at}`, randomBytes(100 * KIB))
    for (let at = 0; at < 300; at++) await put(`flood ${at}`, randomBytes(100 * KIB), { space: 'pr' })
    const large = randomBytes(3 * MIB)
    const stored = await Promise.all(Array.from({ length: 20 }, (_, at) => put(`large ${at}`, large, { space: 'pr' })))
    assert.ok(stored.includes(false))
    for (let at = 0; at < 100; at++) assert.ok(await get(`main ${at}`), `main ${at}`)
  })

  it('bounds the number of tiny entries, which take more memory than disk', async () => {
    await open(64 * MIB)
    await put('main', Buffer.of(1))
    for (let at = 0; at < 20_000; at += 100)
      await Promise.all(Array.from({ length: 100 }, (_, more) => put(`${at + more}`, Buffer.of(), { space: 'pr' })))
    const { entries } = store.shelves.of('app', false)
    assert.ok(entries > 12_000 && entries < 19_000, `${entries}`)
    assert.ok(await get('main'))
  })

  it('reads an entry that is too large to its end, and evicts nothing for it', async () => {
    await open(4 * MIB)
    await put('small', randomBytes(KIB))
    let sent = 0
    async function* endless() {
      for (; sent < 100; sent++) yield Buffer.alloc(100 * KIB)
    }
    assert.equal(await put('huge', endless()), false)
    assert.deepEqual([sent, await get('huge'), (await get('small'))?.length], [100, undefined, KIB])
  })

  it('gives the right bytes or none, however its files are damaged, and takes the entry again', async () => {
    const random = new Random(81)
    const bodies = Array.from({ length: 12 }, (_, at) => randomBytes(at % 3 ? 300 : 70 * KIB * (at + 1)))
    let misses = 0
    for (let round = 0; round < 150; round++) {
      for (const [at, body] of bodies.entries()) await put(`entry ${at}`, body)
      const all = await files()
      const path = random.pick(all)
      // The file may be one that is being removed.
      const bytes = await readFile(path).catch(() => Buffer.of())
      const at = Math.floor((round % 2 ? random.next() : 1 - random.next() ** 8) * (bytes.length - 1))
      bytes[at] = (bytes[at] ?? 0) ^ (1 << (round % 8))
      if (round % 5 === 0) await truncate(path, Math.max(0, at)).catch(() => undefined)
      else if (round % 7 === 0) await rm(path, { force: true })
      else await writeFile(path, bytes)
      if (round % 3 === 0) await open()
      for (const [at, body] of bodies.entries()) {
        const read = await get(`entry ${at}`)?.catch(() => undefined)
        if (read) assert.ok(read.equals(body), `round ${round}`)
        else misses++
      }
    }
    assert.ok(misses > 50, `${misses}`)
    await open()
    for (const [at, body] of bodies.entries()) {
      await get(`entry ${at}`)
      await put(`entry ${at}`, body)
      assert.deepEqual(await get(`entry ${at}`), body)
    }
  })

  it('withholds the end of a large entry that is damaged while it is being sent', async () => {
    await put('large', randomBytes(2 * MIB))
    const body = await (await store.find('app', { space: 'protected', name: 'large' }))?.open()
    const path = (await files()).find((one) => one.endsWith('.large')) ?? ''
    await writeFile(path, (await readFile(path)).fill(0, MIB, MIB + 8))
    let received = 0
    await assert.rejects(async () => {
      for await (const chunk of body as AsyncIterable<Uint8Array>) received += chunk.length
    }, /damaged/)
    assert.ok(received < 2 * MIB)
    assert.equal(await get('large'), undefined)
  })

  it('gives up its room on a short disk before the cache of packages evicts anything', async () => {
    for (let at = 0; at < 40; at++) await put(`entry ${at}`, randomBytes(100 * KIB))
    const packages = await Cache.open(join(folder, '.packages'), {
      limit: 100 * MIB,
      spare: () => 5 * MIB - store.shelves.bytes,
    })
    packages.yielding = store.shelves.yielding
    const blob = await packages.disk.write(singleChunk(randomBytes(100 * KIB)), { limit: MIB })
    packages.reserve(blob.size)?.keep(blob)
    const used = packages.used
    assert.ok(used > 0)
    packages.reserve(3 * MIB)?.release()
    assert.equal(packages.used, used)
    assert.ok(store.shelves.bytes > MIB && store.shelves.bytes <= 2 * MIB, `${store.shelves.bytes}`)
    await packages.close()
  })
})
