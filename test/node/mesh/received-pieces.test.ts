import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { geometryOf, spanOf } from '../../../node/mesh/fetching/pieces.js'
import { ReceivedPieces, type VerifiedPiece } from '../../../node/mesh/fetching/received-pieces.js'
import { hashAt, MerkleTree } from '../../../protocol/contract/log/merkle.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { hashBody } from '../../../protocol/stores/blobs/hashing.js'
import { DiskBlobs } from '../../../protocol/stores/disk/disk.js'

const folder = mkdtempSync(join(tmpdir(), 'cairn-arriving-'))
const disk = new DiskBlobs(folder)
before(() => disk.start())
after(async () => {
  await disk.close()
  rmSync(folder, { recursive: true })
})

test('a piece can be read and sent while it is being written; readers get a copy, peers the buffer itself', async () => {
  const blob = randomBytes(1_000_000)
  const { stored, leaves } = await hashBody(singleChunk(blob), { limit: blob.length })
  const geometry = geometryOf(blob.length)
  const arriving = new ReceivedPieces(await disk.partial(stored), geometry)
  const verified = (index: number): VerifiedPiece => {
    const { start, end, first, count } = spanOf(geometry, index)
    const memory = Buffer.from(blob.subarray(start, end))
    const own = Buffer.concat(Array.from({ length: count }, (_, at) => hashAt(leaves, first + at)))
    return { bytes: memory, leaves: own, proof: new MerkleTree(leaves).proof(first, count), memory }
  }
  const [read, passed] = [verified(0), verified(1)]
  const written = Promise.all([arriving.keep(0, read), arriving.keep(1, passed)])
  const into = Buffer.alloc(100)
  const chunk = await arriving.read(50, 150, into)
  const { first, count } = spanOf(geometry, 1)
  const piece = await arriving.piece(first, count)
  await written
  assert.equal(chunk?.buffer, into.buffer)
  assert.deepEqual(into, blob.subarray(50, 150))
  assert.ok(read.memory, 'it may be used again')
  assert.equal(piece?.bytes, passed.bytes)
  assert.equal(passed.memory, undefined)
  await arriving.close()
})
