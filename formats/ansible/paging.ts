/** Galaxy's pages: a list is requested with `limit` and `offset`, and links to its neighbours. */
import { RegistryError } from '../../protocol/runtime/errors.js'

export interface VersionPage {
  limit: number
  offset: number
}

const DEFAULT_LIMIT = 100
const MAX_LIMIT = 1000

/** A limit above the highest one is lowered, as Galaxy does. Throws `invalid`. */
export function pageAskedIn(query: string): VersionPage {
  const fields = new URLSearchParams(query)
  const number = (key: string, usual: number, least: number): number => {
    const text = fields.get(key)
    if (text === null) return usual
    if (/^\d{1,9}$/.test(text) && Number(text) >= least) return Number(text)
    throw new RegistryError('invalid', `The parameter ${key} must be a whole number from ${least} to 999999999`)
  }
  return { limit: Math.min(number('limit', DEFAULT_LIMIT, 1), MAX_LIMIT), offset: number('offset', 0, 0) }
}

/**
 * The links are paths, because ansible-core 2.14 puts the server's address before them. Every link has an `offset`. Without one, the client
 * would take the page from its cache, which holds the whole list under that path.
 */
export function pageLinks(
  address: string,
  { limit, offset }: VersionPage,
  count: number,
): Record<string, string | null> {
  const from = (start: number) => `${new URL(address).pathname}?limit=${limit}&offset=${Math.max(0, start)}`
  return {
    first: from(0),
    previous: offset > 0 ? from(offset - limit) : null,
    next: offset + limit < count ? from(offset + limit) : null,
    last: from(count - limit),
  }
}
