/**
 * Reports which blobs a node has. The primary requests this with a notice in the feed, `{"holdings": {…}}`, and the node answers with PUT
 * /fleet/v1/holdings/{id}?site and 32 bytes for each blob. Only digests that begin with a given number of zero bits are included. They are
 * a representative sample, which keeps the answers small even with a thousand nodes.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import type { Digest } from '../records/files.js'

/** Maximum number of blobs in one answer. */
const MOST_HELD = 65_536
const DIGEST_BYTES = 32
export const MAX_ANSWER_BYTES = MOST_HELD * DIGEST_BYTES

const noticeShape = z.object({
  holdings: z.object({
    id: z.string().regex(/^[A-Za-z0-9-]{1,64}$/),
    /** Number of zero bits at the beginning of the digests to report. */
    bits: z.int().min(0).max(48),
    /** Only these are asked about. Older nodes do not know the field, and report by `bits`. */
    digests: z
      .array(z.string().regex(/^[0-9a-f]{64}$/))
      .max(100)
      .optional(),
  }),
})

export type HoldingsRequest = z.infer<typeof noticeShape>['holdings']

/** undefined: the notice is about something else. */
export function holdingsIn(notice: Record<string, unknown>): HoldingsRequest | undefined {
  return noticeShape.safeParse(notice).data?.holdings
}

/** The first digest after the sample, as the end of an index range; undefined: the sample includes all digests. */
export function endOfSample(bits: number): string | undefined {
  return bits === 0 ? undefined : (2n ** BigInt(256 - bits)).toString(16).padStart(64, '0')
}

export function encodeHoldings(digests: Iterable<Digest>, bits: number): Buffer {
  const end = endOfSample(bits)
  const chosen: string[] = []
  for (const digest of digests) {
    if (chosen.length === MOST_HELD) break
    if (end === undefined || digest < end) chosen.push(digest)
  }
  return Buffer.from(chosen.join(''), 'hex')
}

/** Throws `invalid`. */
export function decodeHoldings(bytes: Buffer): Digest[] {
  if (bytes.length % DIGEST_BYTES !== 0) throw new RegistryError('invalid', 'Digests have 32 bytes each')
  const digests: Digest[] = []
  for (let at = 0; at < bytes.length; at += DIGEST_BYTES)
    digests.push(bytes.toString('hex', at, at + DIGEST_BYTES) as Digest)
  return digests
}
