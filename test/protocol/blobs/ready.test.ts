/** Blobs that were read recently can be read again without waiting: small ones from memory, parts of large ones from open files. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Bytes } from '../../../protocol/runtime/bytes.js'
import { DiskBlobs, type DiskBlobsOptions } from '../../../protocol/stores/disk/disk.js'
import { assertSame, chunked, readAll } from '../../contracts/blobs.js'

const LEAF = 64 * 1024
const LIMIT = 64 * 1024 * 1024
const folders: string[] = []
after(() => {
  for (const folder of folders) rmSync(folder, { recursive: true, force: true })
})

/** The clock runs far enough ahead that a change to a file can be distinguished from its first write. */
async function store(options: DiskBlobsOptions = {}): Promise<{ blobs: DiskBlobs; folder: string }> {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-ready-'))
  folders.push(folder)
  const blobs = new DiskBlobs(folder, { now: () => Date.now() + 1000, ...options })
  await blobs.start()
  return { blobs, folder }
}

async function written(blobs: DiskBlobs, size: number): Promise<{ stored: StoredBlob; bytes: Buffer }> {
  const bytes = randomBytes(size)
  return { stored: await blobs.write(chunked(bytes), { limit: LIMIT }), bytes }
}

/** After a slow read, the disk is not read synchronously for a moment, so this waits for that time to pass. */
async function partOf(bytes: Bytes, start: number, end: number): Promise<Buffer> {
  for (;;) {
    const part = bytes.part?.(start, end)
    if (part) return Buffer.from(part)
    await setImmediate()
  }
}

test('a small blob is available without waiting, until it is deleted', async () => {
  const { blobs } = await store()
  const { stored, bytes } = await written(blobs, 10_000)
  assertSame(Buffer.from(blobs.ready(stored, 's')?.whole ?? []), bytes)
  await blobs.open(stored, 's')
  assertSame(Buffer.from(blobs.ready(stored, 's')?.whole ?? []), bytes)
  await blobs.delete(stored.digest)
  assert.equal(blobs.ready(stored, 's'), undefined)
  await blobs.close()
})

test('cached bytes are not returned for a record with another root', async () => {
  const { blobs } = await store()
  const { stored } = await written(blobs, 10_000)
  await blobs.open(stored, 's')
  assert.equal(blobs.ready({ ...stored, root: '0'.repeat(64) }, 's'), undefined)
  await blobs.close()
})

test('cached bytes whose check is too old are read from disk again', async () => {
  let aheadMs = 1000
  const { blobs } = await store({ now: () => Date.now() + aheadMs, reverifyMs: 3_600_000, usesPacks: false })
  const { stored } = await written(blobs, 10_000)
  await blobs.open(stored, 's')
  assert.ok(blobs.ready(stored, 's'))
  aheadMs += 3_600_000
  assert.equal(blobs.ready(stored, 's'), undefined)
  await blobs.close()
})

test('small blobs that were read least recently are evicted first', async () => {
  const { blobs } = await store({ recentBytes: 25_000, usesPacks: false })
  const all = [await written(blobs, 10_000), await written(blobs, 10_000), await written(blobs, 10_000)]
  for (const { stored } of all) await blobs.open(stored, 's')
  assert.deepEqual(
    all.map(({ stored }) => blobs.ready(stored, 's') !== undefined),
    [false, true, true],
  )
  await blobs.close()
})

test('a part of a large blob can be read a second time without waiting', async () => {
  const { blobs } = await store()
  const { stored, bytes } = await written(blobs, 20 * LEAF + 5)
  const opened = await blobs.open(stored, 's')
  for (const [start, end] of [
    [LEAF - 10, LEAF + 10],
    [20 * LEAF, 20 * LEAF + 5],
  ] as const) {
    assert.equal(opened.part?.(start, end), undefined)
    assertSame(await readAll(opened, { start, end }), bytes.subarray(start, end))
    assertSame(await partOf(opened, start, end), bytes.subarray(start, end))
  }
  assert.equal(opened.part?.(5 * LEAF, 5 * LEAF + 1), undefined)
  await blobs.close()
})

test('after a large blob was read completely, any part can be read without waiting', async () => {
  const { blobs } = await store()
  const { stored, bytes } = await written(blobs, 20 * LEAF)
  const opened = await blobs.open(stored, 's')
  await readAll(opened)
  await readAll(opened, { start: 0, end: 1 })
  assertSame(await partOf(opened, 9 * LEAF, 9 * LEAF + 7), bytes.subarray(9 * LEAF, 9 * LEAF + 7))
  await blobs.close()
})

test('a part of a large blob that changed on disk is checked again', async () => {
  let aheadMs = 1000
  const { blobs, folder } = await store({ now: () => Date.now() + aheadMs })
  const { stored } = await written(blobs, 20 * LEAF)
  const opened = await blobs.open(stored, 's')
  await readAll(opened, { start: 0, end: 10 })
  await partOf(opened, 0, 10)
  const file = await open(join(folder, 'blobs', stored.digest.slice(0, 2), stored.digest), 'r+')
  await file.write(randomBytes(10), 0, 10, 0)
  // The file system's clock may not have advanced since the write.
  await file.utimes(1, 1)
  await file.close()
  aheadMs += 1000
  assert.equal(opened.part?.(0, 10), undefined)
  await assert.rejects(readAll(opened, { start: 0, end: 10 }), { kind: 'corrupt' })
  await blobs.close()
})

test('a large blob with an open file is available until it is deleted', async () => {
  const { blobs } = await store()
  const { stored } = await written(blobs, 20 * LEAF)
  await readAll(await blobs.open(stored, 's'), { start: 0, end: 10 })
  assert.ok(blobs.ready(stored, 's'))
  await blobs.delete(stored.digest)
  assert.equal(blobs.ready(stored, 's'), undefined)
  await assert.rejects(blobs.open(stored, 's'), { kind: 'unavailable' })
  await blobs.close()
})
