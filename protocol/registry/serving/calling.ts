/** The tools of a format's route handler while it answers a request. Everything is computed only when it is needed. */

import type { Digest, RecordedFile, ScopedPath } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Accounts } from '../../format/accounts.js'
import { ageHeaders } from '../../format/age-headers.js'
import type { RepositoryAudit } from '../../format/audit.js'
import type { ClientMatches, ClientSearch } from '../../format/client-search.js'
import type { Consult } from '../../format/consult.js'
import type { Format } from '../../format/format.js'
import { isSingle, type Repository } from '../../format/repository.js'
import type { ReadableRepository, RenderedIndex, RouteCall } from '../../format/route.js'
import type { IndexCache } from '../../http/index-cache.js'
import { encodePath } from '../../http/path.js'
import { type PreparedReply, preparedOf } from '../../http/prepared.js'
import { empty, type Reply } from '../../http/reply.js'
import { type HttpRequest, siteUrl } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Arrival } from '../../stores/arrival.js'
import { PENDING } from '../../stores/metadata/lease.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { PublishTarget } from '../../stores/publish-target.js'
import { deniedCopyOf, mayBeDeniedCopy, mayHaveCopies, pathOfCopies, withholdsBytes } from '../access/denied-copies.js'
import { folderOfPackage, type GuardParts, guardedTarget, touches } from '../access/denied-files.js'
import type { Gate } from '../access/gate.js'
import { looseIn, mayBeLoose, maySeeLoose } from '../access/loose-parts.js'
import { requireAccess } from '../access/refusal.js'
import type { SignedUrls } from '../access/signed-urls.js'
import { isOutage } from '../kinds/checks.js'
import { lastingStamp } from '../kinds/screened/allowed-files.js'
import { hasReviews } from '../rules/review.js'
import { arrivingReply, type CountDownload, type FileReplyContext, fileReply } from './file-reply.js'
import { IndexLookup } from './index-reply.js'
import { countedReply, honourCacheControl, type Repeatable, RepeatableFile, RepeatableIndex } from './repeatable.js'
import type { RepositoryAddress } from './url-forms.js'

/** Everything that a call needs in addition to its request. */
interface CallParts {
  access: Gate
  /** Accounts for a client at this request's address. */
  accounts: () => Accounts
  signedUrls: SignedUrls | undefined
  indexes: IndexCache
  /** From `IndexCache.era`, as it was before the handler read anything. */
  era: string
  /** Whether shared caches may keep the reply. */
  isPublic: boolean
  /** Whether the caller wants `made`. */
  isToBeRepeated: boolean
  count: CountDownload | undefined
  /** The request is a guess (ahead/look-ahead.ts), so no index is rendered for it. */
  isGuess: boolean
  /** Opens a repository as the principal sees it. */
  repository: (record: RepositoryRecord) => Repository
  metadata: Pick<Metadata, 'repository' | 'repositories' | 'scope' | 'head' | 'accessAll' | 'versions'> &
    GuardParts['metadata']
  /** The right that the route needs. */
  action: Action
  address: RepositoryAddress
  /** The same as in `RequestTarget`. */
  through: RepositoryRecord | undefined
  holders: ((digest: Digest, scope?: string) => Promise<ScopedPath[]>) | undefined
  consult: RouteCall['consult']
  canConsult: boolean
  audit: RouteCall['audit']
  search: FindForClient | undefined
  /** Only the primary builds indexes. */
  indexed: ((scope: string) => Promise<void>) | undefined
}

/** Searches the catalogue, as in `catalogue/client-search.ts`. */
export type FindForClient = (
  repository: Repository,
  search: ClientSearch,
  client: { mayRead: (name: string) => boolean; signal: AbortSignal },
) => Promise<ClientMatches>

export class RepositoryCall implements RouteCall {
  readonly params: Record<string, string>
  readonly request: HttpRequest
  readonly repository: Repository
  readonly principal: Principal
  readonly #format: Format
  readonly #parts: CallParts
  /** The repository without the client's demand for revalidation. */
  readonly #plain: Repository
  /** The last reply, if the same reply can be sent again. `drawnFrom`: the file, or the folder of the package, that it was made from. */
  made: { reply: Reply; repeatable: Repeatable; drawnFrom: string } | undefined
  /** Why the version that this call has published is quarantined. */
  quarantineNotice: string | undefined
  /** Sees the steps of each commit that the handler attempts. */
  onCommit: Parameters<PublishTarget['checking']>[0] | undefined
  /** Whether an upstream could not be asked a question of this call. The handler may have answered without it. */
  lacksUpstream = false
  /** Whether the handler has read advisories, which change without a new stamp. */
  #hasAudited = false
  /** The log number of the newest change when the call began. */
  readonly #firstNumber: number

