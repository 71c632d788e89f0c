/**
 * The encoding of proposals that a node accepted under its lease, on their way to the primary and to peers that keep copies. The node
 * signs each copy, so a peer can return it on the node's behalf but cannot forge one.
 *
 *     peer asks peer   lease-copy   {lease, shown, last}  ->  one byte per second while it works, and one at the end: it has everything up to `last`
 *                      lease-entry  {lease, after, last}  ->  SignedJson, the next one of these entries; empty: there is none
 *                      lease-bytes  {lease, digest}       ->  the blob
 *                      lease-newest {lease}               ->  {number} of the newest copy that waits there, or 0
 */
import type { KeyObject } from 'node:crypto'
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { checked } from '../../runtime/reading/checked.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { Step } from '../records/changes.js'
import type { Digest, RecordedFile } from '../records/files.js'
import type { TokenRecord } from '../records/people.js'
import { isSigned, type SignedJson, signed } from '../trust/signed.js'

/** A complete proposal that a node accepted under its lease. */
export interface LeaseEntry {
  /**
   * Number of the proposal's first step; the others follow. It is above all numbers of the log and never reused, because it contains the
   * time.
   */
  number: number
  lease: string
  scope: string
  /** ISO 8601. */
  at: string
  by: string
  /** The token that authenticated the principal. */
  token?: Pick<TokenRecord, 'id' | 'expiresAt'>
  steps: Step[]
  /** Files that the proposal adds or restores. */
  files: RecordedFile[]
}

/** In bytes. A change has at most half this size. */
export const MAX_ENTRY_BYTES = 32 * 1024 * 1024
/** In bytes. The entry is JSON text inside JSON, which needs escaping. */
export const MAX_SIGNED_BYTES = 2 * MAX_ENTRY_BYTES

const CONTEXT = 'cairn lease entry\n'

const text = z
  .string()
  .max(4096)
  .regex(/^\P{Cc}*$/u)
const sha256 = z.string().regex(/^[0-9a-f]{64}$/)
const held = z.object({
  path: text.min(1),
  digest: sha256,
  size: z.int().nonnegative(),
  root: sha256,
  hashes: z.object({ md5: text.optional(), sha1: text.optional(), sha512: text.optional() }),
})
const version = { package: text, version: text }
const step = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('publish'),
    manifest: z.object({ ...version, files: z.array(held), meta: z.string(), publishedAt: z.iso.datetime() }),
    tags: z.array(text).optional(),
  }),
  z.object({ kind: z.literal('add'), ...version, files: z.array(held) }),
  z.object({ kind: z.literal('amend'), package: text, version: text.nullable(), meta: z.string() }),
  z.object({ kind: z.literal('remove'), ...version }),
  z.object({ kind: z.literal('withdraw'), ...version, path: text }),
  z.object({ kind: z.literal('restore'), ...version }),
  z.object({ kind: z.literal('tag'), package: text, tag: text, version: text.nullable() }),
])
const takenSchema = z.object({
  number: z.int().positive(),
  at: z.iso.datetime(),
  by: text,
  token: z.object({ id: text, expiresAt: z.iso.datetime().optional() }).optional(),
  steps: z.array(step).min(1).max(1000),
})
const entrySchema = takenSchema.extend({ lease: text, scope: text, files: z.array(held) })
const signedSchema = z.object({ text: z.string(), signature: z.string().max(128) })

const copyAsk = z.object({ lease: text, shown: z.int().nonnegative(), last: z.int().positive() })
const entryAsk = z.object({ lease: text, after: z.int().nonnegative(), last: z.int().positive() })
const bytesAsk = z.object({ lease: text, digest: sha256 })
const newestAsk = z.object({ lease: text })
const newestCopy = z.object({ number: z.int().nonnegative() })
export type NewestAsk = z.infer<typeof newestAsk>
export type NewestCopy = z.infer<typeof newestCopy>
export type CopyAsk = z.infer<typeof copyAsk>
export type EntryAsk = z.infer<typeof entryAsk>
export interface BytesAsk {
  lease: string
  digest: Digest
}

export const decodeCopyAsk = (bytes: Uint8Array): CopyAsk => parsed(copyAsk, bytes)
export const decodeEntryAsk = (bytes: Uint8Array): EntryAsk => parsed(entryAsk, bytes)
export const decodeBytesAsk = (bytes: Uint8Array): BytesAsk => parsed(bytesAsk, bytes) as BytesAsk
export const decodeNewestAsk = (bytes: Uint8Array): NewestAsk => parsed(newestAsk, bytes)
export const decodeNewestCopy = (bytes: Uint8Array): NewestCopy => parsed(newestCopy, bytes)
export const decodeEntry = (bytes: Uint8Array): LeaseEntry => parsed(entrySchema, bytes) as LeaseEntry
export const decodeSigned = (bytes: Uint8Array): SignedJson => parsed(signedSchema, bytes)
/** For entries that the node itself returns. Its connection authenticates them, so they are not signed. */
export const decodeTaken = (bytes: Uint8Array): Omit<LeaseEntry, 'lease' | 'scope' | 'files'> =>
  parsed(takenSchema, bytes) as Omit<LeaseEntry, 'lease' | 'scope' | 'files'>

export function encodeAsk(ask: CopyAsk | EntryAsk | BytesAsk | NewestAsk | NewestCopy | SignedJson): Buffer {
  return Buffer.from(JSON.stringify(ask))
}

export function signEntry(entry: LeaseEntry, key: KeyObject): SignedJson {
  return signed(CONTEXT, entry, key)
}

/** `publicKey`: key of the node that has the lease, base64url. Throws `forbidden` unless that node signed the entry. */
export function openEntry(entry: SignedJson, publicKey: string): LeaseEntry {
  if (publicKey !== '' && isSigned(CONTEXT, entry, Buffer.from(publicKey, 'base64url')))
    return decodeEntry(Buffer.from(entry.text))
  throw new RegistryError('forbidden', 'That was not signed by the node that has the lease')
}

function parsed<T>(schema: z.ZodType<T>, bytes: Uint8Array): T {
  const { data, problems } = checked(schema, jsonIn(bytes))
  if (!problems) return data
  throw new RegistryError('invalid', 'That is nothing that a node takes under a lease', { cause: problems.join('; ') })
}
