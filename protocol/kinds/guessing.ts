/**
 * What a repository may do for a request that no client has sent yet (ahead/look-ahead.ts). It may have a list confirmed or renewed that
 * clients have used before, and bring the bytes of a recorded file near. It never records a new name or file, so the first real request
 * meets every guard, and it leaves no trace if it fails.
 */
import type { Bytes } from '../blobs/store.js'
import type { StoredBlob } from '../records/files.js'
import type { RepositoryRecord } from '../records/repositories.js'
import type { UpstreamChecks } from './checks.js'
import type { ListingCache } from './listings.js'
import { notGuessed } from './not-guessed.js'
import type { OriginCheck } from './origin.js'
import type { ReadableBlobs } from './recorded.js'
import type { RemoteParts } from './remote-parts.js'

/** What a machine gives to its repositories for guesses. */
export interface GuessParts {
  /** Asks the origin about the listing of a package, as a request that yields to all others. Throws if it does not. */
  check(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<OriginCheck>
  /** Reading from these does not count as a use. */
  blobs: ReadableBlobs
  /** A cache of its own, so that guesses evict nothing that clients have read. */
  listings: Pick<ListingCache, 'read'>
  openListing?: RemoteParts['openListing']
}

/** Memory for the listings that rules read during guesses. */
export const GUESSED_LISTINGS_BYTES = 8 * 1024 * 1024

export function partsForGuesses(real: RemoteParts, checks: UpstreamChecks, guess: GuessParts): RemoteParts {
  const { upstream, absences, nowMs } = real
  const decline = () => Promise.reject(notGuessed())
  // Other kinds of index record files or versions when they are read.
  const isPlain = !upstream.lookup && !upstream.indexSets && !upstream.listing?.sections && !upstream.listing?.parts
  return {
    origin: {
      check: (record, name, _, mustRevalidate = false) =>
        isPlain ? guess.check(record, name, mustRevalidate) : decline(),
      fetch: decline,
    },
    upstream,
    checks: checks.forGuesses(),
    listings: guess.listings,
    openListing: guess.openListing,
    absences: absences && { has: (question) => absences.has(question), note: async () => undefined },
    licences: { of: decline },
    nowMs,
  }
}

/** Bytes that are opened only when somebody reads them. `source` says whether they are on this machine. */
export function unopened({ size }: StoredBlob, source: Bytes['source'], open: () => Promise<Bytes>): Bytes {
  return {
    size,
    source,
    async *read(range, signal) {
      yield* (await open()).read(range, signal)
    },
  }
}
