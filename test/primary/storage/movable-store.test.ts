import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { MovableStore, type MoveOptions } from '../../../primary/storage/content/movable-store.js'
import type { Digest, StoredBlob } from '../../../protocol/contract/records/files.js'
import type { Upload } from '../../../protocol/stores/blobs/store.js'
import { assertSame, chunked, readAll, sha256 } from '../../contracts/blobs.js'
import { contentStoreContract } from '../../contracts/content-store.js'
import { MemoryBlobs } from '../../support/memory-blobs.js'

const LIMIT = 1e7
const COUNT = 100

contentStoreContract('movable', async () => ({
  blobs: new MovableStore(new MemoryBlobs(), new MemoryBlobs()),
  restart: async () => undefined,
  close: async () => undefined,
}))

describe('a content store that moves', () => {
  const options = (changes: Partial<MoveOptions> = {}): MoveOptions => ({
    onSwitch: async () => undefined,
    onProgress: () => undefined,
    onDamaged: () => assert.fail('nothing is damaged'),
    signal: new AbortController().signal,
    ...changes,
  })
  const filled = async (blobs: MemoryBlobs): Promise<Map<Digest, Uint8Array>> => {
    const bodies = new Map<Digest, Uint8Array>()
    for (let at = 0; at < COUNT; at++) {
      const bytes = randomBytes(at * 100)
      bodies.set((await blobs.write(chunked(bytes), { limit: LIMIT })).digest, bytes)
    }
    return bodies
  }
  const has = async (blobs: MemoryBlobs, bodies: ReadonlyMap<Digest, Uint8Array>) => {
    for (const [digest, bytes] of bodies)
      assertSame(await readAll(await blobs.open({ digest, size: bytes.length, root: '', hashes: {} })), bytes)
  }

  it('a moved store has every blob at the new place, those that were written at any step of the move included', async () => {
    const [from, to] = [new MemoryBlobs(), new MemoryBlobs()]
    const bodies = await filled(from)
    const store = new MovableStore(from, undefined)
    const writing: Promise<StoredBlob>[] = []
    const write = () => {
      const bytes = randomBytes(50)
      bodies.set(sha256(bytes), bytes)
      writing.push(store.write(chunked(bytes, 10), { limit: LIMIT }))
    }
    const upload = await store.begin()
    await upload.append(chunked(Buffer.from('one ')), { limit: LIMIT })
    let acknowledged = 0
    const moved = await store.move(
      to,
      options({
        onProgress: ({ files }) => files <= 3 * COUNT && write(),
        onSwitch: async () => {
          write()
          await Promise.all(writing)
          acknowledged = writing.length
          write()
        },
      }),
    )
    write()
    await Promise.all(writing)
    assert.ok(acknowledged > COUNT)
    assert.ok(moved.files <= bodies.size, 'no blob is counted twice')
    await has(to, bodies)
    // The upload began at the old place.
    const later = (await store.resume(upload.id)) as Upload
    await later.append(chunked(Buffer.from('two')), { limit: LIMIT })
    const stored = await later.commit({})
    assert.equal(Buffer.from(await readAll(await to.open(stored))).toString(), 'one two')
  })

  it('stays where it is when the move is interrupted, and can be moved again', async () => {
    const [from, to] = [new MemoryBlobs(), new MemoryBlobs()]
    const bodies = await filled(from)
    const store = new MovableStore(from, undefined)
    const stop = new AbortController()
    const interrupted = options({ signal: stop.signal, onProgress: ({ files }) => files === 10 && stop.abort() })
    await assert.rejects(store.move(to, interrupted), { name: 'AbortError' })
    const { digest } = await store.write(chunked(Buffer.from('later')), { limit: LIMIT })
    assert.equal(await from.has(digest), true)
    const failing = options({ onSwitch: () => Promise.reject(new Error('the database is away')) })
    await assert.rejects(store.move(to, failing), /away/)
    const { copied, files } = await store.move(to, options())
    assert.deepEqual([copied, files], [0, COUNT + 1])
    await has(to, bodies)
    assert.equal(await store.has(digest), true)
  })

  it('replaces damaged blobs that an earlier move left at the new place', async () => {
    const [from, to] = [new MemoryBlobs(), new MemoryBlobs()]
    const bodies = await filled(from)
    const store = new MovableStore(from, undefined)
    const [bad = '' as Digest] = [...bodies.keys()].slice(5)
    await to.write(chunked(bodies.get(bad) ?? Buffer.alloc(0)), { limit: LIMIT })
    const unverified = to.unverified.bind(to)
    to.unverified = (digest) => (digest === bad ? chunked(Buffer.from('damaged')) : unverified(digest))
    const { copied } = await store.move(to, options())
    assert.equal(copied, COUNT)
  })

  it('reports damaged blobs and leaves them behind', async () => {
    const [from, to] = [new MemoryBlobs(), new MemoryBlobs()]
    const bodies = await filled(from)
    const [bad = '' as Digest] = bodies.keys()
    const unverified = from.unverified.bind(from)
    from.unverified = (digest) => (digest === bad ? chunked(Buffer.from('damaged')) : unverified(digest))
    const damaged: Digest[] = []
    await new MovableStore(from, undefined).move(to, options({ onDamaged: (digest) => damaged.push(digest) }))
    assert.deepEqual(damaged, [bad])
    bodies.delete(bad)
    await has(to, bodies)
    assert.equal(await to.has(sha256(Buffer.from('damaged'))), false)
  })
})
