/**
 * Finds a remote repository's files, and fetches from the origin those that are not held or may have changed there. Requests for one path
 * share one fetch. A held file that the origin's index contradicts is fetched again, or refused (replaced.ts).
 */

import type { LRUCache } from 'lru-cache'
import type { PromisedHashes } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { isOfTrial } from '../../../format/absent-name.js'
import { isIndexKind, siteOf } from '../../../format/download-site.js'
import { AWAY, type UpstreamFreshness } from '../../../format/freshness.js'
import { isMutable } from '../../../format/moving-paths.js'
import type { FileOwner } from '../../../format/repository.js'
import type { OwningVersion } from '../../../format/upstream.js'
import { lru } from '../../../runtime/lru.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { ignoreOutage, type OriginInquiry, RETRY_MS } from '../checks.js'
import { indexDateOf } from '../dates.js'
import type { OriginFileRequest } from '../origin.js'
import { DRAFT_MS } from './drafts.js'
import { LOOK_AGAIN_MS, type RemoteIndex } from './remote-index.js'
import { ABSENT_MS, REMEMBERED, type RemoteParts } from './remote-parts.js'
import { ReplacedNotes, replacedError } from './replaced.js'

export class RemoteFiles {
  readonly #record: RepositoryRecord
  readonly #metadata: Metadata
  readonly #parts: RemoteParts
  readonly #index: RemoteIndex
  /** The time until which a path counts as absent. */
  readonly #absent: LRUCache<string, number>
  readonly #arriving: Map<string, Promise<Arrival | undefined>>
  /** A snapshot has none, since it keeps its bytes. */
  readonly #replaced: ReplacedNotes | undefined

  /** `plain`: the normal view of these files, if this is the one that revalidates. */
  constructor(
    record: RepositoryRecord,
    metadata: Metadata,
    parts: RemoteParts,
    index: RemoteIndex,
    plain?: RemoteFiles,
  ) {
    this.#record = record
    this.#metadata = metadata
    this.#parts = parts
    this.#index = index
    this.#absent = plain ? plain.#absent : lru(parts.remembered ?? REMEMBERED)
    this.#arriving = plain ? plain.#arriving : new Map()
    if (plain) this.#replaced = plain.#replaced
    else if (index.lists && !record.snapshot) this.#replaced = new ReplacedNotes(metadata, record.scope)
  }

