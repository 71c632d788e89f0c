/**
 * Reads an upstream's document about a package and stores what it offers as one listing, which replaces the previous one. An unchanged
 * listing makes no entry in the log. A document that is too large for memory is processed one version at a time.
 */

import type { StoredBlob, UpstreamFile } from '../../../protocol/contract/records/files.js'
import {
  encodeAbout,
  encodeListing,
  encodeOffer,
  type OfferedVersion,
  type ReadableListing,
} from '../../../protocol/contract/records/listing.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import type {
  DocumentRequest,
  DocumentSource,
  FindRecordedEntry,
  UpstreamListing,
  UpstreamProtocol,
} from '../../../protocol/format/upstream.js'
import { earliest } from '../../../protocol/registry/kinds/dates.js'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import type { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { singleChunk } from '../../../protocol/runtime/chunks.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger, Proposal } from '../../../protocol/stores/metadata/ledger.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamReply } from './client.js'
import { readDocument } from './document.js'
import type { Documents, UpstreamDocument } from './documents.js'
import { CompressedDocument, readLarge } from './large-document.js'
import { withMovedTagsDated } from './moved-tags.js'
import type { ReplacedFiles } from './replaced-files.js'
import { blamingUpstream, conditionalHeaders, GONE, lastModifiedOf, requireFound, validators } from './reply.js'

/** The part of `ListingParts` that the listing of a single package needs. */
export interface PackageListingParts {
  documents: Documents
  metadata: Pick<Metadata, 'listing' | 'file' | 'files'>
  ledger: { commit(proposal: Proposal): Promise<unknown> }
  blobs: Pick<Blobs, 'write' | 'open'>
  listings: Pick<ListingCache, 'know' | 'read'>
  replaced: Pick<ReplacedFiles, 'compareListing'>
  /** ISO 8601. */
  now: () => string
  maxDocumentBytes: number
  /** Author of the changes in the log. */
  by: string
}

export interface ListingParts extends PackageListingParts {
  metadata: Metadata
  ledger: Ledger
  blobs: Blobs
  listings: ListingCache
}

export interface ListingCheck {
  repository: RepositoryRecord
  listing: NonNullable<UpstreamProtocol['listing']>
  name: string
  /** No client has asked yet (kinds/guessing.ts), but the result is recorded. */
  isGuess?: boolean
  /** The upstream's address. */
  base: URL
  /** What is remembered from the last request for the document. */
  before: () => Promise<UpstreamDocument | undefined>
  get: (path: string, headers: Record<string, string>) => Promise<UpstreamReply>
  /** The upstream's other documents. */
  source: Pick<DocumentSource, 'base' | 'read'>
  /** Describes the upstream to the format's parser. */
  contextOf: (reply: UpstreamReply, headers: Record<string, string> | undefined) => DocumentSource
  /** URLs of files that do not follow from their paths. */
  elsewhere: (urls: ReadonlyMap<string, string> | undefined) => Record<string, string>
}

type ParsedListing = Omit<UpstreamListing, 'versions'> & {
  versions: readonly OfferedVersion[] | AsyncIterable<OfferedVersion>
}
type DateOffer = (undated: OfferedVersion) => Promise<OfferedVersion>

const WHOLE_BYTES = 16 * 1024 * 1024
const PACKED_BYTES = 256 * 1024 * 1024
/** A listing with more versions, or with longer entries, is written in pieces. */
const AT_ONCE = 2000
const CHARACTERS_AT_ONCE = 8 * 1024 * 1024
/** Lines are joined into chunks of about this length. */
const CHUNK = 256 * 1024
const NO_VALIDATORS = { etag: undefined, modified: undefined }

export interface NewDocument {
  reply: UpstreamReply
  /** Headers of the request. */
  headers: Record<string, string> | undefined
  /** The blob of the listing that was recorded last. */
  before: StoredBlob | undefined
  /** The document is that of `askInstead`, so its validators say nothing about the package's own. */
  isInstead?: true
}

