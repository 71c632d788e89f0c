/**
 * A request for a piece that the primary has lost, sent to the nodes as a notice in the feed, `{"wanted": {…}}`. Nodes answer with PUT
 * /fleet/v1/pieces.
 */
import { z } from 'zod'
import type { Digest } from '../records/files.js'

/** Maximum number of leaves (64 KiB each) in one request. */
export const MOST_WANTED_LEAVES = 16

const noticeShape = z.object({
  wanted: z.object({
    scope: z.string().max(256),
    digest: z
      .string()
      .regex(/^[0-9a-f]{64}$/)
      .transform((digest) => digest as Digest),
    first: z.int().nonnegative(),
    count: z.int().positive().max(MOST_WANTED_LEAVES),
    /** With these, a node can send a cached blob that none of its records names any more. Older primaries leave them out. */
    size: z.int().nonnegative().optional(),
    root: z
      .string()
      .regex(/^[0-9a-f]{64}$/)
      .optional(),
  }),
})

/** Leaves [first, first + count) of a blob. */
export type WantedLeaves = z.infer<typeof noticeShape>['wanted']

/** undefined: the notice is about something else. */
export function wantedIn(notice: Record<string, unknown>): WantedLeaves | undefined {
  return noticeShape.safeParse(notice).data?.wanted
}