  async fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    const held = await this.#recorded(path)
    if (held) {
      await this.#index.refuseWithdrawn(held.package)
      const promised = await this.#replaced?.promisedFor(held)
      if (promised) return this.#fetchReplaced(held, promised)
      return this.#mutable(path) && !this.#index.looksUp ? this.#newest(path, held) : held
    }
    const document = this.#parts.upstream.lookup?.referenceOf(path)
    if (document) {
      await this.#index.refreshIfOld(document.name, document.reference)
      return this.#recorded(path)
    }
    const leftMs = (this.#absent.get(path) ?? 0) - this.#parts.nowMs()
    // More is left only if the clock was set back.
    if (leftMs > 0 && leftMs <= (this.#parts.absentMs ?? ABSENT_MS)) return undefined
    const arriving = this.#begin(path, () => this.#fetch(path))
    const coming = this.#parts.drafts?.files.unlessDrafted(this.#record, path, arriving, DRAFT_MS) ?? arriving
    // The wait below must not leave a failure unobserved.
    coming.catch(noMatter)
    const arrival = await ((await this.#wasFileAbsent(path)) ? this.#index.checks.unlessAway(coming) : coming)
    if (arrival === AWAY)
      this.#absent.set(path, this.#parts.nowMs() + Math.min(RETRY_MS, this.#parts.absentMs ?? ABSENT_MS))
    // The file may have arrived completely, and its record been committed, during the wait.
    return arrival === AWAY || !arrival ? this.#recordedOrDrafted(path) : arrival
  }

  /** Resolves when the file that is being fetched is recorded, or has turned out to be absent. undefined: it is not being fetched. */
  fetching(path: string): Promise<unknown> | undefined {
    return this.#arriving.get(path)?.then((arrival) => arrival?.done)
  }

  /** `own`: the stamp of the file's record. A file that can change at its origin has no stamp, since it is checked on every request. */
  stamp(file: FileRecord, own: string | undefined): string | undefined {
    if (this.#mutable(file.path)) return undefined
    const notes = this.#replaced ? this.#replaced.stampFor(file) : 0
    if (own === undefined || notes === undefined) return undefined
    return notes === 0 ? own : `${own}+${notes}`
  }

  async owner(path: string): Promise<FileOwner | undefined> {
    const held = await this.#recorded(path)
    if (held) return held
    const document = this.#parts.upstream.lookup?.referenceOf(path)
    if (document) return { package: document.name, version: document.reference }
    const askable = this.#askable(path)
    const found = await askable?.owner()
    const promised = this.#index.looksUp && { promised: found?.promised }
    return askable && found && { package: askable.package, version: found.version, ...promised }
  }

  #mutable(path: string): boolean {
    return isMutable(this.#record, this.#parts, path)
  }

  /** Whether the origin last said that it lacks the file, or the package whose listing would have to name it. */
  async #wasFileAbsent(path: string): Promise<boolean> {
    const { absences } = this.#parts
    if (!absences) return false
    const name = this.#listedIn(path)
    const wasAbsent = await absences.has(this.#index.question('file', path))
    if (name === undefined) return wasAbsent
    if (!wasAbsent && !(await absences.has(this.#index.question('package', name)))) return false
    // A listing that has come since may name the file.
    return this.#index.held(name).then(
      (held) => !held?.listing.owner(path),
      () => false,
    )
  }

  /** The package whose listing has to name the file; undefined: the file needs no listing. */
  #listedIn(path: string): string | undefined {
    const { listing } = this.#parts.upstream
    const needsListing =
      this.#index.lists && listing?.unlisted?.(path) === undefined && !listing?.withoutListing?.(path)
    return needsListing ? this.#index.packageOf(path) : undefined
  }

  /** A file that the listing of its package lacks may be in the next listing, so it is absent only until that may be fetched. */
  async #absentMs(path: string): Promise<number> {
    const { absentMs = ABSENT_MS } = this.#parts
    const name = this.#listedIn(path)
    const held = name === undefined ? undefined : await this.#index.held(name).catch(ignoreOutage)
    return held && !held.listing.owner(path) ? Math.min(absentMs, LOOK_AGAIN_MS) : absentMs
  }

  /** The current version of a file that may change at the origin: the held file, or the one that replaces it. */
  async #newest(path: string, held: FileRecord): Promise<FileRecord | Arrival> {
    await this.#index.checks.known(path, () => this.#inquiryAt(path, held), this.#index.mustRevalidate)
    return (await this.#arriving.get(path)) ?? (await this.#recorded(path)) ?? held
  }

  #inquiryAt(path: string, held: FileRecord): OriginInquiry {
    const { origin } = this.#parts
    const owner = async () => ({ version: held.version, promised: undefined })
    const wanted: OriginFileRequest = {
      path,
      package: held.package,
      owner,
      held,
      mustRevalidate: this.#index.mustRevalidate,
    }
    const ask = async () => {
      const found = await origin.fetch(this.#record, wanted)
      const isChanged = found !== undefined && 'done' in found
      if (isChanged) await this.#replace(path, found)
      return { known: true, stale: false, ageSeconds: 0, ...(isChanged ? {} : found) }
    }
    return { kept: async () => 'all', ask, confirmedMs: Date.parse(held.publishedAt) }
  }

  /**
   * Clients get a large replacement while it arrives. Until its first bytes are available, they get the held file. The index of a download
   * site must have been verified first, since a wrong one would fail every client.
   */
  async #replace(path: string, arrival: Arrival): Promise<void> {
    const isIndex = isIndexKind(siteOf(this.#record, this.#parts.upstream)?.kindOf(path))
    if (await (isIndex ? arrival.whole() : arrival.begun())) return
    const arriving = Promise.resolve(arrival)
    this.#arriving.set(path, arriving)
    const forget = () => void (this.#arriving.get(path) === arriving && this.#arriving.delete(path))
    arrival.done.then(forget, () => {
      forget()
      this.#index.checks.doubt(path)
    })
  }

  /** The file that the origin's index names instead of the held one. An origin that has lost the file leaves the held one in place. */
  async #fetchReplaced(held: FileRecord, promised: PromisedHashes): Promise<FileRecord | Arrival> {
    const { origin, upstream } = this.#parts
    const { path, package: name, version } = held
    if (!upstream.replacesFiles && !this.#mutable(path)) throw replacedError(this.#record, path)
    const owner = async () => ({ version, promised })
    const arrival = await this.#begin(path, async () => {
      const found = await origin.fetch(this.#record, { path, package: name, owner, held, isReplaced: true })
      return found && 'done' in found ? found : undefined
    })
    return arrival ?? (await this.#recorded(path)) ?? held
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
    const { origin, absences } = this.#parts
    const askable = this.#askable(path)
    const found = askable && (await origin.fetch(this.#record, { path, held: undefined, ...askable }))
    if (found && this.#mutable(path) && !this.#index.looksUp) this.#confirm(path, found)
    const isAbsent = !found && !(await this.#recordedOrDrafted(path))
    if (isAbsent) this.#absent.set(path, this.#parts.nowMs() + (await this.#absentMs(path)))
    if (askable) void absences?.note(this.#index.question('file', path), isAbsent)
    return found && 'done' in found ? found : undefined
  }

  /** A file that has just arrived is up to date. */
  #confirm(path: string, found: Arrival | UpstreamFreshness): void {
    const heard = (freshness?: UpstreamFreshness) =>
      this.#index.checks.heard(path, { known: true, stale: false, ageSeconds: 0, ...freshness })
    if ('done' in found) found.done.then(() => heard(), noMatter)
    else heard(found)
  }

  /** The request to the origin for a file; undefined: no file can have this path. */
  #askable(path: string): Pick<OriginFileRequest, 'package' | 'owner'> | undefined {
    if (isOfTrial(path)) return undefined
    const { lookup } = this.#parts.upstream
    const of = lookup?.fileOf(path)
    if (lookup) return of && { package: of.package, owner: async () => of }
    const name = this.#index.packageOf(path)
    return name === undefined ? undefined : { package: name, owner: () => this.#owner(name, path) }
  }

  async #owner(name: string, path: string): Promise<OwningVersion | undefined> {
    if (!this.#index.lists) return { version: '', promised: undefined }
    if (this.#index.sections) return this.#ownerInSection(name, path)
    const unlisted = this.#parts.upstream.listing?.unlisted?.(path)
    // An upstream that lists all its packages in one document has no files of other packages.
    const isPossible =
      unlisted !== undefined && (!this.#parts.upstream.listing?.parts || (await this.#index.listing(name)))
    if (isPossible) return { version: unlisted, promised: undefined }
    const listing = await this.#index.listing(name)
    const named = listing ? undefined : this.#parts.upstream.listing?.withoutListing?.(path)
    if (named) return { version: named.version, promised: undefined }
    const found = listing?.owner(path) ?? (await this.#index.lookAgain(name, path))
    if (!found) {
      const version = listing && this.#parts.upstream.listing?.superseded?.(path)
      return version === undefined ? undefined : { version, promised: undefined }
    }
    const listed = await (await this.#index.held(name))?.listing.version(found.version)
    const publishedAt = indexDateOf(this.#parts.upstream, listed, path)
    return { version: found.version, promised: found.file.promised, publishedAt }
  }

  /** Upstreams go on serving files that they have taken out of their index, and lock files still name them. */
  async #ownerInSection(name: string, path: string): Promise<OwningVersion | undefined> {
    await this.#index.refreshIfOld(path)
    const listed = (await this.#index.held(name))?.listing.owner(path)
    if (listed) return { version: listed.version, promised: listed.file.promised, notBefore: listed.file.publishedAt }
    const named = this.#record.snapshot ? undefined : this.#parts.upstream.listing?.withoutListing?.(path)
    return named && { version: named.version, promised: undefined }
  }

  #recorded(path: string): Promise<FileRecord | undefined> {
    return this.#metadata.file(this.#record.scope, path)
  }

  async #recordedOrDrafted(path: string): Promise<FileRecord | undefined> {
    return (await this.#recorded(path)) ?? this.#parts.drafts?.files.get(this.#record, path)?.file
  }
}

/** Readers of the file get the error. */
function noMatter(): void {}
