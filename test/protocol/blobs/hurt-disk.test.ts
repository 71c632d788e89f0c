/** Disks that take no more files although they have room, or that the system has made read-only after an error. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { mountable } from '../../support/small-disk.js'

const skip = !mountable()

async function withDisk(options: string, use: (folder: string, blobs: DiskBlobs) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-hurt-'))
  execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder])
  const blobs = new DiskBlobs(folder)
  try {
    await blobs.start()
    await use(folder, blobs)
    await blobs.close()
  } finally {
    execFileSync('umount', ['-l', folder])
    await rm(folder, { recursive: true })
  }
}

/** A blob of this size gets a file of its own. */
const LARGE = 300_000

const write = (blobs: DiskBlobs, bytes: Uint8Array = randomBytes(1000)) =>
  blobs.write(singleChunk(bytes), { limit: 1e6 })

test('a disk without room for another file is reported as full, and takes files again once one is gone', {
  skip,
}, async () => {
  await withDisk('size=16m,nr_inodes=40', async (folder, blobs) => {
    const stored: StoredBlob[] = []
    await assert.rejects(
      async () => {
        for (;;) stored.push(await write(blobs, randomBytes(LARGE)))
      },
      { kind: 'unavailable', code: 'disk_full' },
    )
    assert.ok(stored.length > 5)
    assert.deepEqual(await readdir(join(folder, 'incoming')), [])
    for (const { digest } of stored) assert.equal((await collect(blobs.unverified(digest))).length, LARGE)
    const [first, second] = stored
    assert.ok(first && second)
    const bytes = await collect(blobs.unverified(first.digest))
    for (const { digest } of [first, second]) await blobs.delete(digest)
    assert.deepEqual(await write(blobs, bytes), first)
  })
})

test('a disk that has become read-only still serves files, refuses new ones with a reason, and accepts them once it is writable', {
  skip,
}, async () => {
  await withDisk('size=8m', async (folder, blobs) => {
    const stored = await write(blobs)
    const remount = (access: string) => execFileSync('mount', ['-o', `remount,${access}`, folder])
    remount('ro')
    await assert.rejects(write(blobs), { kind: 'unavailable', code: 'disk_read_only' })
    assert.equal((await collect(blobs.check(stored, 'any'))).length, 1000)
    remount('rw')
    await write(blobs)
  })
})
