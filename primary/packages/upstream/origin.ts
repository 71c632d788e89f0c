/**
 * Upstreams as the origin of the primary's remote repositories. Everything that arrives is checked, stored and committed before a client
 * has all of it; what is unchanged makes no entry in the log. The format decides which documents of the upstream are read.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { AWAY, type OriginCheck } from '../../../protocol/format/freshness.js'
import type { DocumentRequest } from '../../../protocol/format/upstream.js'
import { unlessLate } from '../../../protocol/registry/kinds/checks.js'
import { notGuessed } from '../../../protocol/registry/kinds/not-guessed.js'
import type { OriginFileRequest, RepositoryOrigin } from '../../../protocol/registry/kinds/origin.js'
import type { ListingCache } from '../../../protocol/registry/kinds/remote/listings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Arrival } from '../../../protocol/stores/arrival.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import { LateFiles } from '../snapshots/late-files.js'
import { fileUrl, urlsElsewhere } from './addresses.js'
import { AnnouncedFiles } from './announced-files.js'
import { DateLookups } from './date-lookups.js'
import { readDocument } from './document.js'
import { documentOf } from './documents.js'
import { UpstreamDrafts, withoutLargeDocuments } from './drafts.js'
import { UpstreamFiles } from './files.js'
import { UpstreamIndexSets } from './index-sets.js'
import { checkListing, type ListingCheck, type PackageListingParts } from './listing.js'
import { lookUp } from './lookup.js'
import { type NeededEntriesParts, neededEntries } from './needed-entries.js'
import { type ProbeResult, probeUpstream } from './probe.js'
import { ReplacedFiles } from './replaced-files.js'
import { GONE, requireFound } from './reply.js'
import { UpstreamRequests, type UpstreamRequestsParts } from './requests.js'
import { UpstreamSections } from './sections.js'
import { SideDocuments } from './side-documents.js'
import { describeSiteFile, type SiteArrival } from './site-files.js'
import { checkSplitListing } from './split-listing.js'
import { TurnClaim } from './turns.js'
import { UnusableAnswers } from './unusable-answers.js'
import { WholeDocuments } from './whole-documents.js'

export interface UpstreamOriginParts extends UpstreamRequestsParts, Pick<NeededEntriesParts, 'hasNodeBefore'> {
  ledger: Ledger
  /** The ledger behind admission. Default: `ledger`. */
  unjudgedLedger?: Ledger
  blobs: Blobs
  listings: ListingCache
  formats: readonly Format[]
  /** Whether the ledger may refuse files of a package. Clients then get none of their bytes before it has decided. Default: never. */
  isJudged?: (repository: RepositoryRecord, name: string) => boolean
  maxFileBytes: number
  maxDocumentBytes?: number
}

const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024
const OVERTAKE_MS = 500
/** Author of the changes in the log. */
const BY = 'upstream'

export class UpstreamOrigin implements RepositoryOrigin {
  readonly unusable: UnusableAnswers
  readonly drafts: UpstreamDrafts
  readonly announced = new AnnouncedFiles()
  readonly #parts: UpstreamOriginParts & { maxDocumentBytes: number; by: string; replaced: ReplacedFiles }
  readonly #requests: UpstreamRequests
  readonly #sideDocuments: SideDocuments
  readonly #files: UpstreamFiles
  readonly #indexSets: UpstreamIndexSets
  readonly #wholeDocuments: WholeDocuments
  readonly #sections: UpstreamSections
  readonly #dates: DateLookups
  readonly #late: LateFiles
  readonly #guesses = new Map<string, { claim: TurnClaim; answer: Promise<unknown> }>()

  constructor(given: UpstreamOriginParts) {
    const parts = {
      maxDocumentBytes: MAX_DOCUMENT_BYTES,
      ...given,
      by: BY,
      replaced: new ReplacedFiles({ ...given, by: BY }),
    }
    const requests = new UpstreamRequests(parts)
    this.unusable = new UnusableAnswers(parts.now)
    this.#parts = parts
    this.#requests = requests
    this.#sideDocuments = new SideDocuments({ ...parts, requests, nowMs: () => Date.parse(parts.now()) })
    this.#sections = new UpstreamSections({ ...parts, requests })
    const forFiles = {
      ...parts,
      requests,
      sections: this.#sections,
      announced: this.announced,
      sideDocuments: this.#sideDocuments,
      describeSiteFile: (arrival: SiteArrival) => describeSiteFile(parts, arrival),
    }
    this.#files = new UpstreamFiles(forFiles)
    this.drafts = new UpstreamDrafts(forFiles)
    this.#indexSets = new UpstreamIndexSets({ ...parts, requests })
    this.#wholeDocuments = new WholeDocuments(parts)
    this.#dates = new DateLookups({ ...parts, requests, sideDocuments: this.#sideDocuments })
    this.#late = new LateFiles(parts)
  }

