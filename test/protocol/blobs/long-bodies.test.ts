/** Bodies that are hashed in a thread get the same hashes as others, however they arrive. */
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { HASHED_AT_ONCE_BYTES } from '../../../protocol/stores/blobs/file-hasher.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'
import { STRETCH_BYTES } from '../../../protocol/stores/disk/writing.js'
import { assertSame, chunked, readAll, sha256, treeRoot } from '../../contracts/blobs.js'

const MIB = 1024 * 1024
const OPTIONS = { limit: 64 * MIB, hashes: ['sha1'] } as const
const BYTES = randomBytes(11 * MIB + 5)

let folder: string
let blobs: DiskBlobs
before(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cairn-long-'))
  blobs = new DiskBlobs(folder)
  await blobs.start()
})
after(async () => {
  await blobs.close()
  await rm(folder, { recursive: true, force: true })
})

function recordOf(bytes: Buffer) {
  const hashes = { sha1: createHash('sha1').update(bytes).digest('hex') }
  return { digest: sha256(bytes), size: bytes.length, root: treeRoot(bytes), hashes }
}

test('more long bodies than there are threads are hashed at the same time, and none is mixed with another', async () => {
  const sizes = [HASHED_AT_ONCE_BYTES, HASHED_AT_ONCE_BYTES + 1, 4 * MIB, 5 * MIB, 8 * MIB, 10 * MIB]
  const bodies = sizes.map((size, at) => BYTES.subarray(at, at + size))
  const stored = await Promise.all(bodies.map((body) => blobs.write(chunked(body), OPTIONS)))
  assert.deepEqual(stored, bodies.map(recordOf))
  assertSame(await readAll(await blobs.open(stored[5] ?? assert.fail(), 's')), bodies[5] ?? assert.fail())
})

test('a long body that is not the expected blob, or is too long, is refused and leaves nothing', async () => {
  const expected = recordOf(BYTES.subarray(1))
  await assert.rejects(blobs.write(chunked(BYTES.subarray(0, -1)), { ...OPTIONS, expected }), { kind: 'corrupt' })
  await assert.rejects(blobs.write(chunked(BYTES), { limit: 9 * MIB }), { kind: 'too_large' })
  assert.deepEqual([await blobs.has(expected.digest), await readdir(join(folder, 'incoming'))], [false, []])
})

test('a long upload has the right hashes after a refused part, a broken part and a restart', async () => {
  const part = (from: number, to?: number) => chunked(BYTES.subarray(from * MIB, to && to * MIB))
  const broken = async function* () {
    yield* part(1, 6)
    throw new Error('the client is gone')
  }
  for (const restarts of [false, true]) {
    const upload = await blobs.begin()
    await upload.append(part(0, 1), OPTIONS)
    await assert.rejects(upload.append(chunked(BYTES), { ...OPTIONS, limit: 10 * MIB }), { kind: 'too_large' })
    await assert.rejects(upload.append(broken(), OPTIONS), /gone/)
    if (restarts) {
      await blobs.close()
      blobs = new DiskBlobs(folder)
      await blobs.start()
    }
    const resumed = (await blobs.resume(upload.id)) ?? assert.fail()
    await resumed.append(part(6), OPTIONS)
    assert.deepEqual(await resumed.commit(OPTIONS), recordOf(BYTES))
  }
})

test('a very long body is synced while it arrives, and ends within two stretches of a sync that fails', async (t) => {
  const sync = async (_: number, what: string) => {
    if (what === 'bytes') throw Object.assign(new Error('no room'), { code: 'ENOSPC' })
  }
  const full = new DiskBlobs(join(folder, 'full'), { sync })
  await full.start()
  t.after(() => full.close())
  let sent = 0
  async function* endless(): AsyncIterable<Uint8Array> {
    for (; ; sent += MIB) yield BYTES.subarray(0, MIB)
  }
  await assert.rejects(full.write(endless(), { limit: 3 * STRETCH_BYTES }), { code: 'disk_full' })
  assert.ok(sent <= 2 * STRETCH_BYTES + 2 * MIB)
  assert.deepEqual(await readdir(join(folder, 'full', 'incoming')), [])
})
