/** When a file that arrives from an upstream leaves its stream for the mesh. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { it } from 'node:test'
import { handedOver } from '../../../node/link/handed-over.js'
import { BufferedBytes } from '../../../protocol/blobs/disk-bytes.js'
import type { StoredBlob } from '../../../protocol/records/files.js'
import { collect } from '../../../protocol/runtime/chunks.js'

const [CHUNK, CHUNKS] = [500_000, 10]
const FILE = randomBytes(CHUNK * CHUNKS)

/** Returns how many chunks came from the stream. */
async function streamed({ chunkMs = 1000, recordAfter = 2, isInMesh = true }): Promise<number> {
  let sent = 0
  async function* stream(): AsyncGenerator<Uint8Array> {
    while (sent < CHUNKS) yield FILE.subarray(sent * CHUNK, ++sent * CHUNK)
  }
  const body = handedOver(stream(), {
    record: async () => (sent < recordAfter ? undefined : ({ size: FILE.length } as StoredBlob)),
    open: async () => (isInMesh ? new BufferedBytes(FILE, 'peer') : Promise.reject(new Error('No source has it'))),
    now: () => sent * chunkMs,
  })
  assert.ok(FILE.equals(await collect(body, FILE.length)))
  return sent
}

it('a slow stream is left as soon as its file has a record', async () => {
  assert.equal(await streamed({}), 2)
})

it('a stream is kept if it is fast or mostly done, or if the mesh lacks its file', async () => {
  for (const stream of [{ chunkMs: 250 }, { recordAfter: 6 }, { isInMesh: false }])
    assert.equal(await streamed(stream), CHUNKS)
})