  check(repository: RepositoryRecord, name: string, reference?: string, mustRevalidate = false): Promise<OriginCheck> {
    const checking = this.#check(repository, name, reference, mustRevalidate)
    this.unusable.watch(repository, checking, ({ known, stale }) => known && !stale)
    return checking
  }

  async #check(
    repository: RepositoryRecord,
    name: string,
    reference: string | undefined,
    mustRevalidate: boolean,
  ): Promise<OriginCheck> {
    if (reference !== undefined) return this.#lookUp(repository, name, reference)
    const isRecorded = () => this.#parts.metadata.listing(repository.scope, name).then(Boolean)
    await this.#overtake(`${repository.scope} package ${name}`, isRecorded)
    return (await this.drafts.recordListing(repository, name, mustRevalidate)) ?? this.#checkPackage(repository, name)
  }

  /** Like `check` for a package, with requests that yield to all others. Its outcome says nothing about the upstream. */
  guess(repository: RepositoryRecord, name: string): Promise<OriginCheck> {
    return this.#guessing(`${repository.scope} package ${name}`, (claim) => this.#checkPackage(repository, name, claim))
  }

  draftListing(repository: RepositoryRecord, name: string, mustRevalidate: boolean): Promise<void> {
    return this.#guessing(`${repository.scope} package ${name}`, (claim) =>
      this.drafts.draftListing(repository, name, mustRevalidate, (parts) =>
        this.#checkPackage(repository, name, claim, parts),
      ),
    )
  }

  async draftFile(repository: RepositoryRecord, wanted: OriginFileRequest): Promise<void> {
    if (this.#parts.isJudged?.(repository, wanted.package)) throw notGuessed()
    const key = `${repository.scope} file ${wanted.path}`
    await this.#guessing(key, (claim) => this.drafts.draftFile(repository, wanted, claim))
  }

  #guessing<T>(key: string, work: (claim: TurnClaim) => Promise<T>): Promise<T> {
    const claim = this.#guesses.get(key)?.claim ?? new TurnClaim('guessed')
    const answer = work(claim).finally(() => this.#guesses.delete(key))
    this.#guesses.set(key, { claim, answer })
    return answer
  }

  /**
   * Gives a running guess the priority of a client, and waits for its end. A draft that gets no reply is left behind. A guess about something
   * recorded must end first, or its older answer could be recorded last.
   */
  async #overtake(key: string, isRecorded: () => Promise<boolean>): Promise<void> {
    for (let guess = this.#guesses.get(key); guess; guess = this.#guesses.get(key)) {
      guess.claim.priority = 'awaited'
      const ended = guess.answer.catch(() => undefined)
      const isSilent = (await unlessLate(ended, OVERTAKE_MS)) === AWAY && !guess.claim.isAnswered
      if (isSilent && !(await isRecorded())) return
      await ended
    }
  }

  async askDates(repository: RepositoryRecord, name: string, path?: string): Promise<void> {
    if (path === undefined) return this.#dates.ofListing(repository, name)
    await this.#dates.ofFile(repository, path)
    await this.#sections.noteUploadDate(repository, path)
  }

  async isSilent(repository: RepositoryRecord, name: string): Promise<boolean> {
    return this.#requests.isSilent(repository, name)
  }

  /** Finds out whether the upstream can be used, with the repository's credentials. Throws if there is no answer. */
  async probe(repository: RepositoryRecord): Promise<ProbeResult> {
    const parts = { requests: this.#requests, sideDocuments: this.#sideDocuments, metadata: this.#parts.metadata }
    const result = await probeUpstream(parts, repository)
    if (result.isUsable === false) this.unusable.note(repository, result.finding)
    else if (result.isUsable) this.unusable.clear(repository)
    return result
  }

  async fetch(repository: RepositoryRecord, wanted: OriginFileRequest): Promise<Arrival | undefined> {
    // A file of an index set is recorded together with the files that it must agree with.
    const inSet = this.#indexSets.fetch(repository, wanted.path)
    this.unusable.watch(repository, inSet, (isFetched) => isFetched)
    if (await inSet) return undefined
    const { upstream = {} } = this.#requests.formatOf(repository)
    const request = repository.snapshot ? await this.#late.request(repository, upstream, wanted) : wanted
    if (!request) return undefined
    await this.#overtake(`${repository.scope} file ${wanted.path}`, async () => false)
    const drafted = wanted.held ? undefined : this.drafts.takeFile(repository, wanted.path)
    if (drafted && !drafted.draft) return undefined
    const fetching = this.#files.fetch(repository, request, drafted?.draft)
    this.unusable.watch(
      repository,
      fetching.then((arriving) => arriving?.done),
      (file) => file !== undefined,
    )
    const arrival = await fetching
    if (this.#parts.isJudged?.(repository, wanted.package)) await arrival?.whole()
    return arrival
  }

  removeUntrustedIndexes(repository: RepositoryRecord): Promise<void> {
    return this.#indexSets.removeUntrusted(repository)
  }

  /** Reads a document about a package, or one of its files, and records nothing. undefined: the upstream has none. */
  async read(
    repository: RepositoryRecord,
    name: string,
    { path, headers, optional, isFile }: DocumentRequest & { isFile?: true },
    limit: number,
  ): Promise<Buffer | undefined> {
    const base = this.#requests.baseOf(repository)
    const url = isFile
      ? fileUrl(base, path, await documentOf(this.#parts.documents, repository, name))
      : new URL(`./${path}`, base)
    const reply = await this.#requests.get(repository, {
      subject: name,
      url,
      headers: { 'accept-encoding': 'identity', ...headers },
    })
    if (GONE.has(reply.status) || (optional && reply.status >= 400)) return void reply.cancel()
    requireFound(reply)
    return readDocument(reply, limit)
  }

  /** `claim`: that of a guess. `drafting`: the parts with which it makes a draft. */
  async #checkPackage(
    repository: RepositoryRecord,
    name: string,
    claim?: TurnClaim,
    drafting?: PackageListingParts,
  ): Promise<OriginCheck> {
    const parts = drafting ?? this.#parts
    const { listing } = this.#requests.formatOf(repository).upstream ?? {}
    if (!listing) return { known: false, stale: false }
    if (listing.sections) return this.#sections.check(repository, listing.sections, name)
    const base = this.#requests.baseOf(repository)
    const needsEntry = neededEntries(this.#parts, repository, name, this.#requests.formatOf(repository).grammar)
    const source = this.#sideDocuments.sourceOf(repository, name)
    const check: ListingCheck = {
      repository,
      listing: drafting ? withoutLargeDocuments(listing) : listing,
      name,
      isGuess: claim !== undefined && !drafting,
      base,
      before: () => documentOf(parts.documents, repository, name),
      get: async (path, headers) => {
        const url = new URL(path, base)
        const excerpt = listing.excerpt && (await listing.excerpt(name, url, source, repository.metadataTtlSeconds))
        if (excerpt) return this.#sideDocuments.replyWithExcerpt(repository, url, excerpt)
        return this.#requests.get(repository, { subject: name, url, headers, claim })
      },
      source,
      contextOf: (reply, headers) => ({
        ...this.#sideDocuments.contextOf(repository, name, reply, headers),
        needsEntry,
      }),
      elsewhere: (urls) => urlsElsewhere(urls, base),
    }
    const checkOwn = listing.askMore ? checkSplitListing : checkListing
    const checking = listing.parts ? this.#wholeDocuments.check(check) : checkOwn(check, parts)
    return checking.catch((error: unknown) => {
      if (!claim && error instanceof RegistryError && error.kind === 'upstream') this.#sideDocuments.forget(repository)
      throw error
    })
  }

  async #lookUp(repository: RepositoryRecord, name: string, reference: string): Promise<OriginCheck> {
    const { lookup } = this.#requests.formatOf(repository).upstream ?? {}
    const isOffered = !repository.snapshot || (await this.#late.offered.isMentioned(repository, name, reference))
    if (!lookup || !isOffered) return { known: false, stale: false }
    const base = this.#requests.baseOf(repository)
    return lookUp(
      {
        repository,
        lookup,
        name,
        reference,
        get: (path, headers, method) =>
          this.#requests.get(repository, { subject: name, url: new URL(path, base), headers, method }),
        contextOf: (reply, headers) => this.#sideDocuments.contextOf(repository, name, reply, headers),
      },
      this.#parts,
    )
  }
}
