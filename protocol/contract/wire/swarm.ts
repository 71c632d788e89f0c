/**
 * Requests between peers about blobs, as requests of the peer wire (peer.ts):
 *
 *     piece   JSON {"digest","scope","first","count","fetch"?,"cutOff"?,"guess"?}   leaves [first, first + count), an aligned piece
 *             → u32 first | u16 n | n × 32 bytes proof, lowest sibling first | the bytes
 *     bundle  JSON {"scope","digests":["…"],"fetch"?,"cutOff"?,"guess"?}    small blobs, whole, at most MAX_BUNDLE_BLOBS
 *             → for each blob that the answerer has, as soon as it is ready: u16 index in digests | u32 length | the bytes
 *             The primary answers the same request at POST /fleet/v1/bundle. There, "scopes" may name a scope for each digest.
 *     claim   JSON {"digest","scope"} → nothing: a client has asked for a blob that the answerer has fetched for a guess
 *     working (empty) → one byte: 1 if the answerer is working on a bundle or piece for the asker, and reaches the primary
 *     swarm   JSON {"digest","scope","fetch"?,"cutOff"?}
 *             → JSON messages, one per part, for as long as the asker reads:
 *               {"pieceLeaves":4,"have":"<base64 bitmap>"}   first: the answerer's pieces (bitmap.ts); null: none
 *               {"add":[7,9]}                                 pieces that it has received since then
 *               {"peers":["<peer id>"]}                       other peers that want or have the blob
 *               {"helps":true}                                it fetches pieces from the primary for the others, like the home
 *               {"fetching":"primary"}                        or "peer": a home's sign of life, while it waits for that source;
 *                                                             beside "add", it tells nodes of lower rank to leave the primary to it
 *
 * "fetch" asks the answerer, as the blob's home, to fetch what it does not have; a piece is then sent when it has arrived. "cutOff" says
 * that neither the asker nor any peer that it would normally ask can reach the primary; a peer that can reach it then takes the role of
 * the home. "guess" says that no client has asked yet, so what is fetched stays in memory until a claim or a real request comes.
 * A message has at most 64 KiB; unknown fields are ignored. Errors: `missing`, `forbidden`, `unavailable`, `throttled`.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import { HASH_BYTES } from '../log/merkle.js'
import type { Digest } from '../records/files.js'

export interface SwarmAsk {
  digest: Digest
  scope: string
  fetch: boolean
  cutOff?: boolean | undefined
  guess?: boolean | undefined
}

export interface PieceAsk extends SwarmAsk {
  first: number
  count: number
}

export interface BundleAsk extends Omit<SwarmAsk, 'digest'> {
  digests: Digest[]
  /** One for each digest, in place of `scope`. Peers and older primaries ignore it, and so leave out the blobs of other scopes. */
  scopes?: string[] | undefined
}

export interface BundledBlob {
  place: number
  bytes: Uint8Array
}

export interface PieceAnswer {
  first: number
  proof: Uint8Array
  bytes: Uint8Array
}

export interface SwarmNews {
  have?: { pieceLeaves: number; bitmap: Uint8Array } | undefined
  add: number[]
  peers: string[]
  helps: boolean
  fetching?: 'primary' | 'peer' | undefined
}

const MAX_SWARM_MESSAGE_BYTES = 65_536
/** Maximum size of a piece's answer in addition to the piece. */
export const PIECE_OVERHEAD_BYTES = 6 + 64 * HASH_BYTES

export const MAX_BUNDLE_BLOBS = 32
/** Maximum size of a bundle, unless it contains a single blob. */
export const MAX_BUNDLE_BYTES = 1_048_576
/** Maximum size of a blob in a bundle. */
export const MAX_BUNDLED_BYTES = 262_144
const BUNDLED_HEADER_BYTES = 6
/** Maximum size of a bundle in addition to its blobs. */
export const BUNDLE_OVERHEAD_BYTES = MAX_BUNDLE_BLOBS * BUNDLED_HEADER_BYTES

const MAX_LEAF = 2 ** 32 - 1
const digest = z.string().regex(/^[0-9a-f]{64}$/)
const swarmAsk = z.object({
  digest,
  scope: z.string().min(1).max(256),
  fetch: z.boolean().default(false),
  cutOff: z.boolean().optional(),
  guess: z.boolean().optional(),
})
const pieceAsk = swarmAsk.extend({ first: z.int().min(0).max(MAX_LEAF), count: z.int().min(1).max(1024) })
const bundleAsk = swarmAsk.omit({ digest: true }).extend({
  digests: z.array(digest).min(1).max(MAX_BUNDLE_BLOBS),
  scopes: z.array(swarmAsk.shape.scope).max(MAX_BUNDLE_BLOBS).optional(),
})
const swarmNews = z.object({
  pieceLeaves: z.int().min(1).max(1024).optional(),
  have: z.base64().nullable().optional(),
  add: z.array(z.int().min(0).max(MAX_LEAF)).max(8192).optional(),
  peers: z.array(z.string().max(128)).max(256).optional(),
  helps: z.boolean().optional(),
  fetching: z.enum(['primary', 'peer']).optional(),
})

export function encodeSwarmAsk(ask: SwarmAsk): Buffer {
  return Buffer.from(JSON.stringify(ask))
}

export function encodePieceAsk(ask: PieceAsk): Buffer {
  return Buffer.from(JSON.stringify(ask))
}

/** Throws `invalid`. */
export function decodeSwarmAsk(payload: Uint8Array): SwarmAsk {
  const { digest, ...ask } = checked(swarmAsk, payload)
  return { digest: digest as Digest, ...ask }
}

