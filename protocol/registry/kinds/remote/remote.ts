/**
 * A repository that mirrors another registry. Its origin is the upstream if this is the primary, and the primary if this is a node.
 * This file reads packages, versions, tags and dates from the records and listings. remote-index.ts keeps those up to date, and
 * remote-files.ts fetches files.
 */

import type { RecordedFile } from '../../../contract/records/files.js'
import { ALL_PACKAGES } from '../../../contract/records/listing.js'
import type {
  FileRecord,
  Package,
  VersionKey,
  VersionRecord,
  VersionReview,
} from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { DatedFile, FileDates } from '../../../format/file-dates.js'
import { AWAY } from '../../../format/freshness.js'
import type { Grammar } from '../../../format/grammar.js'
import type { PackageIdentity } from '../../../format/package-identity.js'
import type { JudgedVersion } from '../../../format/reason.js'
import type { RemoteUpstream } from '../../../format/remote-upstream.js'
import type { FileOwner, SingleRepository } from '../../../format/repository.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { RegistryError } from '../../../runtime/errors.js'
import { lru } from '../../../runtime/lru.js'
import type { Arrival } from '../../../stores/arrival.js'
import { BufferedBytes } from '../../../stores/disk/disk-bytes.js'
import type { Metadata, PageRequest } from '../../../stores/metadata/metadata.js'
import { withholds } from '../../../stores/metadata/review-mark.js'
import { hasReviews } from '../../rules/review.js'
import { unlessLate } from '../checks.js'
import { fileDatesOf, type ListedDates } from '../dates.js'
import { keepFormerMembers } from '../former-members.js'
import type { RepositoryOrigin } from '../origin.js'
import { onlyHere, type ReadableBlobs, RecordedRepository } from '../recorded.js'
import { DateQuestions } from './date-questions.js'
import type { FileDraft } from './drafts.js'
import { frozenOrigin } from './frozen-origin.js'
import { type GuessParts, partsForGuesses } from './guessing.js'
import type { ListingCache } from './listings.js'
import { RemoteFiles } from './remote-files.js'
import { RemoteIndex } from './remote-index.js'
import { absentMsOf, REMEMBERED, type RemoteParts } from './remote-parts.js'

const REMEMBERED_OFFLINE = 1000
/** An answer from the cache comes within this time. */
const CACHED_MS = 100

/** An origin that can never be reached. */
export const NOWHERE: RepositoryOrigin = {
  check: async (_, name) => {
    throw new RegistryError('unavailable', `This server has no data about ${name}`)
  },
  fetch: async (_, { path }) => {
    throw new RegistryError('unavailable', `${path} is not here`)
  },
}

export class RemoteRepository extends RecordedRepository {
  static {
    keepFormerMembers(RemoteRepository, 'upstream')
  }

  override readonly upstream: RemoteUpstream<SingleRepository>
  override readonly licenceOf: SingleRepository['licenceOf']
  readonly #parts: RemoteParts | undefined
  readonly #nameOf: Grammar['name']
  readonly #index: RemoteIndex
  /** Absent if the repository serves only recorded data. */
  readonly #files: RemoteFiles | undefined
  /** What files say about themselves, by digest and path. */
  readonly #identities = lru<{ of: PackageIdentity | undefined }>(REMEMBERED)
  readonly #dateQuestions: DateQuestions
  #revalidating: RemoteRepository | undefined

