/** A part of stored bytes, such as one member of an archive. Reading it costs no more than its own bytes. */
import type { Bytes } from '../../protocol/runtime/bytes.js'

export interface ByteSpan {
  readonly bytes: Bytes
  /** Inclusive. */
  readonly start: number
  /** Exclusive. */
  readonly end: number
}

export function spanOf(bytes: Bytes): ByteSpan {
  return { bytes, start: 0, end: bytes.size }
}

/** The part is cut at the end of the span. */
export function partOf({ bytes, start, end }: ByteSpan, offset: number, size: number): ByteSpan {
  const from = Math.min(end, start + offset)
  return { bytes, start: from, end: Math.min(end, from + size) }
}

export function readSpan({ bytes, start, end }: ByteSpan, signal: AbortSignal): AsyncIterable<Uint8Array> {
  return bytes.read({ start, end }, signal)
}

/** The first bytes of a span, at most `size`. */
export async function beginning(span: ByteSpan, size: number, signal: AbortSignal): Promise<Buffer> {
  const part = partOf(span, 0, size)
  if (part.end === part.start) return Buffer.alloc(0)
  const chunks: Buffer[] = []
  // A chunk is valid only until the next one is requested.
  for await (const chunk of readSpan(part, signal)) chunks.push(Buffer.from(chunk))
  return Buffer.concat(chunks)
}
