import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdir, mkdtemp, readdir, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { type TestContext, test } from 'node:test'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import type { BlobDamage } from '../../../protocol/stores/disk/healing.js'
import { isPackName } from '../../../protocol/stores/packs/pack.js'
import { scrub, withRecords } from '../../../protocol/stores/scrub.js'
import { damageBlob, storedBytes } from '../../support/stored-blobs.js'

const SIZES = [100, 70_000, 300_000, 3_000_000]

test('scrubbing finds damaged blobs, and repairs them if somebody has the correct bytes', async (t) => {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-scrub-'))
  t.after(() => rm(folder, { recursive: true, force: true }))
  const bodies = new Map<Digest, Buffer>()
  const damages: BlobDamage[] = []
  let helps = true
  const disk = new DiskBlobs(folder, {
    repair: async ({ digest }, _, start, end) => (helps ? bodies.get(digest)?.subarray(start, end) : undefined),
    onDamage: (damage) => damages.push(damage),
  })
  await disk.start()
  const known: StoredBlob[] = []
  for (const size of SIZES) {
    const body = randomBytes(size)
    const stored = await disk.write(singleChunk(body), { limit: size })
    bodies.set(stored.digest, body)
    known.push(stored)
  }
  const unrecorded = await disk.write(singleChunk(Buffer.from('nobody knows')), { limit: 100 })
  const flip = ({ digest, size }: StoredBlob) => damageBlob(folder, digest, size - 1)
  const file = async (_: string, path: string) => known.find(({ digest }) => digest === path) as FileRecord | undefined
  const run = () =>
    scrub({
      store: disk,
      blobs: withRecords({
        // The store's own list has a small blob again after it was healed.
        store: { list: () => Readable.from([...known, unrecorded]) },
        metadata: { file },
        holders: async (digest) => (digest === unrecorded.digest ? [] : [{ scope: 's', path: digest }]),
      }),
      bytesPerSecond: 1e9,
      signal: AbortSignal.timeout(60_000),
    })
  const bytes = SIZES.reduce((sum, size) => sum + size, 0)
  assert.deepEqual(await run(), { blobs: 4, bytes, damaged: 0 })
  for (const stored of known) await flip(stored)
  assert.deepEqual(await run(), { blobs: 4, bytes, damaged: 0 })
  assert.deepEqual(new Set(damages.map(({ digest, healed }) => `${digest} ${healed}`)).size, 4)
  for (const { digest } of known) assert.deepEqual(await storedBytes(folder, digest), bodies.get(digest))
  helps = false
  const [small] = known
  assert.ok(small)
  await flip(small)
  assert.equal((await run()).damaged, 1)
  await disk.close()
})

test('scrubbing writes a pack again that was deleted while it was open', async (t) => {
  const { folder, pack, body, stored, faults, run } = await storeWithOpenPack(t)
  await rm(pack)
  assert.equal((await run()).bytes, body.length)
  assert.deepEqual(await storedBytes(folder, stored.digest), body)
  assert.match(faults.join(), /was removed or replaced/)
})

test('a deleted pack that cannot be written again is kept for the next scrub', async (t) => {
  let nowMs = Date.now()
  const { folder, body, stored, run } = await storeWithOpenPack(t, () => nowMs)
  await rm(join(folder, 'packs'), { recursive: true })
  assert.equal((await run()).bytes, 0)
  await mkdir(join(folder, 'packs'))
  nowMs += 60_000
  await run()
  assert.deepEqual(await storedBytes(folder, stored.digest), body)
})

test('scrubbing reads the file that has replaced an open pack', async (t) => {
  const { pack, run } = await storeWithOpenPack(t)
  const { size } = await stat(pack)
  await rm(pack)
  await writeFile(pack, Buffer.alloc(size, 1))
  assert.equal((await run()).damaged, 1)
})

async function storeWithOpenPack(t: TestContext, now = Date.now) {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-scrub-'))
  const faults: unknown[] = []
  const disk = new DiskBlobs(folder, { now, onFault: (error) => faults.push(error) })
  await disk.start()
  t.after(async () => {
    await disk.close()
    await rm(folder, { recursive: true, force: true })
  })
  const body = randomBytes(4000)
  const stored = await disk.write(singleChunk(body), { limit: body.length })
  const run = () =>
    scrub({ store: disk, blobs: Readable.from([{ stored, scope: 's' }]), bytesPerSecond: 1e9, signal: t.signal })
  await run()
  const [name = ''] = (await readdir(join(folder, 'packs'))).filter(isPackName)
  return { folder, pack: join(folder, 'packs', name), body, stored, faults, run }
}
