/**
 * A rendered index in the form that a client has requested, uncompressed or gzip. It is created once and sent many times, so its headers
 * are frozen, and are checked and formatted only once (reply-head.ts). Its date is that of its package, which does not tell when rules,
 * rights or the members of a virtual repository changed it.
 */
import { createHash } from 'node:crypto'
import { compressed, compressedStream, gzipHeaders, identityHeaders, isCompressible } from './compress.js'
import { type Gathered, gather } from './gather.js'
import type { Reply } from './reply.js'

export interface PreparedReply {
  readonly reply: Reply & { body: Uint8Array }
  /** Approximate memory use in bytes. */
  readonly size: number
  /** Path of the file in the repository whose contents these are. */
  readonly file: string | undefined
}

export interface UnpreparedIndex {
  /** An ETag among them takes the place of the one that follows from the body. */
  headers: Record<string, string>
  body: Parameters<typeof gather>[0]
  file?: string | undefined
  /** Identifies the contents. It becomes a weak ETag if the body is streamed. */
  key: string
}

/** In bytes: the headers, their text, and the objects around them. */
const OVERHEAD = 1024

/** Returns a reply with a stream if the body, as it would be sent, has more than `limitBytes`. */
export async function prepareReply(
  index: UnpreparedIndex,
  { isGzipWanted, limitBytes }: { isGzipWanted: boolean; limitBytes: number },
): Promise<PreparedReply | Reply> {
  const gathered = await gather(index.body, limitBytes)
  const compressible = isCompressible({ status: 200, headers: index.headers, body: sampleOf(gathered) })
  const isGzip = compressible && isGzipWanted
  const hash = createHash('sha256')
  const body = await encode(gathered, (bytes) => hash.update(bytes), isGzip, limitBytes)
  // Two versions of Cairn may render the same index differently, so the strong ETag is derived from the bytes.
  const etag = 'whole' in body ? tagOf(hash) : `W/${tagOf(createHash('sha256').update(index.key))}`
  const own = { etag, ...index.headers }
  const headers = isGzip ? gzipHeaders(own) : compressible ? identityHeaders(own) : own
  return 'whole' in body
    ? preparedOf(headers, alone(body.whole), index.file)
    : { status: 200, headers, isDateWeak: true, body: body.stream }
}

/** The headers and the body must not be changed afterwards. */
export function preparedOf(headers: Record<string, string>, body: Uint8Array, file: string | undefined): PreparedReply {
  const reply = { status: 200, headers: Object.freeze(headers), isDateWeak: true, body } as const
  return { reply, size: OVERHEAD + body.byteLength, file }
}

/** A stream counts as large enough to be compressed. */
function sampleOf(body: Gathered): Uint8Array {
  return 'whole' in body ? body.whole : new Uint8Array(2048)
}

/** `see` gets all uncompressed bytes, unless the result is a stream. An index that is too large may fit once it is compressed. */
async function encode(
  body: Gathered,
  see: (bytes: Uint8Array) => void,
  isGzip: boolean,
  limitBytes: number,
): Promise<Gathered> {
  if ('stream' in body) return isGzip ? gather(compressedStream(body.stream, see), limitBytes) : body
  see(body.whole)
  return isGzip ? { whole: await compressed(body.whole) } : body
}

function tagOf(hash: ReturnType<typeof createHash>): string {
  return `"${hash.digest('base64url').slice(0, 27)}"`
}

/** Copies the bytes if they are a view of a larger buffer, which would otherwise stay in memory. */
function alone(bytes: Uint8Array): Uint8Array {
  return bytes.byteLength === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes)
}
