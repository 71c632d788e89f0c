import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { describe, it } from 'node:test'
import { PieceRequests } from '../../primary/storage/content/piece-requests.js'
import { LEAF_BYTES, MerkleTree } from '../../protocol/contract/log/merkle.js'
import type { Digest, StoredBlob } from '../../protocol/contract/records/files.js'
import type { WantedLeaves } from '../../protocol/contract/wire/wanted.js'
import { leavesOf } from '../../protocol/stores/blobs/hashing.js'

const bytes = randomBytes(3 * LEAF_BYTES + 10)
const tree = new MerkleTree(leavesOf(bytes))
const stored: StoredBlob = {
  digest: createHash('sha256').update(bytes).digest('hex') as Digest,
  size: bytes.length,
  root: Buffer.from(tree.root).toString('hex'),
  hashes: {},
}
const second = { bytes: bytes.subarray(LEAF_BYTES, 2 * LEAF_BYTES), proof: tree.proof(1, 1) }
/** A deadline that keeps the process alive, which `AbortSignal.timeout` does not. */
function ask(requests: PieceRequests, ms = 60_000): Promise<Uint8Array | undefined> {
  const stop = new AbortController()
  const timer = setTimeout(() => stop.abort(), ms)
  return requests.fetch(stored, 'scope', LEAF_BYTES, 2 * LEAF_BYTES, stop.signal).finally(() => clearTimeout(timer))
}

describe('requesting lost pieces from nodes', () => {
  it('asks nodes that may have the blob, and accepts a piece only with a valid proof', async () => {
    const requests = new PieceRequests()
    const told: WantedLeaves[] = []
    requests.listen(() => false)
    requests.listen((wanted) => told.push(wanted) > 0)
    const asked = ask(requests)
    const { digest, size, root } = stored
    assert.deepEqual(told, [{ scope: 'scope', digest, size, root, first: 1, count: 1 }])
    const spoiled = { ...second, bytes: second.bytes.map((byte, at) => (at === 0 ? byte ^ 1 : byte)) }
    for (const [first, piece] of [
      [1, spoiled] as const,
      [2, second] as const,
      [1, { ...second, proof: second.proof.subarray(32) }] as const,
    ])
      assert.equal(requests.receive({ digest: stored.digest, first }, piece), false)
    assert.equal(requests.receive({ digest: stored.digest, first: 1 }, second), true)
    assert.deepEqual(Buffer.from((await asked) ?? []), second.bytes)
    assert.equal(requests.receive({ digest: stored.digest, first: 1 }, second), false)
  })

  it('gives one answer to all concurrent requests for a piece', async () => {
    const requests = new PieceRequests()
    requests.listen(() => true)
    const both = [ask(requests), ask(requests)]
    requests.receive({ digest: stored.digest, first: 1 }, second)
    for (const asked of both) assert.equal((await asked)?.length, LEAF_BYTES)
  })

  it('does not wait without connected nodes, nor again shortly after no node had the piece', async () => {
    const requests = new PieceRequests()
    assert.equal(await ask(requests), undefined)
    const other = new PieceRequests()
    let told = 0
    other.listen(() => ++told > 0)
    assert.equal(await ask(other, 20), undefined)
    assert.equal(await ask(other), undefined)
    assert.equal(told, 1)
  })

  it('asks more nodes when the first ones do not answer', async () => {
    const requests = new PieceRequests()
    let told = 0
    for (let i = 0; i < 10; i++) requests.listen(() => ++told > 0)
    const asked = ask(requests)
    assert.equal(told, 3)
    while (told < 10) await new Promise((resolve) => setTimeout(resolve, 20))
    requests.receive({ digest: stored.digest, first: 1 }, second)
    assert.ok(await asked)
  })
})