  constructor(
    call: Pick<RouteCall, 'params' | 'request' | 'repository' | 'principal'> & { format: Format },
    parts: CallParts,
  ) {
    this.params = call.params
    this.request = call.request
    this.repository = honourCacheControl(call.request, call.repository)
    this.#plain = call.repository
    this.principal = call.principal
    this.#format = call.format
    this.#parts = parts
    this.#firstNumber = parts.metadata.head.number
  }

  /** Whether the handler has read something that the stamp in `made` does not cover. */
  get isBeyondStamps(): boolean {
    return this.#hasAudited || this.repository.virtual?.isBeyondStamps === true
  }

  get accounts(): Accounts {
    return this.#parts.accounts()
  }

  get base(): string {
    return siteUrl(this.request) + this.#parts.address.root
  }

  get nameAtRoot(): string | undefined {
    const { isAtRoot, name } = this.#parts.address
    return isAtRoot && name
  }

  signedUrl(path: string, method: 'GET' | 'PUT' = 'GET'): string {
    const { signedUrls, through: repository = this.repository.record } = this.#parts
    return `${this.base}/${encodePath(path)}${signedUrls?.queryFor(this.principal, { method, repository, path }) ?? ''}`
  }

  target(): PublishTarget {
    const { record } = this.repository
    const { stored, imported, receipt } = this.request
    const { target } = imported ?? this.repository
    if (!target) {
      const other =
        record.type === 'virtual' ? ', or have an administrator name the member that takes publishes (publish_to)' : ''
      throw new RegistryError(
        'unsupported',
        `${record.key} is a ${record.type} repository: publish to a local one${other}`,
      )
    }
    const noting = receipt ? target.noting(receipt) : target
    const watched = this.onCommit ? noting.checking(this.onCommit) : noting
    const knowing = stored ? watched.knowing(stored) : watched
    const { access: gate, metadata, action, through } = this.#parts
    const own = guardedTarget({ gate, metadata }, this.principal, knowing, action)
    const checking = through ? guardedTarget({ gate, metadata }, this.principal, own, action, through) : own
    if (!hasReviews(record)) return checking
    return checking.telling((sentence) => {
      this.quarantineNotice = sentence
    })
  }

