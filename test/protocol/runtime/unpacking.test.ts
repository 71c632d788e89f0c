/** Unpacking in a thread of its own: any chunks, whole data only, and an end when its reader refuses to go on. */

import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { unpackList } from '../../../protocol/registry/kinds/unpack-list.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { type Packing, Unpacking } from '../../../protocol/runtime/unpacking.js'
import { xz, zstd } from '../../support/packing.js'

const CONTENT = Buffer.from(Array.from({ length: 1_200_000 }, (_, i) => (i * i) % 251))

for (const [packing, pack] of [
  ['xz', xz],
  ['zst', zstd],
] as const)
  describe(`unpacking ${packing} data`, () => {
    it('yields the content, whatever the chunks, also of many archives at once', async () => {
      const packed = pack(CONTENT)
      const sizes = [50_000, 70_000, 1_000_000, packed.length, ...Array.from({ length: 16 }, () => 300_000)]
      for (const found of await Promise.all(sizes.map((size) => unpacked(packing, packed, size))))
        assert.ok(found.equals(CONTENT))
      assert.equal(String(await unpacked(packing, pack(Buffer.from('short')), 1)), 'short')
    })

    it('refuses data that is truncated, or goes on behind its end', async () => {
      const packed = pack(Buffer.from('some text'))
      for (const broken of [
        packed.subarray(0, -1),
        packed.subarray(0, 9),
        Buffer.alloc(0),
        Buffer.concat([packed, Buffer.from('rubbish!')]),
      ])
        await assert.rejects(unpacked(packing, broken, 1000), { kind: 'invalid', code: 'invalid_archive' })
    })

    it('ends with the error that its reader throws', async () => {
      const unpacking = new Unpacking(packing, () => {
        throw new Error('no further')
      })
      await assert.rejects(async () => {
        for (;;) await unpacking.write(pack(CONTENT))
      }, /no further/)
      unpacking.close()
    })
  })

describe('the memory that unpacking takes', () => {
  it('two archives that need a window of 128 MiB are unpacked at a time, and others pass them', async () => {
    const wide = zstd(Buffer.alloc(600_000))
    wide[5] = 17 << 3
    const begun = new Set<Unpacking>()
    const [two, three] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const all = Array.from({ length: 3 }, () => {
      const unpacking: Unpacking = new Unpacking('zst', () => {
        if (begun.add(unpacking).size === 2) two.resolve()
        if (begun.size === 3) three.resolve()
      })
      return unpacking
    })
    try {
      await Promise.all(all.map((unpacking) => unpacking.write(wide)))
      for (const unpacking of all) unpacking.end().catch(() => undefined)
      await two.promise
      assert.ok((await unpacked('zst', zstd(CONTENT), 300_000)).equals(CONTENT))
      assert.equal(begun.size, 2)
      for (const unpacking of [...begun]) unpacking.close()
      await three.promise
    } finally {
      for (const unpacking of all) unpacking.close()
    }
  })

  it('a list is unpacked no faster than it is read', async () => {
    // Each block has four bytes, and unpacks to 128 KiB of zeros: 512 MiB in all.
    const frame = zstd(Buffer.alloc(128 * 1024))
    const blocks = Buffer.alloc(4 * 4096, frame.subarray(6, 10))
    const list = Buffer.concat([frame.subarray(0, 6), blocks, frame.subarray(10)])
    const before = process.memoryUsage().arrayBuffers
    for await (const _ of unpackList('Packages.zst', { size: 0, source: 'cache', read: () => singleChunk(list) })) {
      assert.ok(process.memoryUsage().arrayBuffers - before < 64 * 1024 * 1024)
      break
    }
  })
})

async function unpacked(packing: Packing, packed: Buffer, chunk: number): Promise<Buffer> {
  const parts: Buffer[] = []
  const unpacking = new Unpacking(packing, (part) => void parts.push(Buffer.from(part)))
  try {
    for (let at = 0; at < packed.length; at += chunk) await unpacking.write(packed.subarray(at, at + chunk))
    await unpacking.end()
    return Buffer.concat(parts)
  } finally {
    unpacking.close()
  }
}
