/**
 * Reads a range of LevelDB in batches that begin small. classic-level 3 reserves room for a thousand entries in each iterator, and keeps it,
 * with the last batch, until the garbage collector finds the iterator. The collector does not know of that memory, so the two short ranges
 * that each rendered index reads would add up to hundreds of megabytes.
 */

type KeyOrEntry = string | readonly [key: string, value: string | Uint8Array]

interface LevelIterator<T> {
  nextv(size: number): Promise<T[]>
  seek(target: string): void
  close(): Promise<void>
}

const [FIRST_BATCH, LARGEST_BATCH] = [16, 1000]
/** A last batch with more characters is dropped before the iterator is closed, which costs a trip to the thread pool. */
const LEFT_CHARACTERS = 2048
const AFTER_ALL_KEYS = '\u{10ffff}'

export async function* entriesOf<T extends KeyOrEntry>(iterator: LevelIterator<T>): AsyncGenerator<T> {
  let last: T[] = []
  let end = AFTER_ALL_KEYS
  try {
    for (let size = FIRST_BATCH; ; size = last.length < size ? size : Math.min(LARGEST_BATCH, 4 * size)) {
      const batch = await iterator.nextv(size)
      if (batch.length === 0) break
      last = batch
      for (const entry of batch) yield entry
    }
    end = `${keyOf(last.at(-1) ?? '')}\0`
  } finally {
    if (last.reduce((sum, entry) => sum + lengthOf(entry), 0) > LEFT_CHARACTERS) await dropBatch(iterator, end)
    await iterator.close()
  }
}

/**
 * Reads an empty batch from `end`, which should lie within the range. For a key outside, LevelDB goes to the end of the whole database, and
 * walks through all earlier values of the last key on the main thread. A failure only leaves the memory to the collector. The database may
 * have been closed meanwhile.
 */
async function dropBatch(iterator: LevelIterator<unknown>, end: string): Promise<void> {
  iterator.seek(end)
  await iterator.nextv(1).catch(() => undefined)
}

function keyOf(entry: KeyOrEntry): string {
  return typeof entry === 'string' ? entry : entry[0]
}

function lengthOf(entry: KeyOrEntry): number {
  return typeof entry === 'string' ? entry.length : entry[0].length + entry[1].length
}
