/**
 * A repository that mirrors another registry. Its origin is the upstream if this is the primary, and the primary if this is a node.
 * Recorded data that may change at the origin is served within its time to live. After that the origin is asked first, and the recorded
 * data is served if it does not answer soon (checks.ts). A held file that the origin's index contradicts is fetched again, or refused
 * (replaced.ts).
 */

import type { LRUCache } from 'lru-cache'
import { RegistryError } from '../errors.js'
import type { Grammar } from '../format/grammar.js'
import type { PackageIdentity, UpstreamProtocol } from '../format/upstream.js'
import type { Metadata, PageRequest } from '../ports.js'
import type { PromisedHashes } from '../records/files.js'
import type { FileRecord, Package, VersionKey, VersionRecord } from '../records/packages.js'
import type { RepositoryRecord } from '../records/repositories.js'
import type { SingleRepository } from '../repository.js'
import { hasReviews } from '../rules/review.js'
import { lru } from '../runtime/lru.js'
import type { Absences } from './absences.js'
import type { Arrival } from './arrival.js'
import { AWAY, OriginChecks, type OriginInquiry, RETRY_MS, type StoredState, unlessLate } from './checks.js'
import { DateQuestions } from './date-questions.js'
import { type DatedFile, type FileDates, fileDatesOf, indexDateOf, type ListedDates } from './dates.js'
import { frozenOrigin } from './frozen-origin.js'
import { ALL_PACKAGES, type ReadableListing } from './listing.js'
import type { ListingCache } from './listings.js'
import type { OriginCheck, OriginFileRequest, OwningVersion, RepositoryOrigin, UpstreamFreshness } from './origin.js'
import { onlyHere, type ReadableBlobs, RecordedRepository } from './recorded.js'
import { ReplacedNotes, replacedError } from './replaced.js'

export interface RemoteParts {
  origin: RepositoryOrigin
  upstream: UpstreamProtocol
  listings: Pick<ListingCache, 'read'>
  /** Default: the origin's "absent" is forgotten after `absentMs`. */
  absences?: Pick<Absences, 'has' | 'note'> | undefined
  nowMs: () => number
  /** How long an answer that something does not exist is cached. */
  absentMs?: number
  /** How long a client waits for the origin if it could be served from the cache. */
  patienceMs?: number
  /** Maximum number of package names to remember. */
  remembered?: number
  /** Called with the reason when recorded data could not be refreshed. */
  onFault?: (error: unknown, repository: RepositoryRecord, name: string) => void
}

const REMEMBERED = 100_000
const REMEMBERED_OFFLINE = 1000
const TTL_MS = 60_000
/** An answer from the cache comes within this time. */
const CACHED_MS = 100
const ABSENT_MS = 60_000
/** Maximum size of a listing without versions, in bytes. */
const LONGEST_EMPTY = 16 * 1024
/** A file that is missing from the listing may have been published since. After this time the listing is fetched again. */
const LOOK_AGAIN_MS = 5_000

const NOWHERE: RepositoryOrigin = {
  check: async (_, name) => {
    throw new RegistryError('unavailable', `This server has no data about ${name}`)
  },
  fetch: async (_, { path }) => {
    throw new RegistryError('unavailable', `${path} is not here`)
  },
}

