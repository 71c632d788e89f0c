/**
 * What a repository may do for a request that no client has sent yet (ahead/look-ahead.ts). It may have a list confirmed or renewed that
 * clients have used before, bring the bytes of a recorded file near, and fetch a new list or file as a draft (drafts.ts). It never records
 * a new name or file, so the first real request meets every guard, and it leaves no trace if it fails.
 */

import type { StoredBlob } from '../../../contract/records/files.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { OriginCheck } from '../../../format/freshness.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { hasReviews } from '../../rules/review.js'
import { GUESS_AHEAD_MS, type UpstreamChecks } from '../checks.js'
import { notGuessed } from '../not-guessed.js'
import type { OriginFileRequest, RepositoryOrigin } from '../origin.js'
import type { ReadableBlobs } from '../recorded.js'
import { type DraftViews, listingDraftMs } from './drafts.js'
import type { ListingCache } from './listings.js'
import type { RemoteParts } from './remote-parts.js'

/** What a machine gives to its repositories for guesses. Its requests to the origin yield to all others, and throw if they fail. */
export interface GuessParts {
  /** Asks the origin about a recorded listing. */
  check(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<OriginCheck>
  drafts: DraftViews & {
    draftListing(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<void>
    draftFile(repository: RepositoryRecord, wanted: OriginFileRequest): Promise<void>
  }
  /** Reading from these does not count as a use. */
  blobs: ReadableBlobs
  /** A cache of its own, so that guesses evict nothing that clients have read. */
  listings: Pick<ListingCache, 'read'>
  openListing?: RemoteParts['openListing']
  /** Guesses remember licences by themselves, since they rely on absences that no client may. */
  licences: RemoteParts['licences']
}

/** What guesses share with the requests of clients. */
export interface ClientWork {
  checks: UpstreamChecks
  /** Resolves when the file that a client has asked for is recorded. undefined: no client waits for it. */
  fetching: (path: string) => Promise<unknown> | undefined
}

/** Memory for the listings that are read during guesses. */
export const GUESSED_LISTINGS_BYTES = 16 * 1024 * 1024

const decline = () => Promise.reject(notGuessed())

export function partsForGuesses(real: RemoteParts, work: ClientWork, guess: GuessParts): RemoteParts {
  const { upstream, absences, nowMs } = real
  return {
    origin: originForGuesses(real, work, guess),
    upstream,
    isForGuesses: true,
    checks: work.checks.forGuesses(),
    drafts: guess.drafts,
    listings: guess.listings,
    openListing: guess.openListing,
    absences: absences && { has: (question) => absences.has(question), note: async () => undefined },
    licences: guess.licences,
    nowMs,
  }
}

function originForGuesses({ upstream }: RemoteParts, work: ClientWork, guess: GuessParts): RepositoryOrigin {
  const { lookup, indexSets, listing } = upstream
  // Other kinds of index record files or versions when they are read.
  const isPlain = !lookup && !indexSets && !listing?.sections && !listing?.parts
  const hasPlainFiles = listing && !lookup && !listing.sections && !listing.parts && !upstream.locateFile
  return {
    check: (record, name, _, mustRevalidate = false) =>
      isPlain ? guess.check(record, name, mustRevalidate) : decline(),
    draft: (record, name, mustRevalidate) =>
      isPlain && !listing?.hasMovableTags && !record.snapshot && listingDraftMs(record) > GUESS_AHEAD_MS
        ? guess.drafts.draftListing(record, name, mustRevalidate)
        : decline(),
    fetch: async (record, wanted) => {
      const { path, held } = wanted
      if (!held && guess.drafts.files.get(record, path)) return undefined
      const fetching = work.fetching(path)
      const isFixed = !record.redeploy && !upstream.mutable?.(path) && indexSets?.setOf(path) === undefined
      // Under validators or a quota, only the attempt to record a file tells whether a client may have it.
      const mayBeRefused = hasReviews(record) || record.quota !== undefined
      const isDrafted = hasPlainFiles && isFixed && !held && !record.snapshot && !mayBeRefused
      await (fetching ?? (isDrafted ? guess.drafts.draftFile(record, wanted) : decline()))
      return undefined
    },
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