  /**
   * Without `parts`, the repository serves only recorded data. `plain`: the normal view of this repository, if this is the one that
   * revalidates.
   */
  constructor(
    record: RepositoryRecord,
    metadata: Metadata,
    blobs: ReadableBlobs,
    parts?: RemoteParts,
    nameOf?: Grammar['name'],
    plain?: RemoteRepository,
  ) {
    super(record, metadata, blobs, nameOf)
    const isFrozen = parts && record.snapshot && !plain
    const origin = isFrozen && { origin: frozenOrigin(parts.origin, metadata, parts.upstream) }
    this.#parts = parts && { ...parts, ...origin, absentMs: absentMsOf(record, parts) }
    this.#nameOf = nameOf
    this.#index = new RemoteIndex(record, metadata, blobs, this.#parts, plain ? plain.#index : undefined)
    this.#files =
      this.#parts && new RemoteFiles(record, metadata, this.#parts, this.#index, plain ? plain.#files : undefined)
    this.licenceOf = parts?.upstream.factsIn && ((file, isReserved) => this.#licenceOf(file, isReserved))
    this.#dateQuestions = plain ? plain.#dateQuestions : new DateQuestions(parts?.nowMs ?? (() => 0))
    const index = this.#index
    this.upstream = {
      packageOf: (path) => index.packageOf(path),
      freshness: (name, reference) => index.freshness(name, reference),
      isSilent: (name) => index.isSilent(name),
      renew: (name, reference) => index.renew(name, reference),
      refuseWithdrawn: (name) => index.refuseWithdrawn(name),
      readAllSections: index.sections && (() => index.readAllSections()),
      revalidating: () => this.#revalidatingView(),
      unlessAway: (answer) => this.#unlessAway(answer),
      withoutListing: (path) => this.#withoutListing(path),
      isExemptFrom: (review, path) => this.#isExemptFrom(review, path),
      datesOf: (version, path, file) => this.#datesOf(version, path, file),
      askDates: this.#parts?.origin.askDates && ((name, path) => this.#askDates(name, path)),
      identify: plain
        ? plain.upstream.identify
        : parts?.upstream.identify && ((file, path) => this.#identify(file, path)),
    }
  }

  async #unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY> {
    const cached = await unlessLate(answer, CACHED_MS).catch((): typeof AWAY => AWAY)
    return cached === AWAY ? this.#index.checks.unlessAway(answer) : cached
  }

  override stamp(name: string, reference?: string): string | Promise<string> {
    const known = this.#index.refreshIfOld(name, reference)
    if (this.#index.sections) return Promise.resolve(known).then(() => this.#stampInSections(name))
    if (known) return known.then(() => this.#stampWithDraft(name))
    return this.#index.draft(name) ? this.#stampWithDraft(name) : super.stamp(name)
  }

  async #stampWithDraft(name: string): Promise<string> {
    const draft = this.#index.draft(name)
    const own = await super.stamp(name)
    return draft ? `${own}+${draft.blob.digest}` : own
  }

  async #stampInSections(name: string): Promise<string> {
    const [own, offered] = await Promise.all([super.stamp(name), this.#index.sections?.stamp(name)])
    return offered === undefined ? own : `${own}+${offered}`
  }

  override async outline(section: string): Promise<Outline> {
    if (!this.#index.sections) return super.outline(section)
    await this.#index.refreshIfOld(section)
    const recorded = await super.outline(section)
    const offered = await this.#index.sections.outline(section, recorded)
    return hasReviews(this.record) ? withReviewsIn(offered, recorded) : offered
  }

  override async package(name: string): Promise<Package | undefined> {
    if (this.#index.looksUp) await this.#index.refreshIfOld(name)
    if (!this.#index.lists) return super.package(name)
    const offered = await this.#index.offered(name)
    return offered?.listing.package(await this.metadata.stamp(this.record.scope, name), offered.at)
  }

  /** Only upstreams that list all packages in one document have such a list. */
  override async packages(page: PageRequest): Promise<Package[]> {
    if (!this.#parts?.upstream.listing?.parts) return super.packages(page)
    const { limit, prefix = '', after = '', anyCase } = page
    const all = await this.#index.listing(ALL_PACKAGES).catch((error: unknown) => {
      // A virtual repository goes on without this list, so the failure would not be logged otherwise.
      this.#parts?.onFault?.(error, this.record, ALL_PACKAGES)
      throw error
    })
    const names = Object.keys(all?.tags ?? {})
      .filter((name) => name.startsWith(prefix) && (after === '' || inByteOrder(after, name) < 0))
      .filter((name) => anyCase === undefined || name.toLowerCase() === anyCase.toLowerCase())
      .sort(inByteOrder)
    // At a machine that is cut off, some listings may be missing; their names are still known.
    const read = (name: string) => this.package(name).catch(() => super.package(name))
    return (await Promise.all(names.slice(0, limit).map(read))).filter((one) => one !== undefined)
  }

  override async *versions(name: string): AsyncIterable<VersionRecord> {
    if (!this.#index.lists) {
      for await (const version of super.versions(name)) yield this.#withFileDates(version)
      return
    }
    const listing = await this.#index.listing(name)
    if (!listing) return
    if (!hasReviews(this.record)) return yield* listing.all()
    const reviewed = new Map<string, VersionRecord>()
    for await (const own of super.versions(name)) reviewed.set(own.version, own)
    for await (const listed of listing.all()) yield this.#withReview(listed, reviewed.get(listed.version))
  }

  override async version(name: string, version: string): Promise<VersionRecord | undefined> {
    if (this.#index.looksUp) await this.#index.refreshIfOld(name, version)
    if (!this.#index.lists) return this.recorded(name, version)
    const listed = await (await this.#index.listing(name))?.version(version)
    return listed && hasReviews(this.record) ? this.#withReview(listed, await super.version(name, version)) : listed
  }

  override async tags(name: string): Promise<Record<string, string>> {
    if (!this.#parts?.upstream.listing) return super.tags(name)
    const { tags = {} } = (await this.#index.listing(name)) ?? {}
    // Tags that clients looked up one by one are recorded beside the listing's.
    return this.#index.looksUp ? { ...tags, ...(await super.tags(name)) } : tags
  }

  override async tag(name: string, tag: string): Promise<string | undefined> {
    if (this.#index.looksUp) await this.#index.refreshIfOld(name, tag)
    if (!this.#index.lists) return super.tag(name, tag)
    const tags = await this.tags(name)
    return Object.hasOwn(tags, tag) ? tags[tag] : undefined
  }

  override async recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    if (!this.#index.lists) return super.recorded(name, version).then((found) => found && this.#withFileDates(found))
    const listed = await (await this.#index.held(name))?.listing.version(version)
    if (!hasReviews(this.record)) return listed
    const own = await super.recorded(name, version)
    return listed ? this.#withReview(listed, own) : own
  }

  /** A file of an upstream gets its record only when it is admitted. */
  async #isExemptFrom(review: VersionReview, path: string): Promise<boolean> {
    if (!this.#parts?.upstream.listing?.hasMovableTags || review.arrived.some((one) => one.path === path)) return false
    return (await super.file(path)) !== undefined
  }

  /** A version is usable again when its tag has moved back to an admitted file. */
  async #withReview(listed: VersionRecord, own: VersionRecord | undefined): Promise<VersionRecord> {
    const [file] = listed.files
    const isBack = file && withholds(own?.review) && (await this.#isExemptFrom(own.review, file.path))
    return isBack ? listed : withReviewOf(listed, own)
  }

  async #withoutListing(path: string): Promise<JudgedVersion | undefined> {
    const file = await super.file(path)
    if (!file) return undefined
    const { package: name, version } = file
    const review = (await super.recorded(name, version))?.review
    return { package: name, version, publishedAt: '', files: [], meta: '', ...(review && { review }) }
  }

  async #datesOf(version: VersionKey & ListedDates, path: string, file?: DatedFile): Promise<FileDates> {
    const { upstream = {} } = this.#parts ?? {}
    const given = this.#index.lists && version.publishedAt !== '' ? version : undefined
    // A version that no listing names may still have a record for its review, with the time of its arrival.
    const listed =
      given && hasReviews(this.record)
        ? await (await this.#index.held(version.package))?.listing.version(version.version)
        : given
    const paths = (file && !file.upstreamAt && upstream.listing?.datedBy?.(version)) || []
    const leading = (await Promise.all(paths.map((one) => super.file(one)))).filter((one) => one !== undefined)
    return fileDatesOf(upstream, { path, file, listed, leading })
  }

  #askDates(name: string, path: string | undefined): Promise<void> | undefined {
    const { origin } = this.#requireParts()
    if (origin.isUnreachable || (path === undefined && !this.#index.lists)) return undefined
    const ask = async () => {
      // The origin dates only what it has recorded.
      if (path !== undefined) await this.#files?.fetching(path)
      else if (this.#index.draft(name)) await this.#index.renew(name)
      await origin.askDates?.(this.record, name, path)
    }
    if (path !== undefined) return this.#dateQuestions.ask(`file ${path}`, ask)
    const stamp = this.metadata.stamp(this.record.scope, name)
    const askAt = (last: number) => this.#dateQuestions.ask(`listing ${last} ${name}`, ask)
    return typeof stamp === 'number' ? askAt(stamp) : stamp.then(askAt)
  }

  override async file(path: string): Promise<FileRecord | undefined> {
    const found = await this.fileOrArrival(path)
    return found && ('digest' in found ? found : found.whole())
  }

  override fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.#files ? this.#files.fileOrArrival(path) : super.file(path)
  }

  override async open(file: RecordedFile): Promise<Bytes> {
    const draft = this.#draftOf(file)
    return draft ? new BufferedBytes(draft.bytes, 'upstream') : super.open(file)
  }

  #draftOf(file: RecordedFile): FileDraft | undefined {
    const draft = this.#parts?.drafts?.files.get(this.record, file.path)
    return draft?.file === file ? draft : undefined
  }

  override fileStamp(file: FileRecord): string | undefined {
    if (this.#draftOf(file)) return undefined
    const own = super.fileStamp(file)
    return this.#files ? this.#files.stamp(file, own) : own
  }

  override owner(path: string): Promise<FileOwner | undefined> {
    return this.#files ? this.#files.owner(path) : super.owner(path)
  }

  #revalidatingView(): RemoteRepository {
    if (this.#index.mustRevalidate || !this.#parts) return this
    this.#revalidating ??= new RemoteRepository(this.record, this.metadata, this.blobs, this.#parts, this.#nameOf, this)
    return this.#revalidating
  }

  override guessing(guess: GuessParts): SingleRepository {
    const work = { checks: this.#index.checks, fetching: (path: string) => this.#files?.fetching(path) }
    const parts = this.#parts && partsForGuesses(this.#parts, work, guess)
    return new RemoteRepository(this.record, this.metadata, guess.blobs, parts, this.#nameOf)
  }

  /** The same code, with an origin that is never reachable. */
  override held(): SingleRepository {
    const [parts, blobs] = [this.#parts, onlyHere(this.blobs)]
    if (!parts) return super.held()
    // Listings in memory are lost with the process, so only those whose bytes are stored on this machine count.
    const read: ListingCache['read'] = async (name, blob, open) => {
      const bytes = await open()
      return parts.listings.read(name, blob, async () => bytes)
    }
    const unused = { onFault: undefined, onListingRead: undefined, openListing: undefined, checks: undefined }
    const cut = {
      ...parts,
      ...unused,
      drafts: undefined,
      origin: NOWHERE,
      listings: { read },
      remembered: REMEMBERED_OFFLINE,
    }
    return new RemoteRepository(this.record, this.metadata, blobs, cut)
  }

  /** Without listings of versions, each version is one file: a plain one, or the document behind a reference. */
  #withFileDates(version: VersionRecord): VersionRecord {
    const [file] = version.files
    if (!this.#parts || this.#index.lists || !file || !('digest' in file)) return version
    return { ...version, ...(file.upstreamAt ? { publishedAt: file.upstreamAt } : { seenAt: version.publishedAt }) }
  }

  async #licenceOf(file: RecordedFile, isReserved: (name: string) => boolean): Promise<string> {
    const { upstream, licences } = this.#requireParts()
    const find = async (path: string) => (isReserved(this.#index.packageOf(path) ?? '') ? undefined : this.file(path))
    return (await licences?.of({ record: this.record, upstream, open: (one) => this.open(one), find }, file)) ?? ''
  }

  async #identify(file: FileRecord | Arrival, asked: string | undefined): Promise<PackageIdentity | undefined> {
    const { upstream } = this.#requireParts()
    if (!('digest' in file)) return upstream.identify?.(file.read(), asked)
    const path = asked ?? file.path
    const key = `${file.digest} ${path}`
    const known = this.#identities.get(key)
    if (known) return known.of
    // Without its bytes, a file is what its record says.
    const bytes = await this.open(file).catch(ignoreUnavailable)
    const identity = bytes && (await upstream.identify?.(bytes.read(), path))
    if (bytes) this.#identities.set(key, { of: identity })
    return identity
  }

  #requireParts(): RemoteParts {
    if (this.#parts) return this.#parts
    throw new RegistryError('unavailable', `${this.key} has no origin here`)
  }
}

/** A version in a listing has a record of its own only for its review. */
function withReviewOf(listed: VersionRecord, own: VersionRecord | undefined): VersionRecord {
  return own?.review ? { ...listed, review: own.review } : listed
}

function withReviewsIn(offered: Outline, recorded: Outline): Outline {
  return {
    ...offered,
    stamp: `${offered.stamp}+${recorded.stamp}`,
    package: (name) => {
      const [listed, own] = [offered.package(name), recorded.package(name)]
      if (!listed || !own) return listed
      const versions = async () => {
        const reviewed = new Map((await own.versions()).map((one) => [one.version, one]))
        return (await listed.versions()).map((one) => withReviewOf(one, reviewed.get(one.version)))
      }
      return { stamp: `${listed.stamp}+${own.stamp}`, versions }
    },
  }
}

function inByteOrder(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.kind !== 'unavailable') throw error
}