export class RemoteRepository extends RecordedRepository {
  readonly identify: SingleRepository['identify']
  readonly askDates: SingleRepository['askDates']
  readonly #parts: RemoteParts | undefined
  readonly #nameOf: Grammar['name']
  /** Keys are a package and reference, or a path. */
  readonly #checks: OriginChecks
  readonly #absent: LRUCache<string, number>
  /** What files say about themselves, by digest. */
  readonly #identities = lru<{ of: PackageIdentity | undefined }>(REMEMBERED)
  readonly #arriving: Map<string, Promise<Arrival | undefined>>
  readonly #dateQuestions: DateQuestions
  /** A snapshot has none, since it keeps its bytes. */
  readonly #replaced: ReplacedNotes | undefined
  /** True for the view that clients with a demand for revalidation use. */
  readonly #mustRevalidate: boolean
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
    this.#parts = isFrozen ? { ...parts, origin: frozenOrigin(parts.origin, metadata, parts.upstream) } : parts
    if (plain) this.#replaced = plain.#replaced
    else if (this.#lists && !record.snapshot) this.#replaced = new ReplacedNotes(metadata, record.scope)
    this.#nameOf = nameOf
    this.#mustRevalidate = plain !== undefined
    this.identify = plain ? plain.identify : parts?.upstream.identify && ((file) => this.#identify(file))
    this.askDates =
      this.#parts?.origin.askDates && !this.#looksUp ? (name, path) => this.#askDates(name, path) : undefined
    const { nowMs = () => 0, absentMs = ABSENT_MS, remembered = REMEMBERED, patienceMs, onFault } = parts ?? {}
    this.#absent = plain ? plain.#absent : lru(remembered)
    this.#arriving = plain ? plain.#arriving : new Map()
    this.#dateQuestions = plain ? plain.#dateQuestions : new DateQuestions(nowMs)
    this.#checks = plain
      ? plain.#checks
      : new OriginChecks({
          nowMs,
          ttlMs: this.#ttlMs,
          absentMs,
          remembered,
          patienceMs,
          isUnreachable: () => parts?.origin.isUnreachable === true,
          onFault: onFault && ((error, key) => onFault(error, record, key)),
        })
  }

  packageOf(path: string): string | undefined {
    const { upstream } = this.#parts ?? {}
    const set = upstream?.indexSets?.setOf(path)
    if (set !== undefined) return set
    return upstream?.listing ? upstream.listing.packageOf(path) : path
  }

  freshness(name: string, reference?: string): UpstreamFreshness | undefined {
    return this.#checks.freshness(keyOf(this.#askedFor(name), this.#looksUp ? reference : undefined))
  }

  async unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY> {
    const cached = await unlessLate(answer, CACHED_MS).catch((): typeof AWAY => AWAY)
    return cached === AWAY ? this.#checks.unlessAway(answer) : cached
  }

  async isSilent(name: string): Promise<boolean> {
    const { origin, upstream } = this.#parts ?? {}
    if (!upstream?.indexSets && !upstream?.listing?.parts) return false
    const { kept, wasAbsent } = this.#inquiry(name, undefined)
    if ((await kept()) !== 'nothing' || (await wasAbsent?.())) return false
    return (await origin?.isSilent?.(this.record, name)) === true
  }

  override stamp(name: string, reference?: string): string | Promise<string> {
    const known = this.#refreshIfOld(name, reference)
    return known ? known.then(() => super.stamp(name)) : super.stamp(name)
  }

  override async package(name: string): Promise<Package | undefined> {
    if (this.#looksUp) await this.#refreshIfOld(name)
    if (!this.#lists) return super.package(name)
    const offered = await this.#offered(name)
    return offered?.listing.package(await this.metadata.stamp(this.record.scope, name), offered.at)
  }

  /** Only upstreams that list all packages in one document have such a list. */
  override async packages(page: PageRequest): Promise<Package[]> {
    if (!this.#parts?.upstream.listing?.parts) return super.packages(page)
    const { limit, prefix = '', after = '', anyCase } = page
    const all = await this.#listing(ALL_PACKAGES).catch((error: unknown) => {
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
    if (!this.#lists) {
      for await (const version of super.versions(name)) yield this.#withFileDates(version)
      return
    }
    const listing = await this.#listing(name)
    if (!listing) return
    if (!hasReviews(this.record)) return yield* listing.all()
    const reviewed = new Map<string, VersionRecord>()
    for await (const own of super.versions(name)) reviewed.set(own.version, own)
    for await (const listed of listing.all()) yield withReviewOf(listed, reviewed.get(listed.version))
  }

  override async version(name: string, version: string): Promise<VersionRecord | undefined> {
    if (this.#looksUp) await this.#refreshIfOld(name, version)
    if (!this.#lists) return this.recorded(name, version)
    const listed = await (await this.#listing(name))?.version(version)
    return listed && hasReviews(this.record) ? withReviewOf(listed, await super.version(name, version)) : listed
  }

  override async tags(name: string): Promise<Record<string, string>> {
    if (!this.#parts?.upstream.listing) return super.tags(name)
    const { tags = {} } = (await this.#listing(name)) ?? {}
    // Tags that clients looked up one by one are recorded beside the listing's.
    return this.#looksUp ? { ...tags, ...(await super.tags(name)) } : tags
  }

  override async tag(name: string, tag: string): Promise<string | undefined> {
    if (this.#looksUp) await this.#refreshIfOld(name, tag)
    if (!this.#lists) return super.tag(name, tag)
    const tags = await this.tags(name)
    return Object.hasOwn(tags, tag) ? tags[tag] : undefined
  }

  /** A file that can change at its origin must be checked on every request. */
  override fileStamp(file: FileRecord): string | undefined {
    if (this.#parts && this.#mutable(file.path)) return undefined
    const [own, notes] = [super.fileStamp(file), this.#replaced ? this.#replaced.stampFor(file) : 0]
    if (own === undefined || notes === undefined) return undefined
    return notes === 0 ? own : `${own}+${notes}`
  }

  override async owner(path: string): Promise<Pick<VersionRecord, 'package' | 'version'> | undefined> {
    const held = await super.owner(path)
    if (held || !this.#parts) return held
    const document = this.#parts.upstream.lookup?.referenceOf(path)
    if (document) return { package: document.name, version: document.reference }
    const askable = this.#askable(path)
    const found = await askable?.owner()
    return askable && found && { package: askable.package, version: found.version }
  }

  override async recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    if (!this.#lists) return super.recorded(name, version).then((found) => found && this.#withFileDates(found))
    const listed = await (await this.#held(name))?.listing.version(version)
    if (!hasReviews(this.record)) return listed
    const own = await super.recorded(name, version)
    return listed ? withReviewOf(listed, own) : own
  }

  async datesOf(version: VersionKey & ListedDates, path: string, file?: DatedFile): Promise<FileDates> {
    const { upstream = {} } = this.#parts ?? {}
    const given = this.#lists && version.publishedAt !== '' ? version : undefined
    // A version that no listing names may still have a record for its review, with the time of its arrival.
    const listed =
      given && hasReviews(this.record)
        ? await (await this.#held(version.package))?.listing.version(version.version)
        : given
    const paths = (file && !file.upstreamAt && upstream.listing?.datedBy?.(version)) || []
    const leading = (await Promise.all(paths.map((one) => super.file(one)))).filter((one) => one !== undefined)
    return fileDatesOf(upstream, { path, file, listed, leading })
  }

  #askDates(name: string, path: string | undefined): Promise<void> | undefined {
    const { origin } = this.#requireParts()
    if (origin.isUnreachable || (path === undefined && !this.#lists)) return undefined
    const ask = async () => origin.askDates?.(this.record, name, path)
    if (path !== undefined) return this.#dateQuestions.ask(`file ${path}`, ask)
    const stamp = this.metadata.stamp(this.record.scope, name)
    const askAt = (last: number) => this.#dateQuestions.ask(`listing ${last} ${name}`, ask)
    return typeof stamp === 'number' ? askAt(stamp) : stamp.then(askAt)
  }

  override async file(path: string): Promise<FileRecord | undefined> {
    const found = await this.fileOrArrival(path)
    return found && ('digest' in found ? found : found.done)
  }

  async fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    const held = await super.file(path)
    if (!this.#parts) return held
    if (held) {
      await this.refuseWithdrawn(held.package)
      const promised = await this.#replaced?.promisedFor(held)
      if (promised) return this.#fetchReplaced(held, promised)
      return this.#mutable(path) && !this.#looksUp ? this.#newest(path, held) : held
    }
    const document = this.#parts.upstream.lookup?.referenceOf(path)
    if (document) {
      await this.#refreshIfOld(document.name, document.reference)
      return super.file(path)
    }
    if ((this.#absent.get(path) ?? 0) > this.#now) return undefined
    const arriving = this.#begin(path, () => this.#fetch(path))
    const arrival = await ((await this.#wasFileAbsent(path)) ? this.#checks.unlessAway(arriving) : arriving)
    if (arrival === AWAY) this.#absent.set(path, this.#now + Math.min(RETRY_MS, this.#parts.absentMs ?? ABSENT_MS))
    // The file may have arrived completely, and its record been committed, during the wait.
    return arrival === AWAY || !arrival ? super.file(path) : arrival
  }

  /**
   * Records the origin's current data about a name, or reports that the recorded data is stale. Throws when nothing is recorded and the
   * origin cannot be asked.
   */
  async renew(name: string, reference?: string): Promise<OriginCheck> {
    if (!this.#parts?.upstream.listing) return { known: false, stale: false }
    const one = this.#looksUp ? reference : undefined
    const asked = this.#askedFor(name)
    return this.#checks.renew(keyOf(asked, one), () => this.#inquiry(asked, one), this.#mustRevalidate)
  }

  revalidating(): RemoteRepository {
    if (this.#mustRevalidate || !this.#parts) return this
    this.#revalidating ??= new RemoteRepository(this.record, this.metadata, this.blobs, this.#parts, this.#nameOf, this)
    return this.#revalidating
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
    const { onFault: _, ...rest } = parts
    const cut = { ...rest, origin: NOWHERE, listings: { read }, remembered: REMEMBERED_OFFLINE }
    return new RemoteRepository(this.record, this.metadata, blobs, cut)
  }

  /** Whether the versions come from a listing of the origin. */
  get #lists(): boolean {
    return this.#parts?.upstream.listing !== undefined && !this.#looksUp
  }

  /** Whether the origin is asked for one reference at a time. */
  get #looksUp(): boolean {
    return this.#parts?.upstream.lookup !== undefined
  }

  get #now(): number {
    return this.#parts?.nowMs() ?? 0
  }

  #mutable(path: string): boolean {
    return this.record.redeploy || this.#parts?.upstream.mutable?.(path) === true
  }

  /** Without listings of versions, each version is one file: a plain one, or the document behind a reference. */
  #withFileDates(version: VersionRecord): VersionRecord {
    const [file] = version.files
    if (!this.#parts || this.#lists || !file || !('digest' in file)) return version
    return { ...version, ...(file.upstreamAt ? { publishedAt: file.upstreamAt } : { seenAt: version.publishedAt }) }
  }

  async #listing(name: string): Promise<ReadableListing | undefined> {
    return (await this.#offered(name))?.listing
  }

  /** `at`: when the listing was recorded. */
  async #offered(name: string): Promise<{ listing: ReadableListing; at: string } | undefined> {
    await this.#refreshIfOld(name)
    return this.#held(name)
  }

  /** The recorded listing, without asking the origin. */
  async #held(name: string): Promise<{ listing: ReadableListing; at: string } | undefined> {
    const { scope } = this.record
    const row = await this.metadata.listing(scope, name)
    const listing = row && (await this.#parts?.listings.read(name, row.blob, () => this.blobs.open(row.blob, scope)))
    return listing && { listing, at: row.at }
  }

  /** A withdrawn package has a listing without versions. Such a listing is recorded for no other reason. */
  async refuseWithdrawn(name: string): Promise<void> {
    if (!this.#parts?.upstream.listing?.withdraws) return
    const { blob } = (await this.metadata.listing(this.record.scope, name)) ?? {}
    // A long listing has versions and need not be read.
    if (blob === undefined || blob.size > LONGEST_EMPTY || (await this.#held(name))?.listing.size !== 0) return
    throw new RegistryError('forbidden', `The upstream has withdrawn ${name}`, { code: 'withdrawn' })
  }

  /** Called before a package, or one reference of it, is read. undefined: there is nothing to wait for. */
  #refreshIfOld(name: string, reference?: string): Promise<void> | undefined {
    if (!this.#parts?.upstream.listing) return undefined
    const one = this.#looksUp ? reference : undefined
    const asked = this.#askedFor(name)
    return this.#checks.known(keyOf(asked, one), () => this.#inquiry(asked, one), this.#mustRevalidate)
  }

  /** The name that the origin is asked about, for everything about a package. */
  #askedFor(name: string): string {
    return this.#parts?.upstream.listing?.parts ? ALL_PACKAGES : name
  }

  #inquiry(name: string, reference: string | undefined): OriginInquiry {
    const { origin, absences } = this.#requireParts()
    const question = this.#question('package', keyOf(name, reference))
    return {
      kept: () => (reference === undefined ? this.#keptListing(name) : this.#keptReference(name, reference)),
      ask: async () => {
        const said = await origin.check(this.record, name, reference, this.#mustRevalidate)
        void absences?.note(question, !said.known)
        return said
      },
      wasAbsent: async () => (await absences?.has(question)) === true,
    }
  }

  /** Another upstream has not answered this question. */
  #question(about: 'package' | 'file', key: string): string {
    return `${this.record.scope}\0${this.record.upstream}\0${about}\0${key}`
  }

  /** Whether the origin last said that it lacks the file, or the package whose listing would have to name it. */
  async #wasFileAbsent(path: string): Promise<boolean> {
    const { absences, upstream } = this.#requireParts()
    if (!absences) return false
    const { listing } = upstream
    const needsListing = this.#lists && listing?.unlisted?.(path) === undefined && !listing?.withoutListing?.(path)
    const name = needsListing ? this.packageOf(path) : undefined
    const wasAbsent = await absences.has(this.#question('file', path))
    if (name === undefined) return wasAbsent
    if (!wasAbsent && !(await absences.has(this.#question('package', name)))) return false
    // A listing that has come since may name the file.
    return this.#held(name).then(
      (held) => !held?.listing.owner(path),
      () => false,
    )
  }

  async #keptListing(name: string): Promise<StoredState> {
    const { scope } = this.record
    if (await this.metadata.listing(scope, name)) return 'all'
    return (await this.metadata.package(scope, name)) ? 'part' : 'nothing'
  }

  async #keptReference(name: string, reference: string): Promise<StoredState> {
    const { scope } = this.record
    const version = await this.metadata.version(scope, name, reference)
    const { upstream } = this.#requireParts()
    if (version) return version.files.some(({ path }) => upstream.mutable?.(path)) ? 'all' : 'final'
    return (await this.metadata.tag(scope, name, reference)) === undefined ? 'nothing' : 'all'
  }

  get #ttlMs(): number {
    const seconds = this.record.metadataTtlSeconds
    return seconds === undefined ? TTL_MS : seconds * 1000
  }

  /** The current version of a file that may change at the origin: the held file, or the one that replaces it. */
  async #newest(path: string, held: FileRecord): Promise<FileRecord | Arrival> {
    await this.#checks.known(path, () => this.#inquiryAt(path, held), this.#mustRevalidate)
    return (await this.#arriving.get(path)) ?? (await super.file(path)) ?? held
  }

  #inquiryAt(path: string, held: FileRecord): OriginInquiry {
    const { origin } = this.#requireParts()
    const owner = async () => ({ version: held.version, promised: undefined })
    const wanted: OriginFileRequest = { path, package: held.package, owner, held, mustRevalidate: this.#mustRevalidate }
    const ask = async () => {
      const found = await origin.fetch(this.record, wanted)
      const isChanged = found !== undefined && 'done' in found
      if (isChanged) await this.#replace(path, found)
      return { known: true, stale: false, ageSeconds: 0, ...(isChanged ? {} : found) }
    }
    return { kept: async () => 'all', ask, confirmedMs: Date.parse(held.publishedAt) }
  }

  /** Clients get a large replacement while it arrives. Until its first bytes are available, they get the held file. */
  async #replace(path: string, arrival: Arrival): Promise<void> {
    if (await arrival.begun()) return
    const arriving = Promise.resolve(arrival)
    this.#arriving.set(path, arriving)
    const forget = () => void (this.#arriving.get(path) === arriving && this.#arriving.delete(path))
    arrival.done.then(forget, () => {
      forget()
      this.#checks.doubt(path)
    })
  }

  /** The file that the origin's index names instead of the held one. An origin that has lost the file leaves the held one in place. */
  async #fetchReplaced(held: FileRecord, promised: PromisedHashes): Promise<FileRecord | Arrival> {
    const { origin, upstream } = this.#requireParts()
    const { path, package: name, version } = held
    if (!upstream.replacesFiles && !this.#mutable(path)) throw replacedError(this.record, path)
    const owner = async () => ({ version, promised })
    const arrival = await this.#begin(path, async () => {
      const found = await origin.fetch(this.record, { path, package: name, owner, held, isReplaced: true })
      return found && 'done' in found ? found : undefined
    })
    return arrival ?? (await super.file(path)) ?? held
  }

  /** Requests for one path share one fetch. */
  #begin(path: string, fetch: () => Promise<Arrival | undefined>): Promise<Arrival | undefined> {
    const running = this.#arriving.get(path)
    if (running) return running
    const begun = fetch()
    const forget = () => void (this.#arriving.get(path) === begun && this.#arriving.delete(path))
    this.#arriving.set(path, begun)
    begun.then((arrival) => (arrival ? arrival.done.then(forget, forget) : forget()), forget)
    return begun
  }

  async #fetch(path: string): Promise<Arrival | undefined> {
    const { origin, absences, absentMs = ABSENT_MS } = this.#requireParts()
    const askable = this.#askable(path)
    const found = askable && (await origin.fetch(this.record, { path, held: undefined, ...askable }))
    if (found && this.#mutable(path) && !this.#looksUp) this.#confirm(path, found)
    const isAbsent = !found && !(await super.file(path))
    if (isAbsent) this.#absent.set(path, this.#now + absentMs)
    if (askable) void absences?.note(this.#question('file', path), isAbsent)
    return found && 'done' in found ? found : undefined
  }

  /** A file that has just arrived is up to date. */
  #confirm(path: string, found: Arrival | UpstreamFreshness): void {
    const heard = (freshness?: UpstreamFreshness) =>
      this.#checks.heard(path, { known: true, stale: false, ageSeconds: 0, ...freshness })
    if ('done' in found) found.done.then(() => heard(), noMatter)
    else heard(found)
  }

  async #identify(file: FileRecord | Arrival): Promise<PackageIdentity | undefined> {
    const { upstream } = this.#requireParts()
    if (!('digest' in file)) return upstream.identify?.(file.read())
    const known = this.#identities.get(file.digest)
    if (known) return known.of
    // Without its bytes, a file is what its record says.
    const bytes = await this.open(file).catch(ignoreUnavailable)
    const identity = bytes && (await upstream.identify?.(bytes.read()))
    if (bytes) this.#identities.set(file.digest, { of: identity })
    return identity
  }

  /** The request to the origin for a file; undefined: no file can have this path. */
  #askable(path: string): Pick<OriginFileRequest, 'package' | 'owner'> | undefined {
    const { lookup } = this.#requireParts().upstream
    const of = lookup?.fileOf(path)
    if (lookup) return of && { package: of.package, owner: async () => of }
    const name = this.packageOf(path)
    return name === undefined ? undefined : { package: name, owner: () => this.#owner(name, path) }
  }

  async #owner(name: string, path: string): Promise<OwningVersion | undefined> {
    if (!this.#lists) return { version: '', promised: undefined }
    const unlisted = this.#parts?.upstream.listing?.unlisted?.(path)
    // An upstream that lists all its packages in one document has no files of other packages.
    const isPossible = unlisted !== undefined && (!this.#parts?.upstream.listing?.parts || (await this.#listing(name)))
    if (isPossible) return { version: unlisted, promised: undefined }
    const listing = await this.#listing(name)
    const named = listing ? undefined : this.#parts?.upstream.listing?.withoutListing?.(path)
    if (named) return { version: named.version, promised: undefined }
    const found = listing?.owner(path) ?? (await this.#lookAgain(name, path))
    if (!found) return undefined
    const listed = await (await this.#held(name))?.listing.version(found.version)
    const publishedAt = indexDateOf(this.#requireParts().upstream, listed, path)
    return { version: found.version, promised: found.file.promised, publishedAt }
  }

  async #lookAgain(name: string, path: string): Promise<ReturnType<ReadableListing['owner']>> {
    const asked = this.#askedFor(name)
    const confirmedMs = this.#checks.confirmedMs(asked)
    if (confirmedMs === undefined || this.#now - confirmedMs < LOOK_AGAIN_MS) return undefined
    await this.#checks.ask(asked, this.#inquiry(asked, undefined))
    return (await this.#listing(name))?.owner(path)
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

function inByteOrder(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b))
}

function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.kind !== 'unavailable') throw error
}

/** Readers of the file get the error. */
function noMatter(): void {}

function keyOf(name: string, reference: string | undefined): string {
  return reference === undefined ? name : `${name}@${reference}`
}
