/** The bzip2 decoder, compared with the program bzip2. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { describe, it } from 'node:test'
import { unpackBzip2 } from '../../../protocol/runtime/bzip2.js'
import { missing, program } from '../../clients/client.js'
import { Random } from '../../support/random.js'

const TEXT = Buffer.from('The quick brown fox jumps over the lazy dog. Zzzzzzzz.')

describe('unpacking bzip2 data', missing(program('bzip2')), () => {
  const contents = {
    'nothing at all': Buffer.alloc(0),
    'a sentence': TEXT,
    'runs of every length': Buffer.concat(Array.from({ length: 600 }, (_, i) => Buffer.alloc(i, i))),
    'four equal bytes at the end': Buffer.from('abbbb'),
    'two megabytes of zeros': Buffer.alloc(2_000_000),
    'noise in several blocks': Buffer.from(new Random(5).bytes(250_000)),
  }
  for (const [what, content] of Object.entries(contents))
    it(`yields what bzip2 has packed: ${what}`, async () => assert.ok((await unpacked(pack(content))).equals(content)))

  it('reads one stream after the other, also beyond the input that it holds at a time', async () => {
    const noise = Buffer.from(new Random(6).bytes(100_000))
    const packed = pack(noise)
    const found = await unpacked(Buffer.concat(Array.from({ length: 50 }, () => packed)))
    assert.ok(found.equals(Buffer.alloc(50 * noise.length, noise)))
  })

  it('refuses data that is cut anywhere, or goes on behind its end', async () => {
    const packed = pack(TEXT)
    for (let length = 0; length < packed.length; length++) await assert.rejects(unpacked(packed.subarray(0, length)))
    await assert.rejects(unpacked(Buffer.concat([packed, Buffer.from('rubbish')])), /no bzip2 header/)
  })

  it('never yields other content without an error when a bit is flipped', async () => {
    const packed = pack(TEXT)
    for (let bit = 0; bit < packed.length * 8; bit += 3) {
      const spoiled = Buffer.from(packed)
      spoiled[bit >> 3] = (spoiled[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      assert.deepEqual(await unpacked(spoiled).catch(() => TEXT), TEXT, `bit ${bit}`)
    }
  })
})

/** With the smallest blocks. */
function pack(input: Buffer): Buffer {
  return execFileSync('bzip2', ['-1'], { input })
}

async function unpacked(packed: Buffer): Promise<Buffer> {
  const chunks = async function* () {
    for (let at = 0; at < packed.length; at += 7001) yield packed.subarray(at, at + 7001)
  }
  const pieces: Buffer[] = []
  for await (const piece of unpackBzip2(chunks())) pieces.push(Buffer.from(piece))
  return Buffer.concat(pieces)
}
