/**
 * Reads a package whose versions the upstream divides among several documents (`listing.askMore`), and records them as one listing. Any of
 * the documents may be absent. Each is revalidated by itself, and all are read again when one has changed.
 */

import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../../protocol/contract/records/listing.js'
import type { OriginCheck } from '../../../protocol/format/freshness.js'
import type { DocumentRequest, UpstreamListing } from '../../../protocol/format/upstream.js'
import type { UpstreamReply } from './client.js'
import { readDocument } from './document.js'
import { documentOf, type UpstreamDocument } from './documents.js'
import { type ListingCheck, type PackageListingParts, recordListing } from './listing.js'
import { blamingUpstream, conditionalHeaders, GONE, lastModifiedOf, requireFound, validators } from './reply.js'

interface ListingDocument {
  /** The name under which its validators are remembered. */
  key: string
  request: DocumentRequest
  reply: UpstreamReply
  isChanged: boolean
  parsed?: UpstreamListing
}

/** Stands for the ETag of a document that does not exist. */
const ABSENT = '"absent"'
/** A server that has no further documents may take their addresses for invalid names. */
const INVALID_NAME: ReadonlySet<number> = new Set([400, 405, 406, 422])

export async function checkSplitListing(check: ListingCheck, parts: PackageListingParts): Promise<OriginCheck> {
  const { repository, listing, name, base, source } = check
  const { documents, metadata, now } = parts
  const { metadataTtlSeconds } = repository
  const { blob: before } = (await metadata.listing(repository.scope, name)) ?? {}
  const unchanged = { known: before !== undefined, stale: false, ageSeconds: 0 }
  if (!before && (await blamingUpstream(base, () => listing.lacks?.(source, name, metadataTtlSeconds))))
    return unchanged
  const located = (await blamingUpstream(base, () => listing.locate?.(source, name, metadataTtlSeconds))) ?? base
  const first = listing.ask(name, located)
  if (!first) return { known: false, stale: false }
  const isRevalidated = before !== undefined && !(await isOutdated(check, parts, before))
  const revalidated = await Promise.all(
    [first, ...(listing.askMore?.(name, located) ?? [])].map(async (request, i) => {
      const key = i === 0 ? name : `${name} #${i}`
      const known = isRevalidated ? await documentOf(documents, repository, key) : undefined
      return fetchDocument(check, parts, { key, request }, known)
    }),
  )
  if (!revalidated.some(({ isChanged }) => isChanged)) return unchanged
  const all = await Promise.all(
    revalidated.map((one) => (one.reply.status === 304 ? fetchDocument(check, parts, one) : one)),
  )
  // The date of a document bounds the age of undated versions, so the latest one counts.
  const modifiedMs = ({ reply }: ListingDocument) => Date.parse(lastModifiedOf(reply, now()) ?? now())
  const [newest] = all.filter(({ parsed }) => parsed?.versions.length).sort((a, b) => modifiedMs(b) - modifiedMs(a))
  const noted = all.find(({ parsed }) => parsed?.meta)
  const reply = (newest ?? noted)?.reply
  const listed = newest
    ? all.flatMap(({ parsed }) => parsed ?? []).reduce(joined)
    : noted && before && (await recordedBefore(check, parts, before))
  if (!reply || !listed) return unchanged
  const whole = { ...listed, meta: noted?.parsed?.meta ?? '' }
  // A client may ask for a file as soon as it is listed, so the addresses come first, and the validators last.
  const urls = check.elsewhere(whole.urls)
  const bare = { upstream: repository.upstream ?? '', etag: undefined, modified: undefined }
  await documents.put(repository.scope, name, { ...bare, urls })
  await recordListing(check, whole, { reply, before }, parts)
  for (const { key, reply, parsed } of all) {
    const found = parsed?.isUnconditional ? bare : validators(repository, reply)
    const remembered = parsed ? found : { ...bare, etag: ABSENT }
    await documents.put(repository.scope, key, { ...remembered, urls: key === name ? urls : {} })
  }
  return { ...unchanged, known: true }
}

async function isOutdated(
  { listing, name, repository }: ListingCheck,
  { listings, blobs }: PackageListingParts,
  blob: StoredBlob,
): Promise<boolean> {
  if (!listing.isOutdated) return false
  const stored = await listings.read(name, blob, () => blobs.open(blob, repository.scope))
  return listing.isOutdated(stored.package(0, '').meta)
}

/** A package that has lost all its versions at the upstream keeps them here, but follows the upstream's notes, such as marks for malware. */
async function recordedBefore(
  { name, repository }: ListingCheck,
  { listings, blobs, documents }: PackageListingParts,
  blob: StoredBlob,
): Promise<UpstreamListing> {
  const stored = await listings.read(name, blob, () => blobs.open(blob, repository.scope))
  const versions: OfferedVersion[] = []
  for await (const { files, ...version } of stored.all())
    versions.push({ ...version, files: files.filter((file) => 'offered' in file) })
  const urls = new Map(Object.entries((await documentOf(documents, repository, name))?.urls ?? {}))
  const { created, modified, meta } = stored.package(0, '')
  return { created, modified, meta, tags: stored.tags, versions, urls }
}

async function fetchDocument(
  { get, listing, name, contextOf }: ListingCheck,
  { maxDocumentBytes }: PackageListingParts,
  { key, request }: Pick<ListingDocument, 'key' | 'request'>,
  known?: UpstreamDocument,
): Promise<ListingDocument> {
  const reply = await get(request.path, { 'accept-encoding': 'gzip', ...request.headers, ...conditionalHeaders(known) })
  if ((known && reply.status === 304) || GONE.has(reply.status) || (key !== name && INVALID_NAME.has(reply.status))) {
    reply.cancel()
    return { key, request, reply, isChanged: reply.status !== 304 && known?.etag !== ABSENT }
  }
  requireFound(reply)
  const bytes = await readDocument(reply, maxDocumentBytes)
  const parsed = await blamingUpstream(reply.url, () => listing.parse(name, bytes, contextOf(reply, request.headers)))
  return { key, request, reply, isChanged: true, parsed }
}

/** The earlier document provides a version that both have. */
function joined(one: UpstreamListing, other: UpstreamListing): UpstreamListing {
  const taken = new Set(one.versions.map(({ version }) => version))
  return {
    ...(taken.size > 0 ? one : other),
    versions: [...one.versions, ...other.versions.filter(({ version }) => !taken.has(version))],
    urls: new Map([...(other.urls ?? []), ...(one.urls ?? [])]),
  }
}
