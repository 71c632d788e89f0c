/** Reads the files of a tar archive one after the other, each as a stream. The archive can be packed with gzip. */
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { InflateMeter, type TgzLimits } from './gunzip.js'
import { type TarFile, TarReader, type TarVisitor } from './tar.js'
import { brokenArchive } from './tar-header.js'
import { readRange } from './zip-range.js'

export interface StreamedFile extends TarFile {
  /** Can be read until the next file is requested. A chunk is valid until the next one is requested. */
  content: AsyncIterable<Uint8Array>
}

/** `link` and `folder` are called as in a `TarVisitor`, before the file that follows their entry is yielded. Throws `invalid`. */
export async function* readTarFiles(
  bytes: Bytes,
  limits: TgzLimits,
  signal?: AbortSignal,
  link?: TarVisitor['link'],
  folder?: TarVisitor['folder'],
): AsyncGenerator<StreamedFile, void, undefined> {
  const parts = readParts(bytes, limits, signal, { ...(link && { link }), ...(folder && { folder }) })
  try {
    let next = await parts.next()
    while (!next.done) {
      const file = next.value
      if (file instanceof Uint8Array) throw new Error('a part arrived before its file')
      const content = async function* () {
        for (next = await parts.next(); !next.done && next.value instanceof Uint8Array; next = await parts.next())
          yield next.value
      }
      yield { ...file, content: content() }
      while (!next.done && (next.value === file || next.value instanceof Uint8Array)) next = await parts.next()
    }
  } finally {
    await parts.return()
  }
}

/** Yields each file, followed by the parts of its content. */
async function* readParts(
  bytes: Bytes,
  { tar, inflate }: TgzLimits,
  signal: AbortSignal | undefined,
  others: Pick<TarVisitor, 'link' | 'folder'>,
): AsyncGenerator<TarFile | Uint8Array, void, undefined> {
  let found: (TarFile | Uint8Array)[] = []
  const reader = new TarReader(
    {
      file: (file) => void found.push(file),
      content: () => undefined,
      part: (_, part) => void found.push(part),
      ...others,
    },
    tar,
  )
  const start = await readRange(bytes, 0, Math.min(2, bytes.size), signal)
  const isPacked = start[0] === 0x1f && start[1] === 0x8b
  const content = bytes.read(undefined, signal)
  for await (const chunk of isPacked ? gunzip(content, new InflateMeter(inflate)) : content) {
    reader.write(chunk)
    yield* found
    found = []
  }
  reader.end()
  yield* found
}

async function* gunzip(
  packed: AsyncIterable<Uint8Array>,
  meter: InflateMeter,
): AsyncGenerator<Uint8Array, void, undefined> {
  const source = Readable.from(metered(packed, meter))
  const stream = createGunzip({ chunkSize: 64 * 1024 })
  // The stream is read below, and reports its errors there.
  pipeline(source, stream, () => undefined)
  try {
    for await (const chunk of stream) {
      meter.wrote((chunk as Buffer).length)
      yield chunk as Buffer
    }
  } catch (cause) {
    const isDamaged = cause instanceof Error && 'code' in cause && String(cause.code).startsWith('Z_')
    throw isDamaged ? brokenArchive('is not whole gzip data', cause) : cause
  } finally {
    stream.destroy()
    source.destroy()
  }
}

/** Copies each chunk, because a stream reads ahead. */
async function* metered(
  chunks: AsyncIterable<Uint8Array>,
  meter: InflateMeter,
): AsyncGenerator<Buffer, void, undefined> {
  for await (const chunk of chunks) {
    meter.read(chunk.length)
    yield Buffer.from(chunk)
  }
}
