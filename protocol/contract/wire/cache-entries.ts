/**
 * Entries of build caches on their way between machines. A key proves nothing about the bytes of its entry, so each entry has a head that
 * names its digest and its writer, and that the machine which accepted it has signed. Whoever passes an entry on cannot change it.
 *
 * A stream of entries repeats: u32 length | the signed head as JSON | the bytes of the entry.
 */

import { z } from 'zod'
import { collect } from '../../runtime/chunks.js'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import type { SignedJson } from '../trust/signed.js'

/** The space that everybody reads. All other spaces are named by a hash of the jobs that write them. */
export const PROTECTED_SPACE = 'protected'
export const ENTRY_CONTEXT = 'cairn build cache entry\n'
/** In bytes, without the signature. */
export const LONGEST_HEAD = 3900
/** The most entries that one message names. */
export const MOST_NAMED = 128

const placeSchema = z.object({
  space: z.string().max(64),
  /** The tool's name, a slash, and the tool's own key. */
  name: z.string().max(256),
})
/** Where an entry lies within its cache. */
export type EntryPlace = z.output<typeof placeSchema>

export const entryHeadSchema = placeSchema.extend({
  cache: z.string().max(64),
  size: z.int().nonnegative(),
  /** SHA-256 in lowercase hexadecimal. */
  digest: z.string().length(64),
  writer: z.object({
    account: z.string(),
    token: z.string(),
    family: z.string().optional(),
    job: z.string(),
    node: z.string(),
  }),
  /** The newest removal that was known when the entry was written (records/build-cache.ts). */
  after: z.string().max(64),
  /** The epoch of the log at that time. A restored primary may have forgotten removals, so entries of other epochs do not count. */
  epoch: z.int(),
  /** Set if the tool writes this key again with other bytes. The entry with the higher number wins. It is the time of the write. */
  revision: z.number().optional(),
  /** The headers that the tool has sent with the entry, and expects back. */
  headers: z.record(z.string().regex(/^x-[a-z-]{1,40}$/), z.string().regex(/^[\x20-\x7e]*$/)),
})
export type EntryHead = z.output<typeof entryHeadSchema>

/** Asks for entries, or for their heads. */
export const entryQuestionSchema = z.object({
  cache: z.string().max(64),
  places: z.array(placeSchema).max(MOST_NAMED),
  /** A client waits for the answer. */
  isUse: z.boolean().optional(),
})
export type EntryQuestion = z.output<typeof entryQuestionSchema>

/** The entries that a machine has received between two positions, the newest first. They reach down to the position `before`. */
export const journalPageSchema = z.object({ heads: z.array(entryHeadSchema).max(MOST_NAMED), before: z.number() })
export type JournalPage = z.output<typeof journalPageSchema>

/** The primary's reply to a report. */
export const journalEndsSchema = z.object({
  /** Changes when the primary has begun with an empty store, whose positions mean something else. */
  store: z.string().max(64),
  /** The position behind the newest protected entry of each cache. */
  ends: z.record(z.string(), z.number()),
  /** The length of the log at that moment. */
  logNumber: z.number(),
  /** The time until the next report. */
  everyMs: z.number().positive().max(3_600_000),
})
export type JournalEnds = z.output<typeof journalEndsSchema>

export interface TravellingEntry {
  signed: SignedJson
  head: EntryHead
  /** It must be read to its end before the next entry is requested. */
  body: AsyncIterable<Uint8Array>
}

const signedSchema = z.object({ text: z.string(), signature: z.string().length(86) })
/** JSON within JSON can be twice as long. */
const LONGEST_SIGNED = 2 * LONGEST_HEAD + 200

/** The bytes that go before an entry's body. */
export function encodeSignedHead(signed: SignedJson): Buffer {
  const json = Buffer.from(JSON.stringify(signed))
  const length = Buffer.alloc(4)
  length.writeUInt32BE(json.length)
  return Buffer.concat([length, json])
}

/** Verifies no signature and no digest. Throws `invalid` for a stream that is malformed or cut short. */
export async function* decodeEntries(stream: AsyncIterable<Uint8Array>): AsyncGenerator<TravellingEntry, void> {
  const chunks = stream[Symbol.asyncIterator]()
  let rest: Uint8Array = Buffer.of()
  const hasMore = async (): Promise<boolean> => {
    while (rest.length === 0) {
      const next = await chunks.next()
      if (next.done) return false
      rest = next.value
    }
    return true
  }
  async function* next(bytes: number): AsyncGenerator<Uint8Array, void> {
    for (let left = bytes; left > 0;) {
      if (!(await hasMore())) throw malformed()
      const chunk = rest.subarray(0, left)
      rest = rest.subarray(chunk.length)
      left -= chunk.length
      yield chunk
    }
  }
  try {
    while (await hasMore()) {
      const length = (await collect(next(4))).readUInt32BE()
      if (length > LONGEST_SIGNED) throw malformed()
      const signed = signedSchema.safeParse(jsonIn(await collect(next(length)))).data
      const head = signed && entryHeadSchema.safeParse(jsonIn(signed.text)).data
      if (!signed || !head || Buffer.byteLength(signed.text) > LONGEST_HEAD) throw malformed()
      yield { signed, head, body: next(head.size) }
    }
  } finally {
    await chunks.return?.()
  }
}

function malformed(): RegistryError {
  return new RegistryError('invalid', 'The entries of a build cache are malformed or cut short')
}