/** Requests the document about a name. Returns the answer to the check if there is no new document. */
export async function requestDocument(
  check: ListingCheck,
  name: string,
  { metadata }: Pick<PackageListingParts, 'metadata'>,
): Promise<NewDocument | OriginCheck> {
  const { repository, listing, base, source } = check
  const question = listing.ask(name, (await blamingUpstream(base, () => listing.locate?.(source, name))) ?? base)
  if (!question && !listing.askInstead) return { known: false, stale: false }
  const { blob: before } = (await metadata.listing(repository.scope, name)) ?? {}
  // A package that disappeared from the upstream stays available here, for builds that depend on it.
  const unchanged = { known: before !== undefined, stale: false, ageSeconds: 0 }
  const request = async ({ path, headers }: DocumentRequest, validator = {}) => {
    const reply = await check.get(path, { 'accept-encoding': 'gzip', ...headers, ...validator })
    if (reply.status !== 304 && !GONE.has(reply.status)) {
      requireFound(reply)
      return { reply, headers, before }
    }
    reply.cancel()
    return reply.status === 304 ? unchanged : undefined
  }
  const own = question && (await request(question, conditionalHeaders(before && (await check.before()))))
  if (own) return own
  const other = await blamingUpstream(base, () => listing.askInstead?.(name, source, repository.metadataTtlSeconds))
  const found = other && (await request(other))
  return found && 'reply' in found ? { ...found, isInstead: true } : unchanged
}

export async function checkListing(check: ListingCheck, parts: PackageListingParts): Promise<OriginCheck> {
  const { repository, name } = check
  const found = await requestDocument(check, name, parts)
  if ('known' in found) return found
  const { reply, headers, before } = found
  const recorded = before && recordedEntries(check, before, parts)
  const parsed = await parseReply(check, { reply, headers, recorded }, parts.maxDocumentBytes)
  if (!parsed) return { known: before !== undefined, stale: false, ageSeconds: 0 }
  await recordListing(check, parsed, found, parts)
  const urls = check.elsewhere(parsed.urls)
  const remembered = {
    ...validators(repository, reply),
    ...((parsed.isUnconditional || found.isInstead) && NO_VALIDATORS),
  }
  await parts.documents.put(repository.scope, name, { ...remembered, urls })
  return { known: true, stale: false, ageSeconds: 0 }
}

/** Nothing is read until the format asks for an entry. A listing from an upstream that the repository had before has no entries. */
function recordedEntries(
  { repository: { scope }, name, before }: ListingCheck,
  blob: StoredBlob,
  { blobs, listings }: PackageListingParts,
): FindRecordedEntry {
  let reading: Promise<ReadableListing | undefined> | undefined
  return async (version) => {
    reading ??= before().then((document) => document && listings.read(name, blob, () => blobs.open(blob, scope)))
    return (await (await reading)?.version(version))?.meta
  }
}

export async function recordListing(
  check: ListingCheck,
  parsed: ParsedListing,
  { reply, before }: Pick<NewDocument, 'reply' | 'before'>,
  parts: PackageListingParts,
): Promise<void> {
  const { repository, name } = check
  const { scope } = repository
  let { versions } = parsed
  if (check.isGuess && (!before || check.listing.hasMovableTags)) throw notGuessed()
  if (check.listing.hasMovableTags) {
    const previous = before && (await parts.listings.read(name, before, () => parts.blobs.open(before, scope)))
    const seen = lastModifiedOf(reply, parts.now()) ?? parts.now()
    const firstIn = async (prefix: string) => (await parts.metadata.files(scope, { prefix, limit: 1 }))[0]
    versions = await withMovedTagsDated(versions, previous, seen, (path) => parts.metadata.file(scope, path), firstIn)
  }
  const blob = await blamingUpstream(reply.url, () =>
    storeListing(name, { ...parsed, versions }, firstSightings(check, reply, before, parts), parts),
  )
  if (before && blob.digest !== before.digest) await parts.replaced.compareListing(repository, name, blob)
  if (blob.digest !== before?.digest)
    await parts.ledger.commit({ scope, steps: [{ kind: 'listing', package: name, blob }], by: parts.by })
}

