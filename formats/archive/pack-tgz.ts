/** Writes a .tar.gz archive as a stream, with pax headers (POSIX.1-2001) for long names and large files. Owners are left out. */
import { pipeline, Readable } from 'node:stream'
import { createGzip } from 'node:zlib'
import { copiedChunks, singleChunk } from '../../protocol/runtime/chunks.js'
import type { TarFile } from './tar.js'
import { BLOCK, checksum } from './tar-header.js'

/** A path that ends with a slash stands for a folder. */
export interface PackedFile extends TarFile {
  /** A chunk is valid until the next one is requested. */
  content: AsyncIterable<Uint8Array>
}

export interface PackedLink {
  path: string
  /** For a hard link, the path of an earlier entry. */
  target: string
  isHard: boolean
}

type PackedEntries = Iterable<PackedFile | PackedLink> | AsyncIterable<PackedFile | PackedLink>

export function packedFile(path: string, bytes: Uint8Array): PackedFile {
  return { path, size: bytes.length, modified: 0, isExecutable: false, content: singleChunk(bytes) }
}

/** The entries are requested in order, each after the content of the one before has been read. */
export function packTgz(entries: PackedEntries): AsyncGenerator<Uint8Array, void, undefined> {
  return gzipped(tarOf(entries))
}

export async function* gzipped(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const source = Readable.from(copiedChunks(chunks))
  const stream = createGzip()
  // The stream is read below, and reports its errors there.
  pipeline(source, stream, () => undefined)
  try {
    for await (const chunk of stream) yield chunk as Buffer
  } finally {
    stream.destroy()
    source.destroy()
  }
}

async function* tarOf(entries: PackedEntries): AsyncGenerator<Uint8Array, void, undefined> {
  yield* tarEntries(entries)
  yield Buffer.alloc(2 * BLOCK)
}

/** An uncompressed archive without the blocks that end it. */
export async function* tarEntries(entries: PackedEntries): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const entry of entries) {
    if ('target' in entry) {
      yield headerOf({ ...entry, type: entry.isHard ? '1' : '2', size: 0 })
      continue
    }
    yield headerOf(entry.path.endsWith('/') ? { ...entry, type: '5', isExecutable: true } : { ...entry, type: '0' })
    yield* entry.content
    yield Buffer.alloc(-entry.size & (BLOCK - 1))
  }
}

/** The bytes before and after the content of an archive's last file. */
export function aroundLastFile(path: string, size: number): [head: Buffer, tail: Buffer] {
  return [headerOf({ path, size, type: '0' }), Buffer.alloc((-size & (BLOCK - 1)) + 2 * BLOCK)]
}

interface EntryHeader {
  path: string
  type: string
  size: number
  modified?: number
  isExecutable?: boolean
  target?: string
}

const NAME_BYTES = 100
/** Eleven octal digits. */
const LARGEST_SIZE = 8 ** 11 - 1

function headerOf({ path, type, size, modified = 0, isExecutable = false, target = '' }: EntryHeader): Buffer {
  const extended = [
    ...(Buffer.byteLength(path) > NAME_BYTES ? [paxRecord('path', path)] : []),
    ...(Buffer.byteLength(target) > NAME_BYTES ? [paxRecord('linkpath', target)] : []),
    ...(size > LARGEST_SIZE ? [paxRecord('size', String(size))] : []),
  ].join('')
  const header = Buffer.alloc(BLOCK)
  // A cut name is replaced by the one in the extended header.
  header.write(path, 0, NAME_BYTES)
  const numbers: [at: number, digits: number, value: number][] = [
    [100, 7, isExecutable ? 0o755 : 0o644],
    [108, 7, 0],
    [116, 7, 0],
    [124, 11, size > LARGEST_SIZE ? 0 : size],
    [136, 11, modified],
  ]
  for (const [at, digits, value] of numbers) header.write(value.toString(8).padStart(digits, '0'), at)
  header.write(type, 156)
  header.write(target, 157, NAME_BYTES)
  header.write('ustar\x0000', 257)
  header.write(`${checksum(header).toString(8).padStart(6, '0')}\0 `, 148)
  if (extended === '') return header
  const records = Buffer.from(extended)
  const padding = Buffer.alloc(-records.length & (BLOCK - 1))
  return Buffer.concat([headerOf({ path: 'pax', type: 'x', size: records.length }), records, padding, header])
}

/** A record begins with its own length, digits included. */
function paxRecord(key: string, value: string): string {
  const rest = ` ${key}=${value}\n`
  const bytes = Buffer.byteLength(rest)
  const length = bytes + String(bytes).length
  return `${bytes + String(length).length}${rest}`
}
