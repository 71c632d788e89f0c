/** Pages of lists from which some entries are left out. */
import type { PageRequest } from '../../../stores/metadata/metadata.js'

/** Reads until a page of visible entries is full or there are no more. */
export async function fill<T>(
  page: PageRequest,
  read: (page: PageRequest) => Promise<T[]>,
  name: (entry: T) => string,
  keep: (entry: T) => Promise<boolean>,
): Promise<T[]> {
  const kept: T[] = []
  let next = page
  for (;;) {
    const found = await read(next)
    for (const entry of found) {
      if (!(await keep(entry))) continue
      kept.push(entry)
      if (kept.length === page.limit) return kept
    }
    const last = found.at(-1)
    if (last === undefined || found.length < next.limit) return kept
    next = { ...page, after: name(last) }
  }
}
