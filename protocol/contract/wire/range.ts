/**
 * A request for a part of the log that can be verified on its own, sent to a peer (`range` of the peer wire) or to the primary (POST
 * /fleet/v1/range):
 *
 *     JSON {"length":L,"start":S,"count":C,"wanted":[[from,to],…]?,"epoch":E?}
 *     → u32 count | u8 n | n × 32 bytes proof, lowest sibling first | raw DEFLATE of frames (feed.ts): the wanted entries in
 *       order, then a checkpoint within the piece, if there is one
 *
 * The entries [S, S + C), counted from 0, are a piece of the tree over L entries. Only the wanted entries are sent, by default all. If
 * they exceed MAX_RANGE_BYTES, the answer covers a shorter piece that begins at the same position, and states its length. Unknown fields
 * are ignored. Errors: `missing` (the log here is too short, or belongs to another epoch), `unavailable`, `invalid`.
 */
import { promisify } from 'node:util'
import { deflateRaw, deflateRawSync, inflateRaw, inflateRawSync } from 'node:zlib'
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import { type LogItem, MAX_BODY_BYTES } from '../log/entry.js'
import { HASH_BYTES, pieceLevel } from '../log/merkle.js'
import { decodeAllFrames, encodeFrame } from './feed.js'

export interface RangeAsk {
  length: number
  start: number
  count: number
  /** Intervals [from, to) within the piece; undefined: the whole piece. */
  wanted?: [number, number][] | undefined
  /** Epoch of the requested log; undefined: the current one. */
  epoch?: number | undefined
}

export interface RangeAnswer {
  count: number
  proof: Uint8Array
  items: LogItem[]
  note: string | undefined
}

/** Maximum number of entries in a piece. */
export const MAX_RANGE = 1024
/** Maximum size of the entries in an answer before compression, unless there is only one entry. */
export const MAX_RANGE_BYTES = 4 * 1024 * 1024
/** Maximum size of an answer as sent. */
export const MAX_RANGE_ANSWER_BYTES = MAX_BODY_BYTES + MAX_RANGE_BYTES

const HEADER_BYTES = 5
/** Each answer is sent only once, so stronger compression does not pay off. */
const LEVEL = 1
/** Each chunk takes one turn of the event loop. */
const CHUNK_BYTES = 256 * 1024
/** Smaller inputs are processed synchronously, which takes less time than starting another thread. */
const SMALL_BYTES = 16_384
const deflateAside = promisify(deflateRaw)
const inflateAside = promisify(inflateRaw)

const position = z.int().min(0)
const rangeAskShape = z.object({
  length: position,
  start: position,
  count: z.int().min(1).max(MAX_RANGE),
  wanted: z
    .array(z.tuple([position, position]))
    .max(MAX_RANGE)
    .optional(),
  epoch: position.optional(),
})

export function encodeRangeAsk(ask: RangeAsk): Buffer {
  return Buffer.from(JSON.stringify(ask))
}

/** Throws `invalid`. */
export function decodeRangeAsk(payload: Uint8Array): RangeAsk {
  const parsed = rangeAskShape.safeParse(jsonIn(payload))
  if (!parsed.success) throw new RegistryError('invalid', 'That asks for no part of the log')
  const { length, start, count, wanted = [] } = parsed.data
  pieceLevel(start, count, length)
  let at = start
  for (const [from, to] of wanted) {
    if (from < at || to < from) throw new RegistryError('invalid', 'What is wanted of the log is not in order')
    at = to
  }
  if (at > start + count) throw new RegistryError('invalid', 'What is wanted lies outside of the piece')
  return parsed.data
}

export async function encodeRange({ count, proof, items, note }: RangeAnswer): Promise<Buffer> {
  const header = Buffer.alloc(HEADER_BYTES)
  header.writeUInt32BE(count, 0)
  header[4] = proof.length / HASH_BYTES
  const frames = items.map((item) => encodeFrame({ type: 'item', item }))
  if (note !== undefined) frames.push(encodeFrame({ type: 'checkpoint', note }))
  return Buffer.concat([header, proof, await deflate(Buffer.concat(frames))])
}

/** Throws `invalid` for a malformed answer. */
export async function decodeRange(answer: Uint8Array): Promise<RangeAnswer> {
  const bytes = Buffer.from(answer.buffer, answer.byteOffset, answer.length)
  const end = HEADER_BYTES + (bytes[4] ?? 0) * HASH_BYTES
  if (bytes.length < end) throw malformed()
  const decoded: RangeAnswer = {
    count: bytes.readUInt32BE(0),
    proof: bytes.subarray(HEADER_BYTES, end),
    items: [],
    note: undefined,
  }
  try {
    const frames = await inflate(bytes.subarray(end))
    for (const frame of decodeAllFrames(frames)) {
      if (frame.type === 'item') decoded.items.push(frame.item)
      if (frame.type === 'checkpoint') decoded.note = frame.note
    }
  } catch (cause) {
    throw malformed(cause)
  }
  return decoded
}

async function deflate(bytes: Uint8Array): Promise<Buffer> {
  const options = { level: LEVEL, chunkSize: CHUNK_BYTES }
  return bytes.length <= SMALL_BYTES ? deflateRawSync(bytes, { level: LEVEL }) : deflateAside(bytes, options)
}

/** A small input can expand a lot. In that case, another thread decompresses it. */
async function inflate(bytes: Uint8Array): Promise<Buffer> {
  try {
    if (bytes.length <= SMALL_BYTES) return inflateRawSync(bytes, { maxOutputLength: 4 * SMALL_BYTES })
  } catch (error) {
    if (!(error instanceof RangeError)) throw error
  }
  return inflateAside(bytes, { maxOutputLength: MAX_RANGE_ANSWER_BYTES, chunkSize: CHUNK_BYTES })
}

function malformed(cause?: unknown): RegistryError {
  return new RegistryError('invalid', 'A part of the log that cannot be read', { code: 'malformed_message', cause })
}
