/**
 * Asks nodes how much of a lock file they hold, or to fetch it. The primary names a survey with a notice in the feed,
 * `{"locks": {id, nodes}}`; the nodes get the question from GET /fleet/v1/locks/{id}, and report their progress with PUT to the same path.
 */
import { z } from 'zod'

const text = z.string().min(1).max(1024)
const MAX_LOCKED = 200_000
/** Versions that one report names as missing. */
export const MAX_NAMED = 200
/** The size of the `states` in all reports about one question. */
export const MAX_REPORT_BYTES = 16 * 1024 * 1024

const noticeShape = z.object({
  locks: z.object({ id: z.string().regex(/^[A-Za-z0-9-]{1,64}$/), nodes: z.array(z.string().max(64)).max(10_000) }),
})
export type LockNotice = z.infer<typeof noticeShape>['locks']

/** undefined: the notice is about something else. */
export function locksIn(notice: Record<string, unknown>): LockNotice | undefined {
  return noticeShape.safeParse(notice).data?.locks
}

export const lockQuestionShape = z.object({
  repository: text,
  /** Name of the user for whom the node looks. */
  user: z.string().max(128),
  /** For example 'linux/amd64'. */
  platform: z.string().max(64).optional(),
  /** Fetch what is missing. */
  isFetching: z.boolean(),
  /** Whether the reports are to carry `states`. */
  withStates: z.boolean().optional(),
  /** The head of the log when the question was asked. The node catches up before it looks. */
  position: z.object({ epoch: z.number(), number: z.number() }).optional(),
  locked: z
    .array(
      z.object({
        package: text,
        // Plain files have no versions.
        version: text.or(z.literal('')),
        files: z.array(z.object({ name: text.optional(), sums: z.array(text).max(16) })).max(2000),
      }),
    )
    .max(MAX_LOCKED),
})
export type LockQuestion = z.infer<typeof lockQuestionShape>

const versionStateShape = z.object({
  package: z.string(),
  version: z.string(),
  files: z.array(
    z.object({
      name: z.string(),
      state: z.enum(['held', 'fetched', 'missing', 'differs']),
      size: z.number().exactOptional(),
      reason: z.string().exactOptional(),
    }),
  ),
  reason: z.string().exactOptional(),
})

export const lockReportShape = z.object({
  /** Number of versions that were checked so far. */
  done: z.number().int().nonnegative(),
  held: z.number().int().nonnegative(),
  fetchedBytes: z.number().nonnegative(),
  /** The first of the missing versions. */
  missing: z.array(z.object({ package: z.string(), version: z.string(), reason: z.string() })).max(MAX_NAMED),
  /** The versions that were checked since the last report. Nodes of an earlier version never send them. */
  states: z.array(versionStateShape).optional(),
  isComplete: z.boolean(),
  /** Why the node could not look. */
  problem: z.string().max(1000).optional(),
})
export type LockReport = z.infer<typeof lockReportShape>
