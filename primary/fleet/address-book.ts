/** Makes the address book from the nodes' last heartbeats. */
import type { AddressBook } from '../../protocol/contract/wire/address-book.js'
import type { NodeView } from './node-views.js'

/** The book of a fleet with more nodes is cached, because each of them asks for it. */
const MAX_UNCACHED = 32
const CACHED_MS = 10_000
const MOST_OWN = 4

export function addressBookOf(
  primary: string[],
  list: () => Promise<NodeView[]>,
  nowMs: () => number,
): () => Promise<AddressBook> {
  let cached: { book: AddressBook; untilMs: number } | undefined
  return async () => {
    if (cached && nowMs() < cached.untilMs) return cached.book
    const book = { primary, nodes: (await list()).flatMap(entryOf) }
    if (book.nodes.length > MAX_UNCACHED) cached = { book, untilMs: nowMs() + CACHED_MS }
    return book
  }
}

/** An offline node stays in the book, since it may be serving an office that is cut off. */
function entryOf({ id, state, heartbeat, replacedBy, alarm, remote }: NodeView): AddressBook['nodes'] {
  if (!heartbeat || state === 'revoked' || replacedBy !== undefined || alarm !== undefined) return []
  const { url, urls = [url], site, addresses, isBorrowing, refusesWrites } = heartbeat
  if (state !== 'online' || isBorrowing || refusesWrites) return [{ id, urls, site }]
  const own6 = addresses.flatMap((address) => /^\/ip6\/([23f][0-9a-f:]+)\//.exec(address)?.[1] ?? []).slice(0, MOST_OWN)
  return [{ id, urls, site, remote, ...(own6.length > 0 && { own6 }) }]
}
