/** Small blobs in the packs of a backup: beside those of earlier releases, with flipped bits, and on a full disk. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, statfs, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { it, type TestContext } from 'node:test'
import { addBlobs } from '../../../primary/backups/blobs.js'
import type { RecordedBlob } from '../../../primary/backups/contents/backup-contents.js'
import { PackedBlobs } from '../../../primary/backups/contents/packed-blobs.js'
import { FileSealer } from '../../../primary/backups/contents/sealed-file.js'
import { pruneVault } from '../../../primary/backups/prune.js'
import { totalOf } from '../../../primary/backups/total.js'
import { blobPath, keyName, listPath, Vault } from '../../../primary/backups/vault.js'
import { pruneForJob } from '../../../primary/backups/vault-task.js'
import { verifyBackup } from '../../../primary/backups/verify.js'
import type { JobData } from '../../../primary/jobs/job.js'
import { DISK } from '../../../primary/storage/content/place.js'
import { newRecoveryKey, parseRecoveryKey, publicHalves } from '../../../protocol/contract/recovery/key.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { mountable, smallDisk } from '../../support/small-disk.js'

const recovery = parseRecoveryKey(newRecoveryKey(randomBytes(32)))
const { sealing } = publicHalves(recovery)
const key = keyName(sealing)
const NEWEST = { days: 0, weeks: 0, months: 0 }

/** A store with blobs of these sizes, and a place for their backups, which has a disk of its own if `diskBytes` is given. */
async function storeOf(t: TestContext, sizes: readonly number[], diskBytes?: number) {
  const data = await mkdtemp(join(tmpdir(), 'cairn-backup-packs-'))
  const place = join(data, 'backups')
  if (diskBytes !== undefined) await smallDisk(place, diskBytes)
  const vault = await Vault.open(place, [])
  t.after(async () => {
    await vault.close()
    if (diskBytes !== undefined) execFileSync('umount', [place])
    await rm(data, { recursive: true, force: true })
  })
  const store = new DiskBlobs(join(data, 'store'))
  await store.start()
  const blobs = await Promise.all(sizes.map((size) => store.write(singleChunk(randomBytes(size)), { limit: size })))
  await store.close()
  let day = 0
  return {
    place,
    vault,
    blobs,
    /** Makes a full backup without tables, and returns the number of blobs that it added. */
    async backUp(some: readonly RecordedBlob[], usesPacks = true): Promise<number> {
      const recorded = [await vault.addList(some.toSorted((a, b) => (a.digest < b.digest ? -1 : 1)))]
      await vault.files.settle()
      const content = { place: DISK, data, allow: [], database: '' }
      const run = { recorded, isFull: true, signal: undefined, onProgress: () => undefined }
      const { count, bytes, lists, added } = await addBlobs(vault, { content, key, sealing, usesPacks, ...run })
      const keys = await vault.addRows(key, Buffer.from('{}'), new FileSealer(Buffer.from(sealing, 'base64url')))
      const at = new Date(Date.UTC(2026, 0, ++day)).toISOString()
      const position = { epoch: 1, number: 0, leaf: '', reached: { checkpoint: { epoch: 1, number: 0 }, audit: 0 } }
      const contents = { without: [], migrations: [], tables: [], keys: keys.digest, blobs: { count, bytes, lists } }
      const made = { cairn: '1', fleet: 'fleet', key, at, fullAt: at }
      await vault.add({ layout: 2, reason: 'schedule', ...made, ...position, ...contents })
      return added
    },
    /** What is wrong with the newest backup. Whoever lacks the recovery key must find the same. */
    async damaged(): Promise<string[]> {
      const backup = await vault.choose(undefined)
      const opened = await verifyBackup(vault, backup, { recovery, onProgress: () => undefined })
      assert.deepEqual(await verifyBackup(vault, backup, { onProgress: () => undefined }), opened)
      return opened.damaged
    },
    async filesIn(folder: 'packs' | 'blobs'): Promise<string[]> {
      const found = await readdir(join(place, key, folder), { recursive: true, withFileTypes: true }).catch(() => [])
      return found.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name))
    },
  }
}

it('small blobs of a backup share packs, large ones have their own files, and a second backup adds neither', async (t) => {
  const small = [0, 256 * 1024, ...Array.from({ length: 600 }, () => 1000)]
  const { blobs, backUp, damaged, filesIn } = await storeOf(t, [...small, 256 * 1024 + 1])
  assert.equal(await backUp(blobs), 603)
  assert.equal((await filesIn('blobs')).length, 1)
  assert.ok((await filesIn('packs')).length <= 4)
  assert.deepEqual([await damaged(), await backUp(blobs)], [[], 0])
})

it('a backup with a file for each blob is continued with packs, and pruning removes unneeded blobs of both kinds', async (t) => {
  const { vault, blobs, backUp, damaged, filesIn } = await storeOf(t, [10, 20, 30, 40])
  assert.deepEqual([await backUp(blobs.slice(0, 2), false), await backUp(blobs), await damaged()], [2, 2, []])
  await backUp(blobs.slice(1, 3))
  // The lists of the two earlier backups go, too.
  assert.equal((await pruneVault(vault, NEWEST)).files, 4)
  const packed = new PackedBlobs(vault.files, key)
  const inPacks = await Promise.all(blobs.map(async (blob) => (await packed.find(blob)) !== undefined))
  assert.deepEqual([inPacks, (await filesIn('blobs')).length, await damaged()], [[false, false, true, false], 1, []])
  await backUp(blobs.slice(1, 2))
  await pruneVault(vault, NEWEST)
  assert.deepEqual([await filesIn('packs'), await damaged()], [[], []])
})

