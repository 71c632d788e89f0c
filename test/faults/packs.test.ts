/** Small blobs in packs: no crash, damaged byte, full disk or compaction costs an acknowledged blob more than its own record. */
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { cp, mkdir, mkdtemp, readdir, readFile, rm, stat, truncate, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { fileURLToPath } from 'node:url'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { type Failpoint, PACK_UPKEEP_STEPS } from '../../protocol/runtime/failpoint.js'
import { syncToDisk } from '../../protocol/stores/blobs/descriptor.js'
import type { ListedBlob } from '../../protocol/stores/blobs/store.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { DiskBlobs, type DiskBlobsOptions } from '../../protocol/stores/disk/disk.js'
import { HEADER_BYTES } from '../../protocol/stores/packs/format.js'
import { readAll, sha256, treeRoot } from '../contracts/blobs.js'
import { mountable, smallDisk } from '../support/small-disk.js'
import { damageBlob, flipBit, numberedBlob, placeOfBlob, storedBytes } from '../support/stored-blobs.js'

const MIB = 1024 * 1024
const WORKER = fileURLToPath(new URL('./pack-worker.js', import.meta.url))
const STEPS: Failpoint[] = ['pack-created', 'pack-written', 'pack-synced', ...PACK_UPKEEP_STEPS]

describe('packs after a crash', () => {
  for (const step of STEPS)
    it(`a process that is killed twice at the step "${step}" loses no acknowledged blob`, async (t) => {
      const folder = await newFolder(t)
      const earlier = await opened(t, folder)
      const kept = [numberedBlob(1000)]
      await writeAll(earlier, kept)
      await earlier.close()
      for (const _ of [1, 2]) {
        const env = { ...process.env, CAIRN_FAILPOINT: `${step}:crash` }
        const child = spawnSync(process.execPath, [WORKER, folder], { encoding: 'utf8', env })
        // Blobs that were unpacked keep their files, so the second process may not reach the step.
        if (kept.length === 1) assert.equal(child.signal, 'SIGKILL', child.stderr)
        kept.push(...[...child.stdout.matchAll(/\d+/g)].map(([number]) => numberedBlob(Number(number))))
      }
      const blobs = await opened(t, folder)
      await blobs.compact()
      await assertHolds(blobs, kept)
      for (const { digest } of await listed(blobs)) await blobs.delete(digest)
      await blobs.compact()
      assert.deepEqual([await listed(blobs), await packsIn(folder)], [[], []])
    })

  it('a pack that ends at any byte keeps the records before, and later blobs are not harmed', async (t) => {
    const bodies = ['first', '', 'third blob'].map((text) => Buffer.from(text))
    const { folder, pack, whole } = await closedPack(t, bodies)
    for (let length = 0; length < whole.length; length += 7) {
      await rm(dirname(pack), { recursive: true })
      await mkdir(dirname(pack))
      await writeFile(pack, whole.subarray(0, length))
      let end = 0
      const before = bodies.filter((body) => {
        end += HEADER_BYTES + body.length
        return end <= length
      })
      const torn = await opened(t, folder, { sync: async () => undefined })
      assert.equal((await listed(torn)).length, before.length)
      await writeAll(torn, [numberedBlob(1)])
      await torn.close()
      const again = await opened(t, folder, { sync: async () => undefined })
      await assertHolds(again, [...before, numberedBlob(1)])
      await again.close()
    }
  })

  it('deleting and renewing hold after a crash, although the table does not show them yet', async (t) => {
    const [deleted, renewed] = [numberedBlob(1), numberedBlob(2)]
    const { folder } = await closedPack(t, [deleted, renewed, numberedBlob(3)])
    const blobs = await opened(t, folder)
    const firstMs = (await listed(blobs))[0]?.writtenAtMs ?? assert.fail()
    await blobs.delete(sha256(deleted))
    while (((await listed(blobs)).at(-1)?.writtenAtMs ?? 0) <= firstMs) await writeAll(blobs, [renewed])
    const crashed = await newFolder(t)
    await cp(folder, crashed, { recursive: true })
    const after = await opened(t, crashed)
    assert.equal(await after.has(sha256(deleted)), false)
    await after.delete(sha256(renewed), firstMs + 0.5)
    await assertHolds(after, [renewed])
  })

  it('a record inside the bytes of a blob is not taken for a blob', async (t) => {
    const inner = await closedPack(t, [numberedBlob(1)])
    const { folder, pack } = await closedPack(t, [inner.whole, numberedBlob(2)])
    await flipBit(pack, 10)
    await truncate(pack, (await stat(pack)).size - 1)
    assert.deepEqual(digestsOf(await listed(await opened(t, folder))), [sha256(numberedBlob(2))])
  })
})

describe('damaged packs', () => {
  it('a lost pack can be put back although a newer one has its number', async (t) => {
    const bodies = numbered(4)
    const { folder, pack, whole } = await closedPack(t, bodies.slice(0, 2))
    await rm(pack)
    const meanwhile = await opened(t, folder)
    await writeAll(meanwhile, bodies.slice(2))
    await meanwhile.close()
    await writeFile(pack, whole)
    await assertHolds(await opened(t, folder), bodies)
  })

  for (const hasTable of [true, false])
    it(`a flipped bit anywhere in a pack ${hasTable ? 'with' : 'without'} its table costs at most the blob that it hits`, async (t) => {
      const bodies = ['first', 'second', 'third'].map((text) => Buffer.from(text))
      const { folder, pack, whole } = await closedPack(t, bodies)
      for (let at = 0; at < whole.length - 1; at += 3) {
        await writeFile(pack, hasTable ? whole : whole.subarray(0, -1))
        await flipBit(pack, at)
        const blobs = await opened(t, folder, { sync: async () => undefined })
        let start = 0
        for (const body of bodies) {
          const end = start + HEADER_BYTES + body.length
          const isHit = at >= (hasTable ? start + HEADER_BYTES : start) && at < end
          const read = await blobs.open(recordOf(body), 's').then(readAll, () => undefined)
          if (read || !isHit) assert.ok(read && body.equals(read), `byte ${at} has cost "${body}"`)
          start = end
        }
        await blobs.close()
      }
    })

  it('a blob that is damaged after it was verified is not returned, and is healed', async (t) => {
    const [folder, body] = [await newFolder(t), numberedBlob(1)]
    let helps = false
    const repair = async () => (helps ? body : undefined)
    const blobs = await opened(t, folder, { repair, recentBytes: 0 })
    const [stored = assert.fail()] = await writeAll(blobs, [body, numberedBlob(2)])
    await blobs.open(stored, 's')
    await damageBlob(folder, stored.digest, 77)
    assert.equal(blobs.ready(stored, 's'), undefined)
    await assert.rejects(blobs.open(stored, 's'), { kind: 'corrupt' })
    helps = true
    await assertHolds(blobs, [body])
    assert.deepEqual([await storedBytes(folder, stored.digest), (await listed(blobs)).length], [body, 2])
  })

  it('compaction keeps a blob whose header or table is damaged, and a damaged blob stays known', async (t) => {
    const bodies = numbered(100)
    const { folder, pack, whole } = await closedPack(t, bodies)
    const blobs = await opened(t, folder)
    const [first = assert.fail(), second = assert.fail()] = bodies
    await damageBlob(folder, sha256(second))
    await Promise.all(bodies.slice(3).map((body) => blobs.delete(sha256(body))))
    await flipBit(pack, 10)
    await flipBit(pack, whole.length - 200)
    await blobs.compact()
    assert.ok(!(await packsIn(folder)).includes(pack))
    await assertHolds(blobs, [first, numberedBlob(2)])
    await assert.rejects(blobs.open(recordOf(second), 's'), { kind: 'corrupt' })
  })
})

describe('writing to packs', () => {
  it('writers who wait share a sync, and none is acknowledged before its record is synced', async (t) => {
    const folder = await newFolder(t)
    let [syncs, synced] = [0, Buffer.alloc(0)]
    const sync: DiskBlobsOptions['sync'] = async (descriptor, what) => {
      if (what === 'bytes') {
        syncs++
        synced = Buffer.concat(await Promise.all((await packsIn(folder)).map((pack) => readFile(pack))))
      }
      await syncToDisk(descriptor, what)
    }
    const blobs = await opened(t, folder, { sync })
    await Promise.all(numbered(100).map((body) => writeAll(blobs, [body]).then(() => assert.ok(synced.includes(body)))))
    assert.ok(syncs <= 2, `${syncs} syncs`)
  })

  it('blobs of 1 kB take little more disk than their bytes, in several packs that open again', async (t) => {
    const folder = await newFolder(t)
    const blobs = await opened(t, folder)
    const bodies = Array.from({ length: 36_000 }, (_, number) => Buffer.alloc(1000, `${number};`))
    const stored: StoredBlob[] = []
    for (let at = 0; at < bodies.length; at += 1000)
      stored.push(...(await writeAll(blobs, bodies.slice(at, at + 1000))))
    await blobs.close()
    assert.equal((await packsIn(folder)).length, 2)
    assert.ok((await bytesOfPacks(folder)) < 1.15 * 36_000_000)
    const again = await opened(t, folder)
    assert.deepEqual(digestsOf(await listed(again)), digestsOf(stored))
    for (const one of stored) assert.ok(again.ready(one, 's') ?? (await again.open(one, 's')))
  })

  it('small files of earlier releases are read, renewed and deleted where they are', async (t) => {
    const [folder, body] = [await newFolder(t), numberedBlob(1)]
    const path = join(folder, 'blobs', sha256(body).slice(0, 2), sha256(body))
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, body)
    await utimes(path, 1000, 1000)
    const blobs = await opened(t, folder)
    await assertHolds(blobs, [body])
    await writeAll(blobs, [body])
    assert.deepEqual([await blobs.delete(sha256(body), Date.now() - 60_000), await packsIn(folder)], [false, []])
    assert.equal(await blobs.delete(sha256(body)), true)
    assert.equal(await placeOfBlob(folder, sha256(body)), undefined)
  })
})

