/**
 * How a node that lacks the rows of repositories reads them at the primary (node/replica/borrowed-rows.ts).
 *
 *     GET  /fleet/v1/start               -> a `FleetStart`, and the rows of the fleet as in a blob of a baseline
 *     POST /fleet/v1/rows   questions    -> a `RowsStatement`, and one line of JSON for each question
 *
 * Each reply begins with a line that is signed with the log's key and names the SHA-256 of the rest. Like a baseline, these rows are
 * believed by their signature.
 */
import type { KeyObject } from 'node:crypto'
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { jsonIn } from '../../runtime/reading/json-in.js'
import { sha256 } from '../../runtime/sha256.js'
import { TABLE_NAMES } from '../records/rows.js'
import { isSigned, signed } from '../trust/signed.js'

export const MAX_QUESTIONS = 128
/** Names of packages and paths have a few kilobytes at most. */
export const MAX_QUESTIONS_BYTES = 4 * 1024 * 1024
/** Enough for the fleet's rows of a million users, and for a page of rows that ends with the largest entry. */
export const MAX_REPLY_BYTES = 64 * 1024 * 1024
/** The line in place of an answer for which the reply had no room. */
export const ASK_AGAIN = ''

const MAX_FILES = 5000
const CONTEXT = 'cairn borrowed rows\n'
const natural = z.int().nonnegative()
const text = z.string().refine((value) => !value.includes('\0'))
const digest = z.string().regex(/^[0-9a-f]{64}$/)
const term = text.max(2048).optional()
const table = z.enum(TABLE_NAMES)
const place = { name: text, sub: text }
const scanShape = z.object({
  name: text.exactOptional(),
  prefix: text.exactOptional(),
  after: text.exactOptional(),
  anyCase: text.exactOptional(),
})
const questionShape = z.discriminatedUnion('kind', [
  /** The answer is the row's value, or null. */
  z.object({ kind: z.literal('row'), table, scope: text, ...place }),
  /** The answer is a `RowPage` with the rows after `beyond`. */
  z.object({ kind: z.literal('scan'), table, scope: text, scan: scanShape, beyond: z.object(place).optional() }),
  /** The answer lists the scopes and paths of the visible files with this digest. */
  z.object({ kind: z.literal('holders'), digest }),
  /** The answer lists the scopes and paths of files that may match a search (`FileQuestion`), in the order of the repositories. */
  z.object({
    kind: z.literal('files'),
    repositories: z.array(z.object({ scope: text, type: z.enum(['local', 'remote']) })),
    after: text.optional(),
    terms: z.object({ name: term, version: term, path: term, checksum: term }),
    limit: z.int().min(1).max(MAX_FILES),
  }),
  /** The answer is the blob as the scope records it, or null. */
  z.object({ kind: z.literal('blob'), scope: text, digest }),
])
export const questionsShape = z.array(questionShape).max(MAX_QUESTIONS)

export type RowQuestion = z.output<typeof questionShape>

export interface RowPage<Value> {
  rows: [name: string, sub: string, value: Value][]
  isLast: boolean
}

export const fleetStartShape = z.object({
  fleet: z.string(),
  epoch: natural,
  /** Number of changes that the rows include. */
  number: natural,
  /** The edge of the log's tree at that length, as JSON. */
  frontier: z.unknown(),
  /** A checkpoint that includes these changes. */
  note: z.string(),
})

export type FleetStart = z.output<typeof fleetStartShape>

export const rowsStatementShape = z.object({
  fleet: z.string(),
  epoch: natural,
  /** The rows include at least the changes up to this one. */
  number: natural,
  /** The rows include no later change than this one, of the fleet or of a scope that was asked about. */
  newest: natural,
  /** SHA-256 of the request's body. */
  questions: digest,
})

export type RowsStatement = z.output<typeof rowsStatementShape>

const signedShape = z.object({ text: z.string(), signature: z.string().max(128) })

export function signReply(statement: FleetStart | RowsStatement, rest: Uint8Array, key: KeyObject): Buffer {
  const line = JSON.stringify(signed(CONTEXT, { ...statement, rest: sha256(rest) }, key))
  return Buffer.concat([Buffer.from(`${line}\n`), rest])
}

/** `keys`: keys of the log, 32 raw bytes each. Throws `corrupt` unless one of them signed the reply for this fleet. */
export function openReply<Statement extends { fleet: string }>(
  reply: Uint8Array,
  shape: z.ZodType<Statement>,
  { fleet, keys }: { fleet: string; keys: readonly Uint8Array[] },
): { statement: Statement; rest: Buffer } {
  const bytes = Buffer.from(reply.buffer, reply.byteOffset, reply.length)
  const end = bytes.indexOf('\n')
  const rest = bytes.subarray(end + 1)
  const line = signedShape.safeParse(jsonIn(bytes.subarray(0, Math.max(0, end)))).data
  if (line && keys.some((key) => isSigned(CONTEXT, line, key))) {
    const said: { rest?: unknown } = JSON.parse(line.text)
    const statement = shape.safeParse(said).data
    if (statement?.fleet === fleet && said.rest === sha256(rest)) return { statement, rest }
  }
  throw new RegistryError('corrupt', 'These records are not signed by the primary')
}
