/**
 * The encoding of log entries and checkpoints, used in the primary's feed, in gossip, and between peers. Frames:
 *
 *     u32 length of what follows | u8 type | payload
 *       1 checkpoint   the signed note, UTF-8
 *       2 entry        u64 number | 16 bytes salt | body
 *       3 hidden       u64 number | 32 bytes leaf hash
 *       4 notice       JSON, for instance {"heartbeat":true}; unknown fields are ignored
 *       5 beginning    the note with which an epoch begins, UTF-8
 *       6 beginning    the note that introduces a new key of the log (log/keys.ts); a separate type, so that older nodes skip it
 *
 * A batch consists of beginnings, entries in order, and the checkpoint that covers them. Unknown types are skipped.
 */
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import { type LogItem, MAX_BODY_BYTES, SALT_BYTES } from '../log/entry.js'
import { isSuccession } from '../log/keys.js'

export type LogFrame =
  | { type: 'checkpoint'; note: string }
  | { type: 'item'; item: LogItem }
  | { type: 'notice'; notice: Record<string, unknown> }
  | { type: 'beginning'; note: string }

const MAX_FRAME_BYTES = MAX_BODY_BYTES + 64
const HEADER_BYTES = 5

export function encodeFrame(frame: LogFrame): Buffer {
  switch (frame.type) {
    case 'checkpoint':
      return frameOf(1, Buffer.from(frame.note))
    case 'beginning':
      return frameOf(isSuccession(frame.note) ? 6 : 5, Buffer.from(frame.note))
    case 'notice':
      return frameOf(4, Buffer.from(JSON.stringify(frame.notice)))
    case 'item': {
      const { item } = frame
      if ('leaf' in item) return frameOf(3, number64(item.number), item.leaf)
      return frameOf(2, number64(item.number), item.salt, item.body)
    }
  }
}

/** Decodes frames from a byte stream. Throws `invalid` if anything is malformed; the rest of the stream is then unusable. */
export async function* decodeFrames(bytes: AsyncIterable<Uint8Array>): AsyncIterable<LogFrame> {
  let chunks: Uint8Array[] = []
  // A long frame is joined once, when its last chunk has come.
  let missing = 0
  for await (const chunk of bytes) {
    chunks.push(chunk)
    missing -= chunk.length
    if (missing > 0) continue
    const rest = yield* framesIn(Buffer.concat(chunks))
    chunks = [rest]
    missing = rest.length < 4 ? 0 : 4 + rest.readUInt32BE(0) - rest.length
  }
  refuseRest(Buffer.concat(chunks))
}

/** Decodes frames from a complete buffer. The frames are views of it. */
export function* decodeAllFrames(bytes: Buffer): Generator<LogFrame, void, undefined> {
  refuseRest(yield* framesIn(bytes))
}

/** Returns the bytes of an incomplete frame at the end. */
function* framesIn(bytes: Buffer): Generator<LogFrame, Buffer, undefined> {
  let at = 0
  while (bytes.length - at >= 4) {
    const length = bytes.readUInt32BE(at)
    if (length < 1 || length > MAX_FRAME_BYTES) throw new RegistryError('invalid', 'A frame of impossible length')
    if (bytes.length - at < 4 + length) break
    const frame = parse(bytes[at + 4] ?? 0, bytes.subarray(at + HEADER_BYTES, at + 4 + length))
    if (frame) yield frame
    at += 4 + length
  }
  return bytes.subarray(at)
}

function refuseRest(rest: Buffer): void {
  if (rest.length > 0) throw new RegistryError('invalid', 'A stream of frames that ends in the middle of one')
}

function parse(type: number, payload: Buffer): LogFrame | undefined {
  if (type === 1) return { type: 'checkpoint', note: payload.toString('utf8') }
  if (type === 2) {
    if (payload.length < 8 + SALT_BYTES) throw new RegistryError('invalid', 'A short log entry')
    const salt = payload.subarray(8, 8 + SALT_BYTES)
    return {
      type: 'item',
      item: { number: Number(payload.readBigUInt64BE(0)), salt, body: payload.subarray(8 + SALT_BYTES) },
    }
  }
  if (type === 3) {
    if (payload.length !== 40) throw new RegistryError('invalid', 'A hidden log entry of the wrong length')
    return { type: 'item', item: { number: Number(payload.readBigUInt64BE(0)), leaf: payload.subarray(8) } }
  }
  if (type === 5 || type === 6) return { type: 'beginning', note: payload.toString('utf8') }
  if (type !== 4) return undefined
  const notice: unknown = jsonIn(payload)
  if (notice === undefined) throw new RegistryError('invalid', 'A notice that is not JSON')
  return {
    type: 'notice',
    notice: typeof notice === 'object' && notice !== null ? (notice as Record<string, unknown>) : {},
  }
}

function frameOf(type: number, ...parts: Uint8Array[]): Buffer {
  const length = 1 + parts.reduce((sum, part) => sum + part.length, 0)
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32BE(length, 0)
  header[4] = type
  return Buffer.concat([header, ...parts])
}

function number64(value: number): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigUInt64BE(BigInt(value))
  return bytes
}
