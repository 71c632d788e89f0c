/**
 * The contract of ContentStore for all implementations: everything that Blobs demands, and what the care for the primary's bytes needs.
 */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { after, before, describe, test } from 'node:test'
import { leafHash, rootOf } from '../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { ContentStore, ListedBlob } from '../../protocol/stores/blobs/store.js'
import { assertSame, blobsContract, chunked, readAll, type Subject, sha256 } from './blobs.js'

export interface StoreSubject extends Subject {
  readonly blobs: ContentStore
}

const LEAF = 64 * 1024
const LIMIT = 16 * 1024 * 1024
/** Longer than clocks differ, and shorter than any grace period. */
const MINUTE_MS = 60_000

export function contentStoreContract(name: string, make: () => Promise<StoreSubject>): void {
  blobsContract(name, make)

  describe(`content store: ${name}`, () => {
    let subject: StoreSubject
    before(async () => {
      subject = await make()
    })
    after(() => subject.close())

    const write = async (size: number): Promise<{ bytes: Uint8Array; stored: StoredBlob }> => {
      const bytes = randomBytes(size)
      return { bytes, stored: await subject.blobs.write(chunked(bytes), { limit: LIMIT }) }
    }
    const found = async (digest: Digest): Promise<ListedBlob | undefined> => {
      for await (const listed of subject.blobs.list()) if (listed.digest === digest) return listed
      return undefined
    }

    test('the leaf hashes of a blob lead to its root', async () => {
      for (const size of [1, LEAF, 5 * LEAF + 1, 2_000_000]) {
        const { bytes, stored } = await write(size)
        const leaves = await subject.blobs.leaves(stored)
        assertSame(leaves.subarray(0, 32), leafHash(bytes.subarray(0, LEAF)))
        assert.equal(Buffer.from(rootOf(leaves)).toString('hex'), stored.root)
      }
      assert.equal((await subject.blobs.leaves((await write(0)).stored)).length, 0)
    })

    test('a check reads every byte of a blob, and fails for one that is not there', async () => {
      for (const size of [0, 100, 9 * LEAF + 1]) {
        const { bytes, stored } = await write(size)
        assertSame(await collect(subject.blobs.check(stored, 'any')), bytes)
      }
      const absent: StoredBlob = { digest: sha256(randomBytes(8)), size: 8, root: 'f'.repeat(64), hashes: {} }
      await assert.rejects(collect(subject.blobs.check(absent, 'any')), { kind: 'unavailable' })
    })

    test('a blob can be copied without its record, and one that is not there cannot', async () => {
      for (const size of [0, 100, 700_001]) {
        const { bytes, stored } = await write(size)
        assertSame(await collect(subject.blobs.unverified(stored.digest)), bytes)
      }
      await assert.rejects(collect(subject.blobs.unverified(sha256(randomBytes(8)))), { kind: 'unavailable' })
    })

    test('an expected blob is stored under its name, and other bytes are refused', async () => {
      for (const size of [0, 100, 9 * LEAF + 1]) {
        const { bytes, stored } = await write(size)
        await subject.blobs.delete(stored.digest)
        assert.deepEqual(await subject.blobs.write(chunked(bytes), { limit: size, expected: stored }), stored)
        assertSame(await collect(subject.blobs.unverified(stored.digest)), bytes)
        // A single random byte could be a blob of another test.
        const other = randomBytes(size + 16)
        const refused = subject.blobs.write(chunked(other), { limit: LIMIT, expected: stored })
        await assert.rejects(refused, { kind: 'corrupt' })
        assert.equal(await subject.blobs.has(sha256(other)), false)
      }
    })

    test('the list has each blob with its size and the time of its last write', async () => {
      for (const size of [0, 10, 5 * LEAF]) {
        const { stored } = await write(size)
        const listed = await found(stored.digest)
        assert.equal(listed?.size, size)
        assert.ok(Math.abs((listed?.writtenAtMs ?? 0) - Date.now()) < MINUTE_MS)
      }
    })

    test('a deleted blob is gone, and can be written again', async () => {
      for (const size of [10, 5 * LEAF]) {
        const { bytes, stored } = await write(size)
        assert.equal(await subject.blobs.delete(stored.digest), true)
        assert.equal(await subject.blobs.has(stored.digest), false)
        assert.equal(await found(stored.digest), undefined)
        await assert.rejects(subject.blobs.open(stored, 'any'), { kind: 'unavailable' })
        assert.equal(subject.blobs.ready?.(stored, 'any'), undefined)
        assert.equal(await subject.blobs.delete(stored.digest), false)
        await subject.blobs.write(chunked(bytes), { limit: LIMIT })
        assertSame(await readAll(await subject.blobs.open(stored, 'any')), bytes)
      }
    })

    test('a blob that was written again since a time is not deleted as older than that time', async () => {
      for (const size of [10, 5 * LEAF]) {
        const { bytes, stored } = await write(size)
        const first = (await found(stored.digest))?.writtenAtMs ?? 0
        // Writes again until the clock of the store has moved.
        while (((await found(stored.digest))?.writtenAtMs ?? 0) <= first)
          await subject.blobs.write(chunked(bytes), { limit: LIMIT })
        assert.equal(await subject.blobs.delete(stored.digest, first + 0.001), false)
        assert.equal(await subject.blobs.delete(stored.digest, Date.now() - MINUTE_MS), false)
        assertSame(await readAll(await subject.blobs.open(stored, 'any')), bytes)
        assert.equal(await subject.blobs.delete(stored.digest, Date.now() + MINUTE_MS), true)
      }
    })

    test('uploads that have not grown since a time expire, others stay', async () => {
      const upload = await subject.blobs.begin()
      await upload.append(chunked(randomBytes(100_000)), { limit: LIMIT })
      assert.equal(await subject.blobs.expireUploads(Date.now() - MINUTE_MS), 0)
      assert.equal((await subject.blobs.resume(upload.id))?.offset, 100_000)
      assert.equal(await subject.blobs.expireUploads(Date.now() + MINUTE_MS), 1)
      assert.equal(await subject.blobs.resume(upload.id), undefined)
    })
  })
}