/** Throws `invalid`. */
export function decodePieceAsk(payload: Uint8Array): PieceAsk {
  const { digest, ...ask } = checked(pieceAsk, payload)
  return { digest: digest as Digest, ...ask }
}

export function encodeBundleAsk(ask: BundleAsk): Buffer {
  return Buffer.from(JSON.stringify(ask))
}

/** Throws `invalid`. */
export function decodeBundleAsk(payload: Uint8Array): BundleAsk {
  const { digests, ...ask } = checked(bundleAsk, payload)
  return { digests: digests as Digest[], ...ask }
}

/** Encodes a part of a bundle. */
export function encodeBundled(blobs: readonly BundledBlob[]): Buffer {
  return Buffer.concat(
    blobs.flatMap(({ place, bytes }) => {
      const header = Buffer.allocUnsafe(BUNDLED_HEADER_BYTES)
      header.writeUInt16BE(place, 0)
      header.writeUInt32BE(bytes.length, 2)
      return [header, bytes]
    }),
  )
}

/**
 * Decodes blobs from an answer that is split at arbitrary positions. Each blob gets its own memory. Throws `invalid` if the answer ends
 * within a blob.
 */
export async function* decodeBundle(parts: AsyncIterable<Uint8Array>): AsyncGenerator<BundledBlob, void, undefined> {
  const header = Buffer.alloc(BUNDLED_HEADER_BYTES)
  let [into, filled]: [Buffer, number] = [header, 0]
  for await (const part of parts) {
    for (let at = 0; at < part.length;) {
      const some = part.subarray(at, at + into.length - filled)
      into.set(some, filled)
      filled += some.length
      at += some.length
      if (filled < into.length) continue
      if (into !== header) yield { place: header.readUInt16BE(0), bytes: into }
      into = into === header ? memoryFor(header.readUInt32BE(2)) : header
      filled = 0
    }
  }
  if (into !== header || filled > 0) throw malformed()
}

/** Blobs in a bundle are never empty. */
function memoryFor(length: number): Buffer {
  if (length === 0 || length > MAX_BUNDLED_BYTES) throw malformed()
  return Buffer.allocUnsafeSlow(length)
}

/** Returns header and bytes, to be sent one after the other. */
export function encodePieceAnswer({ first, proof, bytes }: PieceAnswer): [Uint8Array, Uint8Array] {
  const header = Buffer.alloc(6 + proof.length)
  header.writeUInt32BE(first, 0)
  header.writeUInt16BE(proof.length / HASH_BYTES, 4)
  header.set(proof, 6)
  return [header, bytes]
}

/** `parts`: the answer, split at arbitrary positions. Throws `invalid` if it is shorter than announced. */
export function decodePieceAnswer(parts: readonly Uint8Array[]): PieceAnswer {
  const [header, ...rest] = parts
  // The header normally arrives in its own part, and then the piece need not be copied.
  const bytes = header?.length === (header && headerLength(header)) ? joined(rest) : undefined
  if (header && bytes) return { ...decodeHeader(header), bytes }
  const answer = Buffer.concat(parts)
  const end = headerLength(answer)
  if (end > answer.length) throw malformed()
  return { ...decodeHeader(answer.subarray(0, end)), bytes: answer.subarray(end) }
}

/** Joins parts that are contiguous in memory without copying; undefined if they are not. */
function joined(parts: readonly Uint8Array[]): Uint8Array | undefined {
  const [first] = parts
  if (!first) return undefined
  let end = first.byteOffset
  for (const part of parts) {
    if (part.buffer !== first.buffer || part.byteOffset !== end) return undefined
    end += part.length
  }
  return new Uint8Array(first.buffer, first.byteOffset, end - first.byteOffset)
}

function headerLength(answer: Uint8Array): number {
  return answer.length < 6
    ? Number.POSITIVE_INFINITY
    : 6 + new DataView(answer.buffer, answer.byteOffset).getUint16(4) * HASH_BYTES
}

function decodeHeader(header: Uint8Array): { first: number; proof: Uint8Array } {
  return { first: new DataView(header.buffer, header.byteOffset).getUint32(0), proof: header.subarray(6) }
}

export function encodeSwarmNews(news: Partial<SwarmNews>): Buffer {
  const { have, add, peers, helps, fetching } = news
  return Buffer.from(
    JSON.stringify({
      ...('have' in news
        ? { have: have ? Buffer.from(have.bitmap).toString('base64') : null, pieceLeaves: have?.pieceLeaves }
        : {}),
      ...(add?.length ? { add } : {}),
      ...(peers?.length ? { peers } : {}),
      ...(helps ? { helps } : {}),
      fetching,
    }),
  )
}

/** Throws `invalid`. */
export function decodeSwarmNews(payload: Uint8Array): SwarmNews {
  if (payload.length > MAX_SWARM_MESSAGE_BYTES) throw malformed()
  const { have, pieceLeaves, add, peers, helps, fetching } = checked(swarmNews, payload)
  const map =
    typeof have === 'string' && pieceLeaves !== undefined
      ? { pieceLeaves, bitmap: Buffer.from(have, 'base64') }
      : undefined
  return { have: map, add: add ?? [], peers: peers ?? [], helps: helps ?? false, ...(fetching && { fetching }) }
}

function checked<T>(schema: z.ZodType<T>, payload: Uint8Array): T {
  const parsed = schema.safeParse(jsonIn(payload))
  if (!parsed.success) throw malformed()
  return parsed.data
}

function malformed(): RegistryError {
  return new RegistryError('invalid', 'A peer sent a message about a blob that cannot be read', {
    code: 'malformed_message',
  })
}
