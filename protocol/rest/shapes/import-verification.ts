/** The lines with which the primary answers a request to verify an import. An answer without a line of the type `summary` is incomplete. */
import { z } from 'zod'

const place = {
  /** The repository's name at the source; '' for the source as a whole. */
  repository: z.string(),
  /** A file or a package; '' for the repository as a whole. */
  path: z.string(),
  user: z.string().nullable(),
  message: z.string(),
  /** The name by which the plan's field `accept` covers the line; null: it cannot be accepted. */
  accept: z.string().nullable(),
  accepted: z.boolean(),
}

const kind = z.enum([
  'repository',
  'address',
  'only_source',
  'only_cairn',
  'bytes',
  'index',
  'login',
  'read',
  'publish',
])
export type DifferenceKind = z.output<typeof kind>

const counts = z.object({
  repositories: z.number(),
  files: z.number(),
  bytes: z.number(),
  indexes: z.number(),
  read_rights: z.number(),
  publish_rights: z.number(),
  logged_reads: z.number(),
  differences: z.number(),
  gaps: z.number(),
  accepted: z.number(),
})
export type VerifyCounts = z.output<typeof counts>

export const verifyLine = z.discriminatedUnion('type', [
  z.object({ type: z.literal('difference'), kind, ...place }),
  /** Something that should have been compared, and was not. */
  z.object({ type: z.literal('gap'), ...place }),
  /** A limit of the method, with the number of times that it applied and the first few cases. */
  z.object({ type: z.literal('note'), message: z.string(), count: z.number(), examples: z.array(z.string()) }),
  z.object({ type: z.literal('progress'), counts }),
  /** `users`: those in whose names both registries were asked. `is_complete`: false if the run had to end early. */
  z.object({ type: z.literal('summary'), counts, users: z.array(z.string()), is_complete: z.boolean() }),
])
export type VerifyLine = z.output<typeof verifyLine>
export type VerifyNote = Extract<VerifyLine, { type: 'note' }>

export const NOTE_EXAMPLES = 3
/** The most reads of an access log in one request, and the characters of each. */
export const REPLAY = { reads: 2000, characters: 4096 } as const

export function noCounts(): VerifyCounts {
  return counts.parse(Object.fromEntries(counts.keyof().options.map((name) => [name, 0])))
}
