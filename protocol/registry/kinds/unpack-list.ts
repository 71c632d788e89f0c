/** Unpacks lists of packages while they are read. What Node cannot unpack goes through a thread of its own. */
import { PassThrough, pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import type { Bytes } from '../../runtime/bytes.js'
import { copiedChunks } from '../../runtime/chunks.js'
import { type Packing, Unpacking } from '../../runtime/unpacking.js'

/** From the least effort to the most. */
const FORMS = ['gz', '', 'zst', 'xz', 'bz2'] as const
type Form = (typeof FORMS)[number]

/** undefined: none can be unpacked here. */
export function easiestForm<T extends { path: string }>(files: readonly T[]): T | undefined {
  return FORMS.map((form) => files.find(({ path }) => formOf(path) === form)).find((file) => file !== undefined)
}

export async function* unpackList(path: string, bytes: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
  if (formOf(path) !== undefined) yield* unpackStream(path, bytes.read())
}

/** Unpacks gzip, xz, zstd or bzip2, as the ending of the name says. Anything else passes as it is. */
export function unpackStream(name: string, packed: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  const form = formOf(name)
  if (!form) return packed
  return form === 'gz' ? gunzip(packed) : unpackInThread(form, packed)
}

function formOf(path: string): Form | undefined {
  const [, ending = ''] = /\.(gz|xz|zst|bz2|lzma|zck)$/.exec(path) ?? []
  return FORMS.find((form) => form === ending)
}

async function* gunzip(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const stream = createGunzip({ chunkSize: 256 * 1024 })
  // A failure of the source ends the stream, and reaches the reader.
  pipeline(Readable.from(copiedChunks(packed), { objectMode: false }), stream, () => undefined)
  yield* stream as AsyncIterable<Uint8Array>
}

async function* unpackInThread(
  packing: Packing,
  packed: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  // A few bytes can unpack to gigabytes, so the thread waits until each part has been read.
  const parts = new PassThrough()
  const unpacking = new Unpacking(packing, (part) => new Promise((resolve) => parts.write(part, () => resolve())))
  const feed = async () => {
    for await (const chunk of packed) await unpacking.write(chunk)
    await unpacking.end()
    parts.end()
  }
  feed().catch((error: Error) => parts.destroy(error))
  try {
    yield* parts as AsyncIterable<Uint8Array>
  } finally {
    unpacking.close()
  }
}
