/**
 * Sorted keys with JSON values in one blob. The blob consists of compressed pages and ends with an index of their first keys, so a look-up
 * reads one page. A page is its keys as a JSON array, followed by one value on each line.
 */
import { promisify } from 'node:util'
import { brotliCompress, brotliDecompressSync, constants } from 'node:zlib'
import { LRUCache } from 'lru-cache'
import type { PagedBlob } from '../../contract/records/repositories.js'
import { byBytes } from '../../runtime/byte-order.js'
import type { Bytes } from '../../runtime/bytes.js'
import { collect } from '../../runtime/chunks.js'
import type { Blobs } from '../blobs/store.js'

export type PagedEntry = [key: string, json: string]

/** In the index, the values are the offsets of the pages. */
interface EntryPage {
  keys: string[]
  values: string[]
  /** Approximate memory use. */
  bytes: number
}

/** Characters after which a page ends. */
const PAGE_LENGTH = 64 * 1024
const CACHE_BYTES = 32 * 1024 * 1024
const BYTES_PER_ENTRY = 80
/** Most of a page is hashes, which more effort does not make smaller. */
const FAST = { params: { [constants.BROTLI_PARAM_QUALITY]: 4 } }

/** `batches`: all entries in the byte order of their keys. */
export async function writePages(
  blobs: Pick<Blobs, 'write'>,
  batches: AsyncIterable<readonly PagedEntry[]>,
): Promise<PagedBlob> {
  let indexAt = 0
  async function* body(): AsyncGenerator<Uint8Array, void, undefined> {
    const index: PagedEntry[] = []
    for await (const entries of inPages(batches)) {
      const bytes = await encode(entries)
      index.push([entries[0]?.[0] ?? '', String(indexAt)])
      indexAt += bytes.length
      yield bytes
    }
    yield await encode(index)
  }
  const stored = await blobs.write(body(), { limit: Number.MAX_SAFE_INTEGER })
  return { ...stored, indexAt }
}

/** Reads any number of paged blobs, with one limit for the pages in memory. */
export class PageReader {
  readonly #pages = new LRUCache<string, EntryPage>({ maxSize: CACHE_BYTES, sizeCalculation: ({ bytes }) => bytes })
  readonly #reading = new Map<string, Promise<EntryPage>>()

  /** The entries whose keys begin with `prefix` and do not come before `from`, in order. */
  async *entries(
    blob: PagedBlob,
    open: () => Promise<Bytes>,
    prefix: string,
    from = prefix,
  ): AsyncGenerator<PagedEntry, void, undefined> {
    const least = byBytes(from, prefix) > 0 ? from : prefix
    const index = await this.#page(blob, open, blob.indexAt, blob.size)
    const first = firstFrom(index.keys, least)
    for (let at = index.keys[first] === least ? first : Math.max(0, first - 1); at < index.keys.length; at++) {
      const end = Number(index.values[at + 1] ?? blob.indexAt)
      const { keys, values } = await this.#page(blob, open, Number(index.values[at]), end)
      for (let i = firstFrom(keys, least); i < keys.length; i++) {
        const key = keys[i] ?? ''
        if (!key.startsWith(prefix)) return
        yield [key, values[i] ?? '']
      }
    }
  }

  #page({ digest }: PagedBlob, open: () => Promise<Bytes>, start: number, end: number): EntryPage | Promise<EntryPage> {
    const name = `${start} ${digest}`
    const known = this.#pages.get(name) ?? this.#reading.get(name)
    if (known) return known
    const read = async () => {
      const page = decode(await collect((await open()).read({ start, end }), end - start))
      this.#pages.set(name, page)
      return page
    }
    const reading = read().finally(() => this.#reading.delete(name))
    this.#reading.set(name, reading)
    return reading
  }
}

async function* inPages(batches: AsyncIterable<readonly PagedEntry[]>): AsyncGenerator<PagedEntry[], void, undefined> {
  let page: PagedEntry[] = []
  let length = 0
  for await (const batch of batches)
    for (const entry of batch) {
      page.push(entry)
      length += entry[0].length + entry[1].length
      if (length < PAGE_LENGTH) continue
      yield page
      page = []
      length = 0
    }
  if (page.length > 0) yield page
}

function encode(entries: readonly PagedEntry[]): Promise<Buffer> {
  const keys = JSON.stringify(entries.map(([key]) => key))
  return promisify(brotliCompress)([keys, ...entries.map(([, json]) => json)].join('\n'), FAST)
}

function decode(compressed: Uint8Array): EntryPage {
  const text = brotliDecompressSync(compressed).toString('utf8')
  const [keys = '[]', ...values] = text.split('\n')
  return { keys: JSON.parse(keys) as string[], values, bytes: text.length + BYTES_PER_ENTRY * values.length }
}

/** The position of the first key that does not come before `least`. */
function firstFrom(keys: readonly string[], least: string): number {
  let [low, high] = [0, keys.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if (byBytes(keys[middle] ?? '', least) < 0) low = middle + 1
    else high = middle
  }
  return low
}
