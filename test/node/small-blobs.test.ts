/** Small blobs that arrive: fetches are shared and limited, and those for clients do not delay those for peers. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { SmallBlobs } from '../../node/cache/small-blobs.js'
import type { FetchedPiece } from '../../node/mesh/fetching/piece-fetcher.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'

const AT_ONCE = 64
const BYTES: FetchedPiece = { bytes: Buffer.from('x'), source: 'primary' }

function rig() {
  const kept = new Set<Digest>()
  const begun = new Map<string, PromiseWithResolvers<FetchedPiece>>()
  const blobs = new SmallBlobs({ has: (digest) => kept.has(digest), keep: async ({ digest }) => void kept.add(digest) })
  const get = (name: number, of: 'client' | 'peer') =>
    blobs.get(stored(name), of, () => {
      assert.ok(!begun.has(`${name}`), 'fetched twice')
      const fetched = Promise.withResolvers<FetchedPiece>()
      begun.set(`${name}`, fetched)
      return fetched.promise
    })
  return { blobs, kept, begun, get }
}

function stored(name: number): StoredBlob {
  const digest = String(name).padStart(64, '0') as Digest
  return { digest, size: 1, root: digest, hashes: {} }
}

const turn = () => new Promise((resolve) => setImmediate(resolve))

test('a blob that a peer wants is fetched at once, even if many clients wait for a slot', async () => {
  const { blobs, kept, begun, get } = rig()
  const clients = Array.from({ length: AT_ONCE + 10 }, (_, name) => get(name, 'client'))
  await turn()
  assert.equal(begun.size, AT_ONCE)
  const peer = get(AT_ONCE + 5, 'peer')
  await turn()
  assert.equal(begun.size, AT_ONCE + 1)
  begun.get(`${AT_ONCE + 5}`)?.resolve(BYTES)
  assert.equal(await peer, BYTES)
  await turn()
  assert.equal(kept.size, 1)
  while (kept.size < clients.length) {
    for (const { resolve } of begun.values()) resolve(BYTES)
    await turn()
  }
  const got = await Promise.all(clients)
  assert.deepEqual(
    [...got.entries()].filter(([, fetched]) => fetched === undefined).map(([name]) => name),
    [AT_ONCE + 5],
  )
  await blobs.close()
  assert.equal(blobs.size, 0)
})

test('all readers of a blob share its fetch and its failure, and the next reader fetches again', async () => {
  const { begun, get } = rig()
  const all = [get(1, 'client'), get(1, 'client'), get(1, 'peer')]
  await turn()
  begun.get('1')?.reject(new Error('gone'))
  for (const one of all) await assert.rejects(one, /gone/)
  await turn()
  begun.clear()
  const again = get(1, 'peer')
  await turn()
  begun.get('1')?.resolve(BYTES)
  assert.equal(await again, BYTES)
})
