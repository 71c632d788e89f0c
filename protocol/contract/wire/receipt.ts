/**
 * The receipt for a write that a node has forwarded: what the primary has stored of it. The node uses it to find those files in its own copy
 * of the body. A receipt is only a hint, because the node checks the bytes against the signed records. Older primaries send none, and older
 * nodes ask for none.
 */
import { z } from 'zod'
import { jsonIn } from '../../runtime/reading/json-in.js'

export type ReceiptEntry =
  /** A file was stored at once. It may be a part of the body, or have been made from it. */
  | { kind: 'file'; digest: string; beginning: string }
  /** The body was appended to an upload in several requests. */
  | { kind: 'part'; upload: string; start: number; end: number }
  /** The upload has become a file. Without a digest, it was given up. */
  | { kind: 'end'; upload: string; digest?: string | undefined }

/** Keeps the header below 8 KiB. */
export const MOST_RECEIPT_ENTRIES = 40

/** In a request, it asks for a receipt. In the reply, it is the receipt as JSON. */
export const RECEIPT_HEADER = 'x-cairn-receipt'

const digest = z.string().regex(/^[0-9a-f]{64}$/)
const upload = z.string().max(64)

const entrySchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('file'), digest, beginning: z.base64() }),
  z.object({ kind: z.literal('part'), upload, start: z.int().nonnegative(), end: z.int().nonnegative() }),
  z.object({ kind: z.literal('end'), upload, digest: digest.optional() }),
])

/** Returns no entries for a receipt that is absent or not understood. */
export function parseReceipt(header: string | string[] | undefined): ReceiptEntry[] {
  if (typeof header !== 'string') return []
  return z.array(entrySchema).max(MOST_RECEIPT_ENTRIES).safeParse(jsonIn(header)).data ?? []
}
