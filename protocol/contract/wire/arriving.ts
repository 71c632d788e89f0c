/**
 * A file that is still arriving at the primary from an upstream, on its way to a node.
 *
 *     GET /fleet/v1/arriving?scope&path&anew   → its bytes; 204: it is recorded, with its digest as ETag, Age, and Warning if it may be old;
 *                                                404: there is no such file; 403: withheld.ts
 *
 * A node adds the fields of `ArrivingAsk` to the query. Earlier nodes send only `rate`, and earlier primaries send none of these headers:
 *
 *     x-cairn-tag    names this version of the file, for further requests; if it is not the one asked for, the body is empty
 *     x-cairn-size   the size of the whole file, if it is known
 *     x-cairn-body   bytes:  all that was asked for
 *                    slice:  a few bytes that keep clients waiting, because the record is near; the node asks again for the rest
 *                    hashes: the SHA-256 of each block; the node takes the blocks from its neighbour, by the peer request `arriving`
 */
import { createHash } from 'node:crypto'
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { checked } from '../../runtime/reading/checked.js'
import { jsonIn } from '../../runtime/reading/json-in.js'

export const ARRIVING_HEADERS = { tag: 'x-cairn-tag', size: 'x-cairn-size', body: 'x-cairn-body' } as const
export type ArrivingBody = 'bytes' | 'slice' | 'hashes'

const natural = z.coerce.number().int().min(0).max(Number.MAX_SAFE_INTEGER)
const askShape = z.object({
  /** The first byte that is wanted. A node that names it understands slices. */
  from: natural.optional(),
  /** The end of a client's range, which may be passed on to the upstream. */
  to: natural.optional(),
  tag: z.string().max(256).optional(),
  /** The bytes per second of a thin line. A file of `least` bytes or more should be recorded first, if the upstream is faster. */
  rate: natural.optional(),
  least: natural.optional(),
  /** 1: another node of the site, or a hub, fetches this path for all. */
  near: natural.optional(),
  /** 1: the node has a draft of the file (draft.ts), so it needs only the record. */
  holds: natural.optional(),
})
const peerAskShape = z.object({
  scope: z.string().max(256),
  path: z.string().max(8192),
  tag: z.string().max(256),
  from: natural,
})

export type ArrivingAsk = z.output<typeof askShape>
export type ArrivingPeerAsk = z.output<typeof peerAskShape>

/** Throws `invalid`. */
export function decodeArrivingAsk(query: URLSearchParams): ArrivingAsk {
  return parsed(askShape, Object.fromEntries(query))
}

/** Throws `invalid`. */
export function decodeArrivingPeerAsk(payload: Uint8Array): ArrivingPeerAsk {
  return parsed(peerAskShape, jsonIn(payload))
}

function parsed<Ask>(shape: z.ZodType<Ask>, value: unknown): Ask {
  const { data, problems } = checked(shape, value)
  if (!problems) return data
  throw new RegistryError('invalid', 'That is no request for an arriving file', { code: 'malformed_message' })
}

const [BLOCK_BYTES, HASH_BYTES] = [65_536, 32]

export async function* blockHashes(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const block of blocksOf(bytes, BLOCK_BYTES)) yield hashOf(block)
}

/** Yields each block once its hash has confirmed it. Throws `corrupt`. */
export async function* confirmedBlocks(
  bytes: AsyncIterable<Uint8Array>,
  hashes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const blocks = blocksOf(bytes, BLOCK_BYTES)
  try {
    for await (const hash of blocksOf(hashes, HASH_BYTES)) {
      const { value: block } = await blocks.next()
      if (!block || !hashOf(block).equals(hash))
        throw new RegistryError('corrupt', 'A peer sent other bytes than the primary has')
      yield block
    }
  } finally {
    await blocks.return()
  }
}

function hashOf(block: Uint8Array): Buffer {
  return createHash('sha256').update(block).digest()
}

/** Each block has memory of its own. The last one may be shorter. */
async function* blocksOf(chunks: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Uint8Array, void, undefined> {
  let [block, filled] = [Buffer.allocUnsafe(size), 0]
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length;) {
      const fitting = chunk.subarray(at, at + size - filled)
      block.set(fitting, filled)
      at += fitting.length
      filled += fitting.length
      if (filled < size) continue
      yield block
      ;[block, filled] = [Buffer.allocUnsafe(size), 0]
    }
  if (filled > 0) yield block.subarray(0, filled)
}