describe('the space of packs', () => {
  it('the bytes of a deleted blob leave the disk at once, also if it was written twice', async (t) => {
    const secret = randomBytes(40)
    const { folder } = await closedPack(t, [secret, numberedBlob(1)])
    const blobs = await opened(t, folder)
    await writeAll(blobs, [secret, numberedBlob(2)])
    await blobs.delete(sha256(secret))
    for (const pack of await packsIn(folder)) assert.ok(!(await readFile(pack)).includes(secret))
  })

  it('readers and a list miss nothing while the packs are compacted', async (t) => {
    const bodies = numbered(900)
    const { folder } = await closedPack(t, bodies)
    const blobs = await opened(t, folder, { recentBytes: 0 })
    const kept = bodies.filter((_, number) => number % 3 === 0)
    const list = blobs.list()[Symbol.asyncIterator]()
    const seen = new Set([(await list.next()).value?.digest])
    await Promise.all(bodies.filter((body) => !kept.includes(body)).map((body) => blobs.delete(sha256(body))))
    let isDone = false
    const compacting = blobs.compact().finally(() => {
      isDone = true
    })
    while (!isDone) await assertHolds(blobs, kept)
    await compacting
    for (let next = await list.next(); !next.done; next = await list.next()) seen.add(next.value.digest)
    assert.deepEqual(seen, new Set(kept.map(sha256)))
    assert.ok((await bytesOfPacks(folder)) < 1.05 * 300 * 8100)
  })

  it('the small packs of many starts are merged', async (t) => {
    const folder = await newFolder(t)
    for (const body of numbered(20)) {
      const blobs = await opened(t, folder)
      await writeAll(blobs, [body])
      await blobs.close()
    }
    const blobs = await opened(t, folder)
    await blobs.compact()
    assert.ok((await packsIn(folder)).length <= 16)
    await assertHolds(blobs, numbered(20))
  })

  it('a cache of small blobs stays within its limit while it evicts from every pack', async (t) => {
    const folder = await newFolder(t)
    const cache = await Cache.open(folder, { limit: 8 * MIB })
    const records: StoredBlob[] = []
    for (const [number, body] of numbered(3000).entries()) {
      records.push(recordOf(body))
      await cache.keep(recordOf(body), body)
      await cache.open(records[number % 300] ?? assert.fail(), 's')
    }
    await cache.close()
    assert.ok(cache.blobs > 800 && records.slice(0, 300).every(({ digest }) => cache.has(digest)))
    assert.ok((await bytesOfPacks(folder)) <= 9 * MIB)
  })

  it('a pack goes on after a write that did not fit on the disk', { skip: !mountable() }, async (t) => {
    const folder = await smallDisk(await newFolder(t), 2 * MIB)
    const blobs = new DiskBlobs(folder)
    try {
      await blobs.start()
      for (const body of numbered(5)) await writeAll(blobs, [body])
      await assert.rejects(writeAll(blobs, numbered(300).slice(10)), { code: 'disk_full' })
      await writeAll(blobs, [numberedBlob(5)])
      await assertHolds(blobs, numbered(6))
      assert.equal((await listed(blobs)).length, 6)
    } finally {
      await blobs.close()
      execFileSync('umount', ['-l', folder])
    }
  })

  it('a disk without a free byte refuses blobs, keeps the others, and gets the space of deleted ones back', {
    skip: !mountable(),
  }, async (t) => {
    const folder = await smallDisk(await newFolder(t), 6 * MIB)
    const blobs = new DiskBlobs(folder)
    try {
      await blobs.start()
      const bodies = numbered(400)
      await writeAll(blobs, bodies)
      await blobs.compact()
      await assert.rejects(writeFile(join(folder, 'filler'), Buffer.alloc(6 * MIB)), { code: 'ENOSPC' })
      const later = [randomBytes(250_000), randomBytes(250_000)]
      await assert.rejects(writeAll(blobs, later), { code: 'disk_full' })
      await assertHolds(blobs, bodies)
      const kept = bodies.filter((_, number) => number % 2 === 1)
      await Promise.all(bodies.filter((body) => !kept.includes(body)).map((body) => blobs.delete(sha256(body))))
      await blobs.compact()
      await writeAll(blobs, later)
      await assertHolds(blobs, [...kept, ...later])
    } finally {
      await blobs.close()
      execFileSync('umount', ['-l', folder])
    }
  })
})

