/** Bodies that are compared with a blob which the store has. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { collect, singleChunk } from '../../../protocol/runtime/chunks.js'
import { writeUnlessSame } from '../../../protocol/stores/blobs/compared-write.js'
import { MemoryBlobs } from '../../support/memory-blobs.js'

const KNOWN = Buffer.from('0123456789'.repeat(20_000))
const changed = Buffer.from(KNOWN)
changed.write('x', 150_000)

const BODIES: [what: string, body: Buffer, isWritten: boolean][] = [
  ['the same bytes', KNOWN, false],
  ['a body with another byte', changed, true],
  ['a shorter body', KNOWN.subarray(0, 100_001), true],
  ['a longer body', Buffer.concat([KNOWN, Buffer.from('more')]), true],
  ['an empty body', Buffer.alloc(0), true],
]

for (const [what, body, isWritten] of BODIES)
  it(`${isWritten ? 'writes' : 'does not write'} ${what}`, async () => {
    const blobs = new MemoryBlobs()
    const known = await blobs.write(singleChunk(KNOWN), { limit: KNOWN.length, hashes: ['md5', 'sha1'] })
    let writes = 0
    const write = blobs.write.bind(blobs)
    blobs.write = (...args) => {
      writes++
      return write(...args)
    }
    const parts = async function* () {
      for (let at = 0; at < body.length; at += 7001) yield body.subarray(at, at + 7001)
    }
    const options = { limit: 1_000_000, hashes: ['sha1'] } as const
    const stored = await writeUnlessSame(blobs, known, 'scope', parts(), options)
    assert.deepEqual(stored, await write(singleChunk(body), options))
    assert.equal(writes, Number(isWritten))
    assert.deepEqual(await collect((await blobs.open(stored)).read()), body)
  })