it('pruning leaves no second copy of a pack that an interrupted run had already replaced', async (t) => {
  const { vault, blobs, backUp, damaged, filesIn } = await storeOf(t, [10, 20])
  await backUp(blobs)
  await backUp(blobs.slice(1))
  const [path = ''] = await filesIn('packs')
  const old = await readFile(path)
  await pruneVault(vault, NEWEST)
  const replaced = await filesIn('packs')
  await writeFile(path, old)
  await pruneVault(vault, NEWEST)
  assert.deepEqual([await filesIn('packs'), await damaged()], [replaced, []])
})

it('the totals of a pruning job include what it removed before it was interrupted', async (t) => {
  const { vault, blobs, backUp } = await storeOf(t, [10, 20, 30, 40])
  await backUp(blobs, false)
  await backUp(blobs.slice(0, 1), false)
  const [newest, oldest] = await vault.ids()
  const stop = new AbortController()
  let position: JobData | undefined
  const progress = ({ done }: { done: number }, reached?: JobData): void => {
    position = reached
    if (done === 2) stop.abort()
  }
  await assert.rejects(pruneForJob(vault, NEWEST, { position, progress, signal: stop.signal }), { name: 'AbortError' })
  const report = await pruneForJob(vault, NEWEST, { position, progress, signal: t.signal })
  assert.deepEqual(report, { removed: [oldest], kept: [newest], files: 4 })
})

it('an incremental backup counts each blob once, also if the place had it or a list of the base is damaged', async (t) => {
  const { place, vault, blobs } = await storeOf(t, [1, 10, 100, 1000])
  const listOf = (from: number, to: number) => vault.addList(blobs.slice(from, to))
  const base = { count: 2, bytes: 11, lists: [await listOf(0, 1), await listOf(1, 2)] }
  const more = { count: 4, bytes: 2110, added: 1, lists: [await listOf(1, 4), await listOf(3, 4)] }
  await vault.files.settle()
  const total = { count: 4, bytes: 1111, lists: [...base.lists, ...more.lists] }
  assert.deepEqual(await totalOf(vault, base, more), total)
  await writeFile(join(place, listPath(base.lists[0] ?? assert.fail())), 'damaged')
  assert.deepEqual(await totalOf(vault, base, more), total)
})

it('a backup for a release without packs does not rely on blobs that are in packs', async (t) => {
  const { blobs, backUp, filesIn } = await storeOf(t, [10, 20])
  assert.deepEqual([await backUp(blobs), await backUp(blobs, false), (await filesIn('blobs')).length], [2, 2, 2])
})

it('a flipped bit anywhere in the pack of a backup costs one blob at most', async (t) => {
  const { vault, blobs, backUp, filesIn } = await storeOf(t, [1, 2])
  await backUp(blobs)
  const [path = ''] = await filesIn('packs')
  const pack = await readFile(path)
  const find = () => {
    const packed = new PackedBlobs(vault.files, key)
    return Promise.all(blobs.map(async (blob) => (await packed.find(blob))?.sealed))
  }
  const sealed = await find()
  let losses = 0
  for (let at = 0; at < pack.length; at++) {
    await writeFile(path, pack.with(at, pack.readUInt8(at) ^ (1 << (at % 8))), { flag: 'r+' })
    const found = await find()
    assert.deepEqual(
      found.map((bytes, index) => bytes ?? sealed[index]),
      sealed,
    )
    assert.ok(found.some(Boolean), `byte ${at}`)
    if (found.includes(undefined)) losses++
  }
  // Only the bytes of the sealed files themselves are irreplaceable.
  assert.equal(losses, (sealed[0]?.length ?? 0) + (sealed[1]?.length ?? 0))
})

it('a blob that is cut off from its pack is named as damaged, and the next full backup adds it again', async (t) => {
  const { blobs, backUp, damaged, filesIn } = await storeOf(t, [5000, 5000])
  await backUp(blobs)
  await truncate((await filesIn('packs'))[0] ?? '', 8000)
  const paths = blobs.map(({ digest }) => blobPath(key, digest)).sort()
  assert.deepEqual(await damaged(), paths.slice(1))
  assert.deepEqual([await backUp(blobs), await damaged()], [1, []])
})

it('a full disk fails a backup or its pruning, and harms no earlier backup', { skip: !mountable() }, async (t) => {
  const sizes = Array.from({ length: 40 }, () => 100_000)
  const { place, vault, blobs, backUp, damaged, filesIn } = await storeOf(t, sizes, 3_000_000)
  await backUp(blobs.slice(0, 10))
  const packs = await filesIn('packs')
  await assert.rejects(backUp(blobs), { code: 'disk_full' })
  assert.deepEqual([await filesIn('packs'), await damaged()], [packs, []])

  await backUp(blobs.slice(1, 10))
  const { bavail, bsize } = await statfs(place)
  await writeFile(join(place, 'other'), Buffer.alloc(bavail * bsize - 100_000))
  await assert.rejects(pruneVault(vault, NEWEST), { code: 'disk_full' })
  assert.deepEqual([await filesIn('packs'), await damaged()], [packs, []])
  await rm(join(place, 'other'))
  assert.deepEqual([(await pruneVault(vault, NEWEST)).files, await damaged()], [1, []])
})
