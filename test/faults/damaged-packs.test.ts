/** Every part of a pack, flipped, cut, zeroed or missing: only the blobs that are hit are lost, and the store says what it has found. */
import assert from 'node:assert/strict'
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, it, type TestContext } from 'node:test'
import { crc32 } from 'node:zlib'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { diskError } from '../../protocol/stores/blobs/descriptor.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { DiskBlobs } from '../../protocol/stores/disk/disk.js'
import type { PackProblem } from '../../protocol/stores/packs/damage.js'
import { ENTRY_BYTES, HEADER_BYTES, TRAILER_BYTES } from '../../protocol/stores/packs/format.js'
import { loadPack } from '../../protocol/stores/packs/loading.js'
import { isPackName } from '../../protocol/stores/packs/pack.js'
import { readAll, sha256, treeRoot } from '../contracts/blobs.js'

/** The blobs are so large that erasing some of them begins a compaction. */
const SIZE = 100_000
const BODIES = [0, 1, 2, 3, 4].map((number) => Buffer.alloc(SIZE, `blob ${number};`))
const RECORD = HEADER_BYTES + SIZE
const TABLE_AT = BODIES.length * RECORD
const MARKS_AT = TABLE_AT + BODIES.length * ENTRY_BYTES
const TRAILER_AT = MARKS_AT + BODIES.length

type Span = readonly [start: number, end: number]
const PARTS: Record<string, Span> = {
  header: [RECORD, RECORD + HEADER_BYTES],
  bytes: [RECORD + HEADER_BYTES, 2 * RECORD],
  record: [RECORD, 2 * RECORD],
  table: [TABLE_AT, MARKS_AT],
  marks: [MARKS_AT, TRAILER_AT],
  trailer: [TRAILER_AT, TRAILER_AT + TRAILER_BYTES],
  whole: [0, TRAILER_AT + TRAILER_BYTES],
}
const FAULTS: Record<string, (pack: Buffer, span: Span) => Buffer> = {
  flipped: (pack, [start, end]) => pack.fill(pack.readUInt8(end - 1) ^ 1, Math.max(start, end - 1), end),
  zeroed: (pack, [start, end]) => pack.fill(0, start, end),
  'all ones': (pack, [start, end]) => pack.fill(255, start, end),
  cut: (pack, [start, end]) => pack.subarray(0, Math.floor((start + end) / 2)),
  missing: (pack, [start, end]) => Buffer.concat([pack.subarray(0, start), pack.subarray(end)]),
}

describe('a pack that was damaged while the store was closed', () => {
  for (const [part, span] of Object.entries(PARTS))
    for (const [fault, harm] of Object.entries(FAULTS))
      it(`with its ${part} ${fault} loses only the blobs that are hit, and is repaired by writing them`, async (t) => {
        const { folder, name, path, whole } = await closedStore(t)
        const damaged = harm(Buffer.from(whole), span)
        await (damaged.length > 0 ? writeFile(path, damaged) : rm(path))
        const isIntact = (body: Buffer, at: number) =>
          body.equals(damaged.subarray(at * RECORD + HEADER_BYTES, (at + 1) * RECORD))
        const hit = BODIES.filter((body, at) => !isIntact(body, at))
        // Damage within a record of the right length is found when the record is read. Zeros are what the marks were.
        const isSeenAtStart =
          damaged.length < whole.length || !damaged.subarray(TABLE_AT).equals(whole.subarray(TABLE_AT))

        for (const _ of ['first start', 'second start']) {
          const blobs = await opened(t, folder)
          await blobs.compact()
          assert.deepEqual(
            blobs.damagedPacks.map(({ pack }) => pack),
            isSeenAtStart ? [name] : [],
          )
          assert.deepEqual((await unreadable(blobs)).map(sha256), hit.map(sha256))
          for (const body of hit) assert.equal(blobs.packOf(sha256(body)), name)
          await blobs.close()
        }

        const blobs = await opened(t, folder)
        await writeAll(blobs, hit)
        await blobs.acceptDamage()
        await blobs.compact()
        await blobs.close()
        const repaired = await opened(t, folder)
        assert.deepEqual([repaired.damagedPacks, (await unreadable(repaired)).length], [[], 0])
      })

  it('is whole again when it is put back', async (t) => {
    const { folder, path, whole } = await closedStore(t)
    await writeFile(path, whole.subarray(0, RECORD))
    await (await opened(t, folder)).close()
    await writeFile(path, whole)
    const blobs = await opened(t, folder)
    assert.deepEqual([blobs.damagedPacks, (await unreadable(blobs)).length], [[], 0])
  })

  it('keeps its blobs with wrong marks, also if an earlier version wrote it without an inventory', async (t) => {
    const { folder, path, whole } = await closedStore(t)
    await rm(join(folder, 'inventory'), { recursive: true })
    await writeFile(path, whole.fill(255, MARKS_AT, TRAILER_AT))
    const blobs = await opened(t, folder)
    await blobs.compact()
    assert.deepEqual([problemsOf(blobs), (await unreadable(blobs)).length], [['marks'], 0])
  })

  it('is read from its records if a sector of its table cannot be read', async (t) => {
    const { name, whole } = await closedStore(t)
    const padded = Buffer.concat([whole.subarray(0, TABLE_AT), Buffer.alloc(4096), whole.subarray(TABLE_AT)])
    const read = async (position: number, length: number) => {
      if (position + length > TABLE_AT + 4096) throw diskError(Object.assign(new Error('read'), { code: 'EIO' }))
      return padded.subarray(position, position + length)
    }
    const { table, problem } = await loadPack(
      { size: padded.length, salt: crc32(name.slice(11)), read },
      undefined,
      true,
    )
    assert.deepEqual([table.length / ENTRY_BYTES, problem], [BODIES.length, 'unreadable'])
  })

  it('is reported once by a cache, which goes on without it', async (t) => {
    const { folder, name, path } = await closedStore(t)
    await rm(path)
    const reported: unknown[] = []
    for (const _ of ['first start', 'second start'])
      await (await Cache.open(folder, { limit: 1e9, onPackDamage: (damage) => reported.push(damage) })).close()
    assert.deepEqual(reported, [{ pack: name, problem: 'missing' }])
  })
})

