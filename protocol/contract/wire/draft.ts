/**
 * A draft (remote/drafts.ts) on its way to a node.
 *
 *     GET /fleet/v1/draft?scope&package&anew&holds   a listing, unless the node holds the one with that digest
 *     GET /fleet/v1/draft?scope&path&most            a file of at most so many bytes
 *
 * The reply is a line of JSON, followed by the packed listing (packed-listing.ts) or the bytes of the file. A head with neither `listing`
 * nor `file` says that the upstream has no such thing. Every other status than 200 means that there is no draft.
 */
import { z } from 'zod'
import { collect } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { StoredBlob } from '../records/files.js'
import type { FileRecord } from '../records/packages.js'

export const LARGEST_DRAFT = 8 * 1024 * 1024

export interface DraftHead {
  ageMs: number
  listing?: { blob: StoredBlob; at: string }
  file?: FileRecord
}

const MOST_BYTES = LARGEST_DRAFT + 64 * 1024
const hex = z.string().regex(/^[0-9a-f]{1,128}$/)
const blobShape = z.object({
  digest: hex.length(64),
  size: z.number().int().min(0).max(LARGEST_DRAFT),
  root: hex,
  hashes: z.object({ md5: hex, sha1: hex, sha512: hex }).partial(),
})
const text = z.string()
const headShape = z.object({
  ageMs: z.number().min(0),
  listing: z.object({ blob: blobShape, at: text }).optional(),
  file: blobShape.extend({ path: text, package: text, version: text, publishedAt: text, upstreamAt: text }).optional(),
})

export function encodeDraft(head: DraftHead, bytes: Uint8Array = new Uint8Array()): Buffer {
  return Buffer.concat([Buffer.from(`${JSON.stringify(head)}\n`), bytes])
}

/** The bytes are not verified. */
export async function decodeDraft(body: AsyncIterable<Uint8Array>): Promise<DraftHead & { bytes: Buffer }> {
  const whole = await collect(body, MOST_BYTES)
  const end = whole.indexOf('\n')
  const { data } = headShape.safeParse(jsonIn(whole.toString('utf8', 0, end)))
  if (!data) throw new RegistryError('upstream', 'The primary sent a draft that cannot be read')
  return { ...(data as DraftHead), bytes: whole.subarray(end + 1) }
}
