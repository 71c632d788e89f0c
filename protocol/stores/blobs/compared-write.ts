/** Stores a body that probably is a blob which is here: it is compared with the blob, and written only if they differ. */

import type { HashName, StoredBlob } from '../../contract/records/files.js'
import { bounded } from '../../runtime/bounded.js'
import type { Bytes } from '../../runtime/bytes.js'
import type { Blobs, WriteOptions } from './store.js'

/** Bodies that are known to be a whole blob. */
const WHOLE = new WeakMap<AsyncIterable<Uint8Array>, StoredBlob>()

/** Says that a body, which nobody has begun to read, has exactly the bytes of a blob. It then need not be compared. */
export function wholeBlob(blob: StoredBlob, body: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  WHOLE.set(body, blob)
  return body
}

export async function writeUnlessSame(
  blobs: Blobs,
  known: StoredBlob,
  scope: string,
  body: AsyncIterable<Uint8Array>,
  options: WriteOptions & { length?: number },
): Promise<StoredBlob> {
  const { hashes = [], limit, length = known.size, signal } = options
  const whole = WHOLE.get(body)
  if (whole && whole.size <= limit && hasAll(whole, hashes)) return withOnly(whole, hashes)
  if (length !== known.size || known.size > limit || !hasAll(known, hashes)) return blobs.write(body, options)
  const bytes = await blobs.open(known, scope)
  const unread = bounded(body, limit, signal)
  try {
    const other = await firstDifference(bytes, unread, signal)
    if (other) return await blobs.write(joined(bytes, other, unread), options)
    return withOnly(known, hashes)
  } finally {
    await unread.return()
  }
}

function hasAll(blob: StoredBlob, hashes: readonly HashName[]): boolean {
  return hashes.every((name) => blob.hashes[name] !== undefined)
}

function withOnly(blob: StoredBlob, hashes: readonly HashName[]): StoredBlob {
  return { ...blob, hashes: Object.fromEntries(hashes.map((name) => [name, blob.hashes[name]])) }
}

interface Difference {
  /** The number of bytes that are the same. */
  offset: number
  /** The next bytes of the body. Valid until more of it is read. */
  chunk: Uint8Array
}

/** undefined: the body is the same. */
async function firstDifference(
  bytes: Bytes,
  body: AsyncGenerator<Uint8Array, void, undefined>,
  signal: AbortSignal | undefined,
): Promise<Difference | undefined> {
  const stored = bytes.read(undefined, signal)[Symbol.asyncIterator]()
  let part: Uint8Array = new Uint8Array()
  let offset = 0
  try {
    for (let next = await body.next(); !next.done; next = await body.next())
      for (let chunk = next.value; chunk.length > 0;) {
        if (part.length === 0) {
          const more = await stored.next()
          if (more.done) return { offset, chunk }
          part = more.value
        }
        const size = Math.min(part.length, chunk.length)
        if (Buffer.compare(part.subarray(0, size), chunk.subarray(0, size)) !== 0) return { offset, chunk }
        part = part.subarray(size)
        chunk = chunk.subarray(size)
        offset += size
      }
    return offset === bytes.size ? undefined : { offset, chunk: new Uint8Array() }
  } finally {
    await stored.return?.()
  }
}

async function* joined(
  bytes: Bytes,
  { offset, chunk }: Difference,
  rest: AsyncGenerator<Uint8Array, void, undefined>,
): AsyncGenerator<Uint8Array, void, undefined> {
  if (offset > 0) yield* bytes.read({ start: 0, end: offset })
  yield chunk
  yield* rest
}
