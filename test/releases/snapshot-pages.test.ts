/** Paged blobs, compared with a sorted list in memory. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { byBytes } from '../../protocol/runtime/byte-order.js'
import { type PagedEntry, PageReader, writePages } from '../../protocol/stores/snapshots/pages.js'
import { MemoryBlobs } from '../support/memory-blobs.js'

async function written(entries: PagedEntry[]) {
  const blobs = new MemoryBlobs()
  const blob = await writePages(
    blobs,
    (async function* () {
      yield entries
    })(),
  )
  const reader = new PageReader()
  const counted = { reads: 0 }
  const open = () => {
    counted.reads++
    return blobs.open(blob)
  }
  const read = async (prefix: string, from?: string) => {
    const found: PagedEntry[] = []
    for await (const entry of reader.entries(blob, open, prefix, from)) found.push(entry)
    return found
  }
  return { read, counted }
}

it('a paged blob gives the entries of any range, across pages and in byte order', async () => {
  const keys = ['a\n', 'b\0', '\uffff', '\u{1f332}'].flatMap((start) => Array.from({ length: 50 }, (_, i) => start + i))
  const entries = keys.sort(byBytes).map((key): PagedEntry => [key, JSON.stringify(key.repeat(1500))])
  const { read, counted } = await written(entries)
  assert.equal((await read('b\x0025')).length, 1)
  assert.ok(counted.reads <= 3, 'a look-up reads the index and no more than two pages')
  for (const entry of entries) assert.deepEqual((await read(entry[0]))[0], entry)
  for (const [prefix, from] of [
    ['', ''],
    ['b', 'a'],
    ['\uffff', '\uffff3'],
    ['', '\u{1f332}9'],
    ['c', 'c'],
  ] as const) {
    const expected = entries.filter(([key]) => key.startsWith(prefix) && byBytes(key, from) >= 0)
    assert.deepEqual(await read(prefix, from), expected)
  }
})

it('a paged blob may be empty', async () => {
  assert.deepEqual(await (await written([])).read(''), [])
})