/** undefined: the upstream offers nothing under the name. */
async function parseReply(
  { listing, name, contextOf }: ListingCheck,
  { reply, headers, recorded }: Omit<NewDocument, 'before'> & { recorded: FindRecordedEntry | undefined },
  maxDocumentBytes: number,
): Promise<ParsedListing | undefined> {
  const limits = { whole: Math.min(WHOLE_BYTES, maxDocumentBytes), packed: PACKED_BYTES }
  const document = listing.parseLarge ? await readLarge(reply, limits) : await readDocument(reply, maxDocumentBytes)
  if (document instanceof CompressedDocument)
    return blamingUpstream(reply.url, () => listing.parseLarge?.(name, () => document.read()))
  const parsed = await blamingUpstream(reply.url, () =>
    listing.parse(name, document, contextOf(reply, headers), recorded),
  )
  const isSomething = parsed.versions.length > 0 || Object.keys(parsed.tags).length > 0 || parsed.withdrawn
  return isSomething ? parsed : undefined
}

export async function storeListing(
  name: string,
  { versions, created, modified, meta, tags }: ParsedListing,
  dateOffer: DateOffer,
  { blobs, listings }: Pick<PackageListingParts, 'blobs' | 'listings'>,
): Promise<StoredBlob> {
  const about = { created, modified, meta, tags }
  if (
    Symbol.asyncIterator in versions ||
    versions.length > AT_ONCE ||
    versions.reduce((sum, one) => sum + one.meta.length, 0) > CHARACTERS_AT_ONCE
  )
    return blobs.write(lines(encodeAbout(about), versions, dateOffer), { limit: PACKED_BYTES })
  const timed: OfferedVersion[] = []
  for (const offer of versions) timed.push(offer.publishedAt === '' ? await dateOffer(offer) : offer)
  const text = encodeListing({ ...about, versions: timed })
  const bytes = Buffer.from(text)
  const blob = await blobs.write(singleChunk(bytes), { limit: bytes.length })
  listings.know(name, blob, text)
  return blob
}

async function* lines(
  head: string,
  versions: ParsedListing['versions'],
  dateOffer: DateOffer,
): AsyncGenerator<Uint8Array, void, undefined> {
  let chunk = head
  for await (const offer of versions) {
    if (pace.isDue) await pace.rest()
    chunk += encodeOffer(offer.publishedAt === '' ? await dateOffer(offer) : offer)
    if (chunk.length < CHUNK) continue
    yield Buffer.from(chunk)
    chunk = ''
  }
  yield Buffer.from(chunk)
}

/**
 * Dates a version that the upstream gives no date for. It keeps what the previous listing knew. Otherwise it was first seen now, or at the
 * latest when the document was last changed. The same applies to a file that joins such a version. The minimum age counts from
 * that date, so a guess must not set it.
 */
export function firstSightings(
  { repository: { scope }, name, isGuess }: Pick<ListingCheck, 'repository' | 'name' | 'isGuess'>,
  reply: UpstreamReply,
  before: StoredBlob | undefined,
  { blobs, listings, now }: PackageListingParts,
): DateOffer {
  const seen = lastModifiedOf(reply, now()) ?? now()
  const known = async () => before && listings.read(name, before, () => blobs.open(before, scope))
  let reading: ReturnType<typeof known> | undefined
  return async (offer) => {
    reading ??= known()
    const listing = await reading
    const previous = await listing?.version(offer.version)
    if (isGuess && (!previous || offer.files.some(({ path }) => !listing?.owner(path)))) throw notGuessed()
    if (!listing || !previous) return { ...offer, publishedAt: seen, seenAt: seen }
    const { dateLookup } = previous
    // A date in the future comes from a clock that was ahead.
    const publishedAt = earliest(previous.publishedAt, now())
    const seenAt = earliest(previous.seenAt ?? publishedAt, now())
    const files = offer.files.map((file): UpstreamFile => {
      const listed = listing.owner(file.path)
      const joined = listed ? listed.file.publishedAt : seen
      return joined === undefined ? file : { ...file, publishedAt: earliest(joined, now()) }
    })
    return { ...offer, files, publishedAt, dateLookup, seenAt: dateLookup === 'found' ? undefined : seenAt }
  }
}
