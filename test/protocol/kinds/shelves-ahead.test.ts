/** Which shelves of a section are fetched before their reader comes. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import type { Digest } from '../../../protocol/contract/records/files.js'
import { type LinkedShelf, ShelvesAhead } from '../../../protocol/registry/kinds/remote/shelves-ahead.js'
import { BufferedBytes } from '../../../protocol/stores/disk/disk-bytes.js'

/** Returns the numbers of the fetched shelves. Shelf 10 is held already. */
async function fetchedAfter(read: readonly number[]): Promise<number[]> {
  const shelves = Array.from({ length: 100 }, (_, at): LinkedShelf => ({ blob: blobOf(at) }))
  for (const [at, next] of shelves.slice(1).entries()) Object.assign(shelves[at] ?? {}, { next })
  const fetched: number[] = []
  const ahead = new ShelvesAhead(
    {
      has: async (digest) => digest === blobOf(10).digest,
      open: async ({ digest }) => {
        fetched.push(Number(digest))
        return new BufferedBytes(Buffer.of(1), 'primary')
      },
    },
    'scope',
  )
  for (const at of read) ahead.note(shelves[at] ?? assert.fail())
  await setImmediate()
  return fetched
}

function blobOf(number: number): LinkedShelf['blob'] {
  return { digest: String(number) as Digest, size: 1, root: '', hashes: {} }
}

const from = (first: number, last: number) => Array.from({ length: last - first + 1 }, (_, at) => first + at)

test('a reader of single packages causes no further shelf to be fetched', async () => {
  assert.deepEqual(await fetchedAfter([7, 50, 51, 3, 90, 20]), [])
})

test('the 32 shelves ahead of a reader of the whole section are fetched once, whatever others read meanwhile', async () => {
  assert.deepEqual(await fetchedAfter([0, 1, 70, 2, 3, 50, 4]), [...from(3, 9), ...from(11, 36)])
  assert.deepEqual(await fetchedAfter(from(95, 99)), [98, 99])
})
