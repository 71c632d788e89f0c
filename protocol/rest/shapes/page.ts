/**
 * Pagination. A `limit` above the maximum is reduced, not refused. The `next` of one page is the `after` of the following one; it is null
 * at the end. A cursor names the last entry that was shown, and never one that was only read, so it tells a client nothing new, and any
 * machine can go on from it.
 */
import { z } from 'zod'

const DEFAULT_LIMIT = 100
const MAX_LIMIT = 1000
const MAX_CURSOR_CHARACTERS = 4096

export const limit = z
  .string()
  .regex(/^\d{1,20}$/, 'must be a whole number')
  .transform((text) => Math.min(MAX_LIMIT, Math.max(1, Number(text))))
  .default(DEFAULT_LIMIT)
  .meta({ description: `Entries per page, at most ${MAX_LIMIT}` })

export const after = z
  .string()
  .min(1)
  .max(MAX_CURSOR_CHARACTERS)
  .refine((text) => !text.includes('\0'), 'must not hold NUL')
  .optional()
  .meta({ description: 'Where to go on: `next` of the page before' })

/** For searches that no index can answer. Programs that read only the first page do not send it, and so never take a part for the whole. */
export const partial = z
  .enum(['true', 'false'])
  .optional()
  .meta({ description: 'true: a long search answers soon with what it has so far, even nothing, and `next` goes on' })

export const pageQuery = z.strictObject({ limit, after })

export function pageOf<T extends z.ZodType>(item: T) {
  return z.object({ items: z.array(item), next: z.string().nullable() })
}

/** Returns the first page of entries that may be shown. The caller reads at least one entry more than `limit`, if there is one. */
export function firstPage<T>(
  entries: readonly T[],
  limit: number,
  cursorOf: (last: T) => string,
): { items: T[]; next: string | null } {
  const items = entries.slice(0, limit)
  const last = items.at(-1)
  return { items, next: entries.length > items.length && last !== undefined ? cursorOf(last) : null }
}

/** Returns a page of a sorted list that is in memory. */
export function pageFrom<T>(
  all: readonly T[],
  key: (entry: T) => string,
  query: { limit: number; after?: string | undefined },
): { items: T[]; next: string | null } {
  const { after: cursor } = query
  const rest = cursor === undefined ? all : all.filter((entry) => key(entry) > cursor)
  return firstPage(rest, query.limit, key)
}

/** Like `pageFrom`, for entries that take work to describe. `describe` returns undefined to leave one out, and is not called beyond the page. */
export function describedPage<T, Described>(
  all: readonly T[],
  key: (entry: T) => string,
  { limit: most, after: cursor }: { limit: number; after?: string | undefined },
  describe: (entry: T) => Described | undefined,
): { items: Described[]; next: string | null } {
  const items: Described[] = []
  let last = ''
  for (const entry of all) {
    const described = cursor === undefined || key(entry) > cursor ? describe(entry) : undefined
    if (described === undefined) continue
    if (items.length === most) return { items, next: last }
    items.push(described)
    last = key(entry)
  }
  return { items, next: null }
}

/** `after` of a list whose entries are numbered, the newest first. */
export const afterNumber = after.refine(
  (text) => text === undefined || /^\d{1,15}$/.test(text),
  'must be the "next" of an earlier page',
)

/** The package that such a list is about. Postgres accepts no NUL in a text. */
export const packageName = z
  .string()
  .min(1)
  .max(1024)
  .regex(/^[^\0]*$/)

/** Returns a page of such a list. `read` is asked for one entry more than the page shows. */
export async function numberedPage<T extends { id: string | number }, Q extends { limit: number }>(
  query: Q,
  read: (query: Q) => Promise<T[]>,
): Promise<{ items: T[]; next: string | null }> {
  return firstPage(await read({ ...query, limit: query.limit + 1 }), query.limit, ({ id }) => String(id))
}
