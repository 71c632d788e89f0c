/** The stretches of a journal that have not been worked through. The newest comes first, because builds need the newest entries most. */

import { z } from 'zod'

export const backlogSchema = z.object({
  /** The end of the journal, as far as it is known. */
  end: z.number(),
  /** From a position up to another, the oldest first. */
  stretches: z.array(z.tuple([z.number(), z.number()])),
})
export type Backlog = z.output<typeof backlogSchema>

const MOST_STRETCHES = 32

export function emptyBacklog(): Backlog {
  return { end: 0, stretches: [] }
}

/** Adds what the journal has gained. Too many stretches are joined, so what lies between them is looked at again. */
export function extend(backlog: Backlog, end: number): void {
  const { stretches } = backlog
  if (end <= backlog.end) return
  stretches.push([backlog.end, end])
  backlog.end = end
  const [oldest, next] = stretches
  if (oldest && next && stretches.length > MOST_STRETCHES) stretches.splice(0, 2, [oldest[0], next[1]])
}

/** Has `work` deal with the top of the newest stretch. It returns the position down to which it has got. */
export async function workOff(
  { stretches }: Backlog,
  work: (from: number, before: number) => Promise<number>,
): Promise<void> {
  const stretch = stretches.at(-1)
  if (!stretch) return
  const reached = await work(...stretch)
  if (reached <= stretch[0] || reached >= stretch[1]) stretches.pop()
  else stretch[1] = reached
}
