/**
 * Keeps a remote repository's listings and references up to date. Recorded data that may change at the origin is served within its time to
 * live. After that the origin is asked first, and the recorded data is served if it does not answer soon (kinds/checks.ts).
 */

import { ALL_PACKAGES, type ReadableListing } from '../../../contract/records/listing.js'
import { isIndexSet } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { isOfTrial } from '../../../format/absent-name.js'
import type { OriginCheck, UpstreamFreshness } from '../../../format/freshness.js'
import { errorOf } from '../../../format/reason.js'
import { RegistryError } from '../../../runtime/errors.js'
import { BufferedBytes } from '../../../stores/disk/disk-bytes.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { withholds } from '../../../stores/metadata/review-mark.js'
import { hasReviews, reviewRefusal } from '../../rules/review.js'
import { OriginChecks, type OriginInquiry, type StoredState, type UpstreamChecks } from '../checks.js'
import type { ReadableBlobs } from '../recorded.js'
import { type ListingDraft, listingDraftMs } from './drafts.js'
import { RemoteSections } from './outline.js'
import { ABSENT_MS, REMEMBERED, type RemoteParts } from './remote-parts.js'

const TTL_MS = 60_000
/** Maximum size of a listing without versions, in bytes. */
const LONGEST_EMPTY = 16 * 1024
/** A file that is missing from the listing may have been published since. After this time the listing is fetched again. */
export const LOOK_AGAIN_MS = 5_000

export class RemoteIndex {
  /** Keys are a package and reference, or a path. */
  readonly checks: UpstreamChecks
  /** True for the view that clients with a demand for revalidation use. */
  readonly mustRevalidate: boolean
  /** Set if the upstream lists its packages by section. */
  readonly sections: RemoteSections | undefined
  readonly #record: RepositoryRecord
  readonly #metadata: Metadata
  readonly #blobs: ReadableBlobs
  readonly #parts: RemoteParts | undefined

  /** `plain`: the normal view of this index, if this is the one that revalidates. */
  constructor(
    record: RepositoryRecord,
    metadata: Metadata,
    blobs: ReadableBlobs,
    parts?: RemoteParts,
    plain?: RemoteIndex,
  ) {
    this.checks = plain?.checks ?? parts?.checks ?? checksOf(record, parts)
    this.mustRevalidate = plain !== undefined
    this.sections = parts?.upstream.listing?.sections && new RemoteSections(record.scope, metadata, blobs, parts)
    this.#record = record
    this.#metadata = metadata
    this.#blobs = blobs
    this.#parts = parts
  }

  /** Whether the versions come from a listing of the origin. */
  get lists(): boolean {
    return this.#parts?.upstream.listing !== undefined && !this.looksUp
  }

  /** Whether the origin is asked for one reference at a time. */
  get looksUp(): boolean {
    return this.#parts?.upstream.lookup !== undefined
  }

  packageOf(path: string): string | undefined {
    const { upstream } = this.#parts ?? {}
    const set = upstream?.indexSets?.setOf(path)
    if (set !== undefined) return set
    return upstream?.listing ? upstream.listing.packageOf(path) : path
  }

