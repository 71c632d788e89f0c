/**
 * Fills a page with what may be shown. Whether a candidate may be shown is known only after it was read, so more candidates are looked for
 * until the page is full or none are left. Nothing in the result depends on candidates that are not shown.
 */

export interface Candidates<C> {
  /** In order. */
  values(): readonly C[]
  /** Whether there are more than these. */
  readonly isCut: boolean
}

/** Candidates that are looked for in addition to a page, as some may be hidden. */
const SPARE = 100
/** If many are hidden, each round looks for more, since a round may read the whole catalogue. */
const GROWTH = 4

/**
 * `find`: the first `most` candidates after the given one. `last`: the candidate behind the last thing on the page, if another page follows.
 */
export async function shownPage<C, T>(
  limit: number,
  find: (last: C | undefined, most: number) => Promise<Candidates<C>>,
  show: (candidate: C) => Promise<T | undefined>,
): Promise<{ found: T[]; last: C | undefined }> {
  const found: { shown: T; candidate: C }[] = []
  let isCut = true
  let last: C | undefined
  for (let most = limit + SPARE; isCut && found.length <= limit; most *= GROWTH) {
    const candidates = await find(last, most)
    const values = candidates.values()
    for (let at = 0; at < values.length && found.length <= limit;) {
      const some = values.slice(at, at + limit + 1 - found.length)
      at += some.length
      const read = await Promise.all(some.map(async (candidate) => ({ shown: await show(candidate), candidate })))
      for (const { shown, candidate } of read) if (shown !== undefined) found.push({ shown, candidate })
    }
    last = values.at(-1)
    isCut = candidates.isCut
  }
  const page = found.slice(0, limit)
  return { found: page.map(({ shown }) => shown), last: found.length > limit ? page.at(-1)?.candidate : undefined }
}
