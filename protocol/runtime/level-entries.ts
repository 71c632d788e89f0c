/**
 * Reads a range of LevelDB in batches that begin small. classic-level 3 reserves room for a thousand entries in each iterator, and keeps it,
 * with the last batch, until the garbage collector finds the iterator. The collector does not know of that memory, so the two short ranges
 * that each rendered index reads would add up to hundreds of megabytes.
 */

interface LevelIterator<T> {
  nextv(size: number): Promise<T[]>
  seek(target: string): void
  close(): Promise<void>
}

const [FIRST_BATCH, LARGEST_BATCH] = [16, 1000]
/** A last batch with more characters is dropped before the iterator is closed, which costs a trip to the thread pool. */
const LEFT_CHARACTERS = 2048
const AFTER_ALL_KEYS = '\u{10ffff}'

export async function* entriesOf<T>(iterator: LevelIterator<T>, lengthOf: (entry: T) => number): AsyncGenerator<T> {
  let last: T[] = []
  try {
    for (let size = FIRST_BATCH; ; size = last.length < size ? size : Math.min(LARGEST_BATCH, 4 * size)) {
      const batch = await iterator.nextv(size)
      if (batch.length === 0) return
      last = batch
      for (const entry of batch) yield entry
    }
  } finally {
    if (last.reduce((sum, entry) => sum + lengthOf(entry), 0) > LEFT_CHARACTERS) await dropBatch(iterator)
    await iterator.close()
  }
}

/** A failure only leaves the memory to the collector. The database may have been closed meanwhile. */
async function dropBatch(iterator: LevelIterator<unknown>): Promise<void> {
  iterator.seek(AFTER_ALL_KEYS)
  await iterator.nextv(1).catch(() => undefined)
}
