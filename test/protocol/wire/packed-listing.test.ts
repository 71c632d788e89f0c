/** Listings as they cross the line. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { brotliCompressSync } from 'node:zlib'
import { packListing, unpackListing } from '../../../protocol/contract/wire/packed-listing.js'
import { collect } from '../../../protocol/runtime/chunks.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { BufferedBytes } from '../../../protocol/stores/disk/disk-bytes.js'

const bytesOf = (text: string | undefined) =>
  text === undefined ? undefined : new BufferedBytes(Buffer.from(text), 'cache')
const line = (i: number) => `["1.0.${i}"]\t{"integrity":"${sha256(String(i))}","text":"${'x'.repeat(100)}"}\n`
const lines = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => line(from + i)).join('')

async function cross(text: string, base?: string): Promise<number> {
  const listing = new BufferedBytes(Buffer.from(text), 'cache')
  const packed = await packListing(listing, bytesOf(base))
  assert.equal((await collect(unpackListing(packed, listing.size, bytesOf(base)))).toString(), text)
  return packed.length / listing.size
}

describe('a packed listing', () => {
  it('a listing is compressed without a base', async () => {
    assert.ok((await cross(`{}\n${lines(0, 3000)}`)) < 0.25)
  })

  it('a listing costs a thousandth of its size when it has gained a version and lost another', async () => {
    assert.ok(
      (await cross(`{"latest":2}\n${lines(0, 100)}${lines(101, 3001)}`, `{"latest":1}\n${lines(0, 3000)}`)) < 0.001,
    )
  })

  it('a listing is rebuilt from lines in any order, of any length, and without a last line break', async () => {
    const long = 'ü'.repeat(1_200_000)
    await cross(`${lines(5, 9)}${long}\n${lines(0, 5)}${lines(0, 5)}\n\nend`, `${long}\n${lines(0, 9)}`)
    await cross(lines(0, 3), '')
  })

  it('a packed listing is refused if it is longer or shorter than announced, or reaches beyond its base', async () => {
    const packed = await packListing(new BufferedBytes(Buffer.from('four'), 'cache'), undefined)
    const copy = brotliCompressSync(Buffer.from([1, 0, 0, 0, 4, 0, 0, 0, 1]))
    for (const [bytes, size, base] of [
      [packed, 3],
      [packed, 5],
      [copy, 4],
      [copy, 4, 'four'],
    ] as const)
      await assert.rejects(collect(unpackListing(bytes, size, bytesOf(base))), { kind: 'corrupt' })
  })
})