  /** The route's subject has been allowed, so only a deny can still refuse one of its files. */
  #refuseDenied(path: string): void {
    const denied = this.#parts.access.deniedPaths(this.principal, 'read', this.repository.record)
    if (touches(denied, path)) this.requireAccess('read', path)
  }

  /** Throws if the deny is one of this repository. A file that is denied in a member is only missing. */
  async #hasDeniedCopy(file: FileRecord): Promise<boolean> {
    const { access: gate, metadata } = this.#parts
    const copy = await deniedCopyOf({ gate, metadata }, this.#format, this.principal, this.repository, file)
    if (copy !== undefined) this.#refuseDenied(copy)
    return copy !== undefined
  }

  noteUse(path: string): void {
    this.#parts.count?.(this.repository.record, path, 0)
  }

  async indexed(): Promise<void> {
    // An import waits once, at its end.
    if (this.request.imported) return
    const { indexed, through } = this.#parts
    await indexed?.(this.repository.record.scope)
    // An index that includes those of upstreams can take minutes.
    if (through && !this.#parts.repository(through).virtual?.hasRemoteMember) await indexed?.(through.scope)
  }

  may(action: Action, path?: string): boolean {
    return this.#parts.access.decide(this.principal, action, this.repository.record, path).allowed
  }

  get isOpen(): boolean {
    const { access } = this.#parts
    return access.decide(access.anonymous, 'read', this.repository.record).allowed
  }

  allowedPrefixes(action: Action = 'read'): readonly string[] {
    return this.#parts.access.allowedPrefixes(this.principal, this.repository.record, [action])
  }

  requireAccess(action: Action, path: string): void {
    requireAccess(this.#parts.access, this.principal, action, this.repository.record, path)
  }

  elsewhere(key: string, path: string): Repository | undefined {
    const record = this.#parts.metadata.repository(key)
    return this.#reads(record, path) ? this.#parts.repository(record) : undefined
  }

  addressed(path: string): Repository | undefined {
    const { through } = this.#parts
    return through && this.elsewhere(through.key, path)
  }

  readable(format: string): ReadableRepository[] {
    const { metadata, access } = this.#parts
    return metadata
      .repositories()
      .filter((record) => record.format === format && access.sees(this.principal, record))
      .map((record) => ({ record, mayRead: (path) => access.decide(this.principal, 'read', record, path).allowed }))
  }

  async copyOf(digest: Digest): Promise<RecordedFile | undefined> {
    const { metadata, holders } = this.#parts
    for (const { scope, path } of (await holders?.(digest)) ?? []) {
      const record = metadata.scope(scope)
      // Looks the file up as a listing would: blocked files are not copied, and no origin is asked.
      const page = { prefix: path, limit: 1 }
      const [file] = this.#reads(record, path) ? await this.#parts.repository(record).files(page) : []
      if (!record || file?.path !== path || file.digest !== digest) continue
      if (!(await this.hidesPart(this.#parts.repository(record), file))) return file
    }
    return undefined
  }

  hidesPart(repository: Repository, file: FileRecord): Promise<boolean> {
    const { access: gate, metadata, through } = this.#parts
    return withholdsBytes({ gate, metadata, formats: [this.#format] }, this.principal, repository, file, through)
  }

  /** The paths at which this repository records the digest. Access is not checked. */
  async pathsWith(digest: Digest): Promise<string[]> {
    const { scope } = this.repository.record
    const holders = (await this.#parts.holders?.(digest, scope)) ?? []
    return holders.filter((holder) => holder.scope === scope).map(({ path }) => path)
  }

  async search(search: ClientSearch): Promise<ClientMatches> {
    if (!this.#parts.search) throw new RegistryError('unavailable', 'Searches are not possible yet')
    const isAllowed = this.may('read')
    const mayRead = (name: string) => isAllowed || this.may('read', name)
    return this.#parts.search(this.#plain, search, { mayRead, signal: this.request.signal })
  }

  audit({ isRequested = false, allowsGap = false } = {}): RepositoryAudit | undefined {
    const audit = this.#parts.audit()
    this.#hasAudited ||= audit !== undefined
    if (!audit?.gap || allowsGap) return audit
    if (!isRequested || !audit.isImpaired) return undefined
    throw new RegistryError('unavailable', `${audit.gap.reason}: nothing was audited`, { code: 'audit_unavailable' })
  }

  get canConsult(): boolean {
    return this.#parts.canConsult
  }

  consult<T>(names: readonly string[], consult: Consult<T>): Promise<T[]> {
    return this.#parts.consult(names, consult).catch((error: unknown) => {
      this.lacksUpstream ||= isOutage(error)
      throw error
    })
  }

  /** Whether the repository has this format and the principal may read the path there. */
  #reads(record: RepositoryRecord | undefined, path: string): record is RepositoryRecord {
    return (
      record?.format === this.#format.name && this.#parts.access.decide(this.principal, 'read', record, path).allowed
    )
  }

  get #sending(): FileReplyContext {
    const { request, repository } = this
    const { isPublic, count } = this.#parts
    // A new record can be read a moment before the head has reached it, so the head is no upper bound.
    const hasJustArrived = ({ number = 0 }: FileRecord) =>
      repository.record.type !== 'local' && number > this.#firstNumber && number < PENDING
    return { format: this.#format, repository, request, isPublic, count, hasJustArrived }
  }

  async index(
    name: string,
    variant: string,
    render: () => Promise<RenderedIndex | undefined>,
    reference?: string,
  ): Promise<Reply> {
    const { repository, request, base } = this
    const { indexes, era, isPublic } = this.#parts
    const stamped = repository.stamp(name, reference)
    const stamp = typeof stamped === 'string' ? stamped : await stamped
    if (this.#parts.isGuess) return empty()
    const question = { indexes, era, repository, request, isPublic, base, name, variant, reference, stamp }
    const lookup = new IndexLookup(question)
    const kept = lookup.shared()
    const found = kept ?? (await lookup.find(render))
    const reply = 'reply' in found ? this.#prepared(found) : found
    // A reply whose stamp takes a wait could never be repeated.
    if (kept && stamped === stamp && this.#parts.isToBeRepeated) {
      const single = repository.record.type === 'virtual' ? undefined : this.#plain
      const { sharedKey: key, isGzipWanted } = lookup
      this.made = {
        reply,
        repeatable: new RepeatableIndex({ repository: single, name, reference, stamp, indexes, key, isGzipWanted }),
        drawnFrom: folderOfPackage(this.#format.grammar, name),
      }
    }
    return this.#aged(reply, name, reference)
  }

  async piece(key: string, render: () => Promise<Uint8Array>, options?: { isBulk: boolean }): Promise<Uint8Array> {
    // The copy keeps no larger buffer alive.
    const prepare = async () => preparedOf({}, new Uint8Array(await render()), undefined)
    const { indexes, era } = this.#parts
    const kept = await indexes.once(`${era}\0\0${this.#format.name}\0${key}`, prepare, options?.isBulk)
    return kept?.reply.body ?? render()
  }

  #prepared(prepared: PreparedReply): Reply {
    if (prepared.file !== undefined) this.#refuseDenied(prepared.file)
    return countedReply(this.request, prepared, this.repository, this.#parts.count)
  }

  async send(path: string, headers?: (file: FileRecord) => Record<string, string>): Promise<Reply | undefined> {
    const { repository } = this
    this.#refuseDenied(path)
    const { number } = this.#parts.metadata.head
    const found = await repository.fileOrArrival(path)
    if (found === undefined) return undefined
    const file = 'digest' in found ? found : await (this.#mustWaitFor(found) ? found.whole() : found.begun())
    if (file) {
      if (mayHaveCopies(this.#format) && (await this.#hasDeniedCopy(file))) return undefined
      const loose = mayBeLoose(this.#format, file) ? await looseIn(this.#format, repository, file) : undefined
      if (loose?.length) {
        // Neither a proxy nor this machine may repeat the reply for somebody else.
        const isSeen = maySeeLoose(this.#parts.access, this.principal, loose, file.path)
        return isSeen ? fileReply({ ...this.#sending, isPublic: false }, file, headers?.(file)) : undefined
      }
      const reply = await this.file(file, headers?.(file))
      if (this.#parts.isToBeRepeated) this.#remember(reply, file, number)
      return this.#aged(reply, path)
    }
    if ('digest' in found) return undefined
    return arrivingReply(this.#sending, path, found)
  }

  #mustWaitFor(arrival: Arrival): boolean {
    return (
      needsEnd(arrival, this.request) ||
      mayBeDeniedCopy(this.#parts.access, this.#format, this.principal, this.repository)
    )
  }

  #aged(reply: Reply, name: string, reference?: string): Reply {
    const freshness = this.repository.upstream?.freshness(name, reference)
    if (!freshness?.stale) return reply
    return { ...reply, headers: { ...reply.headers, ...ageHeaders(freshness, this.#format.warnCode) } }
  }

  async file(file: FileRecord, headers: Record<string, string> = {}): Promise<Reply> {
    this.#refuseDenied(file.path)
    return fileReply(this.#sending, file, headers)
  }

  /**
   * `number`: log number of the newest change when the record was read. If it has changed since, a stamp taken now may not belong to the
   * record.
   */
  #remember(reply: Reply, file: FileRecord, number: number): void {
    const { record } = this.#plain
    const provider = this.#plain.virtual?.providerOf(file)
    const holder = isSingle(this.#plain) ? this.#plain : provider?.member
    const stamp = holder && lastingStamp(holder, file)
    if (!holder || stamp === undefined || this.#parts.metadata.head.number !== number) return
    // If the bytes came from a peer, the headers name it, which would be wrong in the next reply: that one is served from this node.
    if (holder.ready(file)?.source !== reply.headers['x-cairn-source']) return
    const headers = Object.freeze(Object.assign({ 'accept-ranges': 'bytes' }, reply.headers))
    const repeatable = new RepeatableFile({ record, holder, provider, file, stamp, headers })
    this.made = {
      reply,
      repeatable,
      drawnFrom: pathOfCopies(this.#format, holder.record, file),
    }
  }
}

/** The length, which a HEAD or range request needs, and the ETag, which If-Match compares, are known only at the end of the file. */
function needsEnd({ size }: Arrival, { method, headers }: HttpRequest): boolean {
  return headers.has('if-match') || (size === undefined && (method === 'HEAD' || headers.has('range')))
}