  freshness(name: string, reference?: string): UpstreamFreshness | undefined {
    return this.checks.freshness(keyOf(this.#askedFor(name), this.looksUp ? reference : undefined))
  }

  async isSilent(name: string): Promise<boolean> {
    const { origin, upstream } = this.#parts ?? {}
    if (!upstream?.indexSets && !upstream?.listing?.parts) return false
    const { kept, wasAbsent } = this.#inquiry(name, undefined)
    if ((await kept()) !== 'nothing' || (await wasAbsent?.())) return false
    return (await origin?.isSilent?.(this.#record, name)) === true
  }

  /**
   * Records the origin's current data about a name, or reports that the recorded data is stale. Throws when nothing is recorded and the
   * origin cannot be asked.
   */
  async renew(name: string, reference?: string): Promise<OriginCheck> {
    if (!this.#parts?.upstream.listing || isOfTrial(name)) return { known: false, stale: false }
    const one = this.looksUp ? reference : undefined
    const asked = this.#askedFor(name)
    return this.checks.renew(keyOf(asked, one), () => this.#inquiry(asked, one), this.mustRevalidate)
  }

  /** Called before a package, or one reference of it, is read. undefined: there is nothing to wait for. */
  refreshIfOld(name: string, reference?: string): Promise<void> | undefined {
    if (!this.#parts?.upstream.listing || isOfTrial(name)) return undefined
    const one = this.looksUp ? reference : undefined
    const asked = this.#askedFor(name)
    const known = this.checks.known(keyOf(asked, one), () => this.#inquiry(asked, one), this.mustRevalidate)
    const { drafts } = this.#parts
    if (known && drafts && one === undefined)
      return drafts.listings.unlessDrafted(
        this.#record,
        asked,
        known,
        listingDraftMs(this.#record, this.mustRevalidate),
      )
    if (one === undefined || !(known || this.#predatesReviews)) return known
    return Promise.resolve(known).then(() => this.#refuseUnscreened(name, one))
  }

  async readAllSections(): Promise<void> {
    const { all = [] } = this.#parts?.upstream.listing?.sections ?? {}
    await Promise.all(all.map((section) => this.refreshIfOld(section)))
    await this.sections?.requireDirectories()
  }

  /** A request that began before the repository got its first validator has rules that ignore reviews, but its lookup can bring one. */
  async #refuseUnscreened(name: string, reference: string): Promise<void> {
    if (!this.#predatesReviews) return
    const { scope, key } = this.#record
    const version = (await this.#metadata.tag(scope, name, reference)) ?? reference
    const found = await this.#metadata.version(scope, name, version)
    if (withholds(found?.review)) throw errorOf(reviewRefusal(key, found, found.review), found)
  }

  get #predatesReviews(): boolean {
    return !hasReviews(this.#record) && hasReviews(this.#metadata.scope(this.#record.scope) ?? this.#record)
  }

  async listing(name: string): Promise<ReadableListing | undefined> {
    return (await this.offered(name))?.listing
  }

  /** `at`: when the listing was recorded. */
  async offered(name: string): Promise<{ listing: ReadableListing; at: string } | undefined> {
    await this.refreshIfOld(name)
    return this.held(name)
  }

  /** The recorded listing or its draft, without asking the origin. */
  async held(name: string): Promise<{ listing: ReadableListing; at: string } | undefined> {
    if (this.sections) return this.sections.listing(name)
    const { scope } = this.#record
    const recorded = await this.#metadata.listing(scope, name)
    const draft = recorded ? undefined : this.draft(name)
    const row = recorded ?? draft
    if (!row) return undefined
    this.#parts?.onListingRead?.(scope, name)
    const open = async () =>
      draft
        ? new BufferedBytes(draft.bytes, 'upstream')
        : (this.#parts?.openListing?.(scope, name, row.blob) ?? this.#blobs.open(row.blob, scope))
    const listing = await this.#parts?.listings.read(name, row.blob, open)
    return listing && { listing, at: row.at }
  }

  /** The draft that stands in for a listing until that is recorded. */
  draft(name: string): ListingDraft | undefined {
    return this.#parts?.drafts?.listings.get(this.#record, name)
  }

  /** A withdrawn package has a listing without versions. Such a listing is recorded for no other reason. */
  async refuseWithdrawn(name: string): Promise<void> {
    if (!this.#parts?.upstream.listing?.withdraws) return
    const { blob } = (await this.#metadata.listing(this.#record.scope, name)) ?? {}
    // A long listing has versions and need not be read.
    if (blob === undefined || blob.size > LONGEST_EMPTY || (await this.held(name))?.listing.size !== 0) return
    throw new RegistryError('forbidden', `The upstream has withdrawn ${name}`, { code: 'withdrawn' })
  }

  /** Fetches the listing again for a file that it does not name, unless the listing is very fresh. A primary's copy may be as old as this one. */
  async lookAgain(name: string, path: string): Promise<ReturnType<ReadableListing['owner']>> {
    const asked = this.#askedFor(name)
    const confirmedMs = this.checks.confirmedMs(asked)
    if (confirmedMs === undefined || this.#requireParts().nowMs() - confirmedMs < LOOK_AGAIN_MS) return undefined
    await this.checks.ask(asked, this.#inquiry(asked, undefined, true))
    return (await this.listing(name))?.owner(path)
  }

  /** The key under which an absence is noted. It names the upstream, because another upstream may have what this one lacks. */
  question(about: 'package' | 'file', key: string): string {
    return `${this.#record.scope}\0${this.#record.upstream}\0${about}\0${key}`
  }

  /** The name that the origin is asked about, for everything about a package, a section or a file of a section. */
  #askedFor(name: string): string {
    const { sections } = this.#parts?.upstream.listing ?? {}
    if (sections) return isIndexSet(name) ? name : (sections.sectionOf(name) ?? sections.common)
    return this.#parts?.upstream.listing?.parts ? ALL_PACKAGES : name
  }

  #inquiry(name: string, reference: string | undefined, mustRevalidate = this.mustRevalidate): OriginInquiry {
    const { origin, absences } = this.#requireParts()
    const question = this.question('package', keyOf(name, reference))
    return {
      kept: () => (reference === undefined ? this.#keptListing(name) : this.#keptReference(name, reference)),
      ask: async () => {
        const said = await origin.check(this.#record, name, reference, mustRevalidate)
        void absences?.note(question, !said.known)
        return said
      },
      mustRevalidate,
      draft: reference === undefined ? origin.draft?.bind(origin, this.#record, name, mustRevalidate) : undefined,
      wasAbsent: async () => (await absences?.has(question)) === true,
    }
  }

  async #keptListing(name: string): Promise<StoredState> {
    const { scope } = this.#record
    if (await this.#metadata.listing(scope, name)) return 'all'
    return (await this.#metadata.package(scope, name)) ? 'part' : 'nothing'
  }

  async #keptReference(name: string, reference: string): Promise<StoredState> {
    const { scope } = this.#record
    const version = await this.#metadata.version(scope, name, reference)
    const { upstream } = this.#requireParts()
    if (version) return version.files.some(({ path }) => upstream.mutable?.(path)) ? 'all' : 'final'
    return (await this.#metadata.tag(scope, name, reference)) === undefined ? 'nothing' : 'all'
  }

  #requireParts(): RemoteParts {
    if (this.#parts) return this.#parts
    throw new RegistryError('unavailable', `${this.#record.key} has no origin here`)
  }
}

function checksOf(record: RepositoryRecord, parts: RemoteParts | undefined): OriginChecks {
  const { nowMs = () => 0, absentMs = ABSENT_MS, remembered = REMEMBERED, patienceMs, onFault } = parts ?? {}
  const seconds = record.metadataTtlSeconds
  return new OriginChecks({
    nowMs,
    ttlMs: seconds === undefined ? TTL_MS : seconds * 1000,
    absentMs,
    remembered,
    patienceMs,
    isUnreachable: () => parts?.origin.isUnreachable === true,
    onFault: onFault && ((error, key) => onFault(error, record, key)),
  })
}

function keyOf(name: string, reference: string | undefined): string {
  return reference === undefined ? name : `${name}@${reference}`
}