it('a pack that is short for a while as the store runs is neither compacted nor sealed with what was read of it', async (t) => {
  const { folder, path } = await closedStore(t)
  const blobs = await opened(t, folder)
  for (const body of BODIES.slice(0, 3)) await blobs.delete(sha256(body))
  const whole = await readFile(path)
  await writeFile(path, whole.subarray(0, 3 * RECORD))
  for await (const _ of blobs.list());
  await assert.rejects(blobs.compact(), { code: 'disk_failed' })
  await writeFile(path, whole)
  await blobs.close()
  assert.deepEqual((await unreadable(await opened(t, folder))).map(sha256), BODIES.slice(0, 3).map(sha256))
})

describe('the inventory of packs', () => {
  it('notices that the newest pack of a killed process was shortened', async (t) => {
    const [folder, killed] = [await newFolder(t), await newFolder(t)]
    await writeAll(await opened(t, folder), BODIES)
    await cp(folder, killed, { recursive: true })
    const path = join(killed, 'packs', await packName(killed))
    await writeFile(path, (await readFile(path)).subarray(0, 4 * RECORD))
    assert.deepEqual(problemsOf(await opened(t, killed)), ['short'])
  })

  it('raises no alarm for its own damage, nor for packs that compaction has removed', async (t) => {
    const { folder, name } = await closedStore(t)
    await writeFile(join(folder, 'inventory', name), Buffer.alloc(40, 255))
    const blobs = await opened(t, folder)
    assert.deepEqual(problemsOf(blobs), [])
    for (const body of BODIES.slice(1)) await blobs.delete(sha256(body))
    await blobs.compact()
    await blobs.close()
    assert.notEqual(await packName(folder), name)
    assert.deepEqual(problemsOf(await opened(t, folder)), [])
  })
})

async function newFolder(t: TestContext): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-damaged-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  return folder
}

async function opened(t: TestContext, folder: string): Promise<DiskBlobs> {
  const blobs = new DiskBlobs(folder, { sync: async () => undefined })
  await blobs.start()
  t.after(() => blobs.close())
  return blobs
}

/** A store with one sealed pack, which holds the bodies in their order. */
async function closedStore(t: TestContext): Promise<{ folder: string; name: string; path: string; whole: Buffer }> {
  const folder = await newFolder(t)
  const blobs = await opened(t, folder)
  await writeAll(blobs, BODIES)
  await blobs.close()
  const name = await packName(folder)
  const path = join(folder, 'packs', name)
  return { folder, name, path, whole: await readFile(path) }
}

async function packName(folder: string): Promise<string> {
  return (await readdir(join(folder, 'packs'))).find(isPackName) ?? assert.fail('there is no pack')
}

async function writeAll(blobs: DiskBlobs, bodies: readonly Buffer[]): Promise<void> {
  for (const body of bodies) await blobs.write(singleChunk(body), { limit: SIZE })
}

/** The bodies that the store refuses. It must never return wrong bytes. */
async function unreadable(blobs: DiskBlobs): Promise<Buffer[]> {
  const refused: Buffer[] = []
  for (const body of BODIES) {
    const stored = { digest: sha256(body), size: SIZE, root: treeRoot(body), hashes: {} }
    const read = await blobs.open(stored, 's').then(readAll, () => undefined)
    if (read) assert.ok(body.equals(read))
    else refused.push(body)
  }
  return refused
}

function problemsOf(blobs: DiskBlobs): PackProblem[] {
  return blobs.damagedPacks.map(({ problem }) => problem)
}