async function newFolder(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-packs-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  return folder
}

async function opened(t: TestContext, folder: string, options: DiskBlobsOptions = {}): Promise<DiskBlobs> {
  const blobs = new DiskBlobs(folder, options)
  await blobs.start()
  t.after(() => blobs.close())
  return blobs
}

/** A store with one sealed pack, which holds the bodies in their order. */
async function closedPack(t: TestContext, bodies: readonly Buffer[]) {
  const folder = await newFolder(t)
  const blobs = await opened(t, folder)
  await writeAll(blobs, bodies)
  await blobs.close()
  const [pack = assert.fail()] = await packsIn(folder)
  return { folder, pack, whole: await readFile(pack) }
}

function numbered(count: number): Buffer[] {
  return Array.from({ length: count }, (_, number) => numberedBlob(number))
}

function recordOf(body: Buffer): StoredBlob {
  return { digest: sha256(body), size: body.length, root: treeRoot(body), hashes: {} }
}

function writeAll(blobs: DiskBlobs, bodies: readonly Buffer[]): Promise<StoredBlob[]> {
  return Promise.all(bodies.map((body) => blobs.write(singleChunk(body), { limit: MIB })))
}

async function assertHolds(blobs: DiskBlobs, bodies: readonly Buffer[]): Promise<void> {
  const check = async (body: Buffer): Promise<void> => {
    assert.ok(body.equals(await readAll(await blobs.open(recordOf(body), 's'))))
    assert.ok(await blobs.has(sha256(body)))
    assert.ok(body.equals(await collect(blobs.unverified(sha256(body)))))
  }
  await Promise.all(bodies.map(check))
}

async function listed(blobs: DiskBlobs): Promise<ListedBlob[]> {
  const all: ListedBlob[] = []
  for await (const blob of blobs.list()) all.push(blob)
  return all
}

function digestsOf(blobs: readonly { digest: string }[]): string[] {
  return blobs.map(({ digest }) => digest)
}

async function packsIn(folder: string): Promise<string[]> {
  const names = await readdir(join(folder, 'packs'))
  return names.filter((name) => name !== 'spare').map((name) => join(folder, 'packs', name))
}

async function bytesOfPacks(folder: string): Promise<number> {
  const files = await Promise.all((await packsIn(folder)).map((pack) => stat(pack)))
  return files.reduce((sum, { size }) => sum + size, 0)
}
