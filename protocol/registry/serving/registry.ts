/**
 * Answers requests for repositories, in the same way at the primary and at a node. All requests go through the same steps: the address is
 * resolved to a repository and a route (addresses.ts, resolver.ts), the caller is identified (callers.ts), the gate decides, and the
 * route answers here or the primary does (forwarding.ts). A virtual repository hands changes to one of its members (publish-member.ts).
 * A node whose records may be outdated first decides whether it may use them (outdated.ts).
 */

import type { Digest, ScopedPath } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { Accounts } from '../../format/accounts.js'
import type { RepositoryAudit } from '../../format/audit.js'
import { type Format, formatMissingError } from '../../format/format.js'
import type { Repository, RepositoryMember, SingleRepository } from '../../format/repository.js'
import { IndexCache } from '../../http/index-cache.js'
import type { IndexFile } from '../../http/index-file.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import { type CacheShares, cacheShares } from '../../runtime/cache-memory.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { refuseSnapshot } from '../../stores/snapshots/snapshot.js'
import { touches } from '../access/denied-files.js'
import type { Gate } from '../access/gate.js'
import { isUpstreamIndex } from '../access/index-paths.js'
import {
  hiddenRepositoryError,
  refuseCrossSite,
  refuseStale,
  requireAccess,
  requireHandOver,
  requireIndexAccess,
} from '../access/refusal.js'
import { hasUrlSignature, SignedUrls, type UrlSigningKeys } from '../access/signed-urls.js'
import { AdvisoryAudit } from '../advisories/audit.js'
import type { LookAhead } from '../ahead/look-ahead.js'
import { notGuessed } from '../kinds/not-guessed.js'
import { compositeParts } from '../kinds/screened/screen.js'
import type { RefusalTally } from '../rules/refusal-tally.js'
import { isReviewRefusal } from '../rules/review.js'
import { Addresses } from './addresses.js'
import { routedByBody } from './body-route.js'
import { Callers, inBuildStep } from './callers.js'
import { type FindForClient, RepositoryCall } from './calling.js'
import { type CountFor, counting } from './counting.js'
import { type CountDownload, fileReply } from './file-reply.js'
import { Forwarding, type PrimaryForwarder } from './forwarding.js'
import { HotReplies } from './hot.js'
import { asOutdated, type IndexProgress, refuseUnbuilt } from './index-progress.js'
import type { OutdatedRecords, RequestOutline } from './outdated.js'
import { PublishMembers } from './publish-member.js'
import {
  asksAsSigner,
  asksForOwnPart,
  asksForSharedPart,
  forPublishers,
  withQuarantineNotice,
} from './quarantine-notice.js'
import { type RefusalOptions, refusalOf, refuseMethod, withExplanation } from './refusals.js'
import { reservedNameIn } from './reserved-request.js'
import { type RequestTarget, Resolver, subjectOf } from './resolver.js'
import { RootRoutes } from './root-routes.js'
import { SharedCaches } from './shared-caches.js'
import { asIncomplete, consultUpstreams, type UpstreamGateway } from './upstream-questions.js'
import type { RepositoryAddress } from './url-forms.js'
import type { ViewOptions } from './views.js'
import { RepositoryViews } from './views.js'
import type { WriteDialect } from './write-dialect.js'

export interface RegistryOptions extends RefusalOptions, Pick<ViewOptions, 'reasons' | 'advisories'> {
  metadata: Metadata
  access: Gate
  /** Accounts as seen from a client's address. */
  accounts: (remote: string) => Accounts
  /** Default: URLs are not signed. */
  urlKeys?: UrlSigningKeys
  formats: readonly Format[]
  /** Images under these hosts are this registry's own, also when a runtime asks for them at another address. */
  publicUrls?: readonly string[]
  /** The repository of a record that is not virtual. */
  open: (record: RepositoryRecord) => SingleRepository
  /** At a node: does it hold the repository. Default: it holds all. */
  holds?: (record: RepositoryRecord) => boolean
  /** At a node: where requests that change something go. */
  primary?: PrimaryForwarder
  /** At a node: decides about requests while its records may lack a restriction. */
  outdated?: OutdatedRecords
  count?: CountDownload
  /** Counts what guards refuse. */
  refusals?: RefusalTally
  /** Where a digest is recorded, visible files only. Needed where formats write. */
  holders?: (digest: Digest, scope?: string) => Promise<ScopedPath[]>
  /** At the primary: asks upstreams what only they can answer. */
  gateway?: UpstreamGateway
  /** At the primary: resolves when no index over a whole repository is being built. */
  indexed?: (scope: string) => Promise<void>
  /** Lets the readers of index sets wait for recent changes. Default: they do not wait. */
  indexProgress?: IndexProgress
  /** Builds an index set of a virtual repository over upstreams, as in `MergedSetsParts`. */
  buildIndexes?: (record: RepositoryRecord, set: string) => Promise<boolean>
  /** Default: those of the default setting. */
  memory?: Pick<CacheShares, 'indexes' | 'replies'>
  /** The cache of listings, whose unused memory goes to rendered indexes. */
  listings?: { readonly unusedBytes: number }
  /** Default: rendered indexes are kept in memory only. */
  indexFile?: IndexFile | undefined
  /** The clock by which the ages of versions are measured. Default: the machine's. */
  nowMs?: () => number
  /** Learns of the requests that are answered here. Default: nothing is guessed. */
  ahead?: Pick<LookAhead, 'watch' | 'isWatching' | 'repeated'> | undefined
  /** Default: writes at the addresses of other registries are left to the format. */
  dialect?: WriteDialect
  /** This registry answers guesses, and no clients. */
  answersGuesses?: true
}

const REST = '/api/v1/'

export class Registry {
  readonly #options: RegistryOptions
  readonly #addresses: Addresses
  readonly #resolver: Resolver
  readonly #callers: Callers
  readonly #signedUrls: SignedUrls | undefined
  readonly #views: RepositoryViews
  readonly #forwarding: Forwarding
  readonly #publishMembers: PublishMembers
  readonly #roots: RootRoutes
  readonly #indexes: IndexCache
  readonly #hot: HotReplies
  readonly #sharedCaches: SharedCaches
  readonly #countFor: CountFor
  /** Set when the catalogue is open, which needs this registry. */
  search: FindForClient | undefined

  constructor(options: RegistryOptions) {
    const { access, formats, metadata, primary, memory = cacheShares() } = options
    this.#options = options
    this.#resolver = new Resolver(metadata, formats)
    const membersOf = (record: RepositoryRecord) => this.members(record).map((member) => member.record)
    this.#signedUrls = options.urlKeys && new SignedUrls(options.urlKeys, metadata, membersOf)
    this.#callers = new Callers(access, formats, () => primary?.reachable === true, this.#signedUrls)
    this.#views = new RepositoryViews({
      ...options,
      lacksFormat: ({ format }) => this.#resolver.format(format) === undefined,
      grammar: ({ format }) => this.#resolver.format(format)?.grammar,
      parts: (record) => compositeParts(record, this.#resolver.format(record.format)),
      hasIndexSets: ({ format }) => this.#resolver.format(format)?.indexSets !== undefined,
      mergedIndexes: ({ format }) => {
        const { indexSets } = this.#resolver.format(format)?.upstream ?? {}
        return indexSets?.merging && indexSets
      },
      listed: async (record, path) => {
        const progress = this.#progressFor(this.#resolver.format(record.format), path)
        return !progress?.isBehind(record) || progress.listed(record)
      },
      nowMs: options.nowMs ?? Date.now,
    })
    this.#forwarding = new Forwarding(primary, access, (record) => this.#views.hasUpstream(record))
    const forward = primary && ((request: HttpRequest) => primary.forward(request))
    this.#roots = new RootRoutes({ ...options, callers: this.#callers, views: this.#views, forward })
    this.#publishMembers = new PublishMembers(access, metadata)
    this.#sharedCaches = new SharedCaches(access, metadata)
    this.#countFor = counting(metadata, options.count)
    const [views, countFor] = [this.#views, this.#countFor]
    this.#hot = new HotReplies({
      metadata,
      gate: access,
      views,
      countFor,
      ahead: options.ahead,
      maxBytes: memory.replies,
    })
    this.#indexes = new IndexCache(memory.indexes, options.indexFile, () => options.listings?.unusedBytes ?? 0)
    this.#addresses = new Addresses(metadata, formats, (request) => this.#roots.routeFor(request), options.publicUrls)
  }

  /** A reply that was given before and is still right. Much faster than `handle`, which gives the same one. `scratch`: as in `HotHandler`. */
  hot(request: HttpRequest, scratch?: Buffer): Reply | undefined {
    return this.#options.outdated?.hasGaps ? undefined : this.#hot.reply(request, scratch)
  }

  /** undefined: the path is that of no repository and of no format's own routes. */
  handle(sent: HttpRequest): Promise<Reply> | Reply | undefined {
    const hot = this.hot(sent)
    if (hot) return hot
    const request = this.#addresses.normalized(sent)
    if (request !== sent) return this.handle(request)
    const { outdated } = this.#options
    return outdated?.hasGaps ? this.#routeOutdated(request, outdated) : this.#route(request)
  }

  #route(request: HttpRequest): Promise<Reply> | Reply | undefined {
    const address = this.#addresses.of(request)
    if (address && !(address instanceof RegistryError)) return this.#answer(request, address)
    const format = this.#roots.formatAt(request.path)
    if (address) return this.#refuse(address, request, format)
    return format && this.#roots.handle(request).catch((error: unknown) => this.#refuse(error, request, format))
  }

  #routeOutdated(request: HttpRequest, outdated: OutdatedRecords): Promise<Reply> | undefined {
    const found = this.#addresses.of(request)
    const address = found instanceof RegistryError ? undefined : found
    const named = address ? this.#resolver.formatNamedBy(address) : this.#roots.formatAt(request.path)
    if (!found && !named) return undefined
    // The address is resolved again, since the records may have changed while the request waited.
    const here = async (asked: HttpRequest) => this.#route(asked) ?? nothingHere()
    const answer = async () => outdated.answer(request, this.#outline(request, address, named), here)
    return answer().catch((error: unknown) => this.#refuse(error, request, named))
  }

  /** `named`: the format that the path names. Throws `invalid` for a malformed path. */
  #outline(request: HttpRequest, address: RepositoryAddress | undefined, named: Format | undefined): RequestOutline {
    const credentials = this.#callers.credentials(request, named)
    if (!address) return { credentials, format: named?.name }
    const target = this.#resolver.resolve(request, address)
    const login = this.#roots.login(request, address, target?.format ?? named)
    if (login) return { credentials, format: login.format.name, writes: !isRead(request) }
    if (!target) return { credentials, format: named?.name, repositories: [] }
    const { record, route } = target
    const repositories = [record, ...this.members(record).map((member) => member.record)]
    return { credentials, format: record.format, repositories, writes: route?.writes === true }
  }

  /**
   * Whether the request is for a repository at the root of a host, although the console or the REST interface has such paths: some clients
   * upload to the root itself, and some protocols lie below /api/v1/. Only the routes that a format has there count.
   */
  precedes(sent: HttpRequest): boolean {
    const isUpload = sent.path === '/' && !isRead(sent)
    if (!(isUpload || sent.path.startsWith(REST)) || !this.#addresses.hasHosts) return false
    const request = this.#addresses.normalized(sent)
    const address = this.#addresses.of(request)
    if (!address || address instanceof RegistryError) return false
    const target = this.#resolver.resolve(request, address)
    if (isUpload) return target?.route?.pattern === '/'
    return (
      target !== undefined &&
      (target.route?.pattern.startsWith(REST) || this.#roots.login(request, address, target.format) !== undefined)
    )
  }

  /**
   * Answers a request that this program makes for a principal, in place of a client. Throws the refusal, which `handle` would put into the
   * form that the format's clients expect. A node does not forward it.
   */
  async handleFor(principal: Principal, request: HttpRequest, onCommit?: RepositoryCall['onCommit']): Promise<Reply> {
    const address = this.#addresses.inPath(request.path)
    const target = address && this.#resolver.resolve(request, address)
    if (!target || !this.#options.access.sees(principal, target.record))
      throw hiddenRepositoryError(this.#options.access, principal, address?.key ?? '')
    if (this.#options.answersGuesses && (target.route?.writes || target.route?.asksUpstreams)) throw notGuessed()
    const handling = this.#publishMembers.targetFor(target, request, principal)
    return this.#answerHere(request, address, handling, principal, onCommit)
  }

  /** A repository as a principal sees it; a virtual one through the members that may be read. */
  repository(record: RepositoryRecord, principal: Principal): Repository {
    return this.#views.repository(record, principal)
  }

  /** A hosted or remote repository behind its rules, which are the same for everybody. */
  screened(record: RepositoryRecord): SingleRepository {
    return this.#views.screened(record)
  }

  /** A repository as a principal sees it who changes it: with the versions that are quarantined. */
  writable(record: RepositoryRecord, principal: Principal): Repository {
    return this.#views.writable(record, principal)
  }

  /** What is recorded for a repository itself, without its rules. */
  recorded(record: RepositoryRecord): SingleRepository {
    return this.#views.recorded(record)
  }

  /** The repositories behind a record, in order, whoever asks. */
  members(record: RepositoryRecord): RepositoryMember[] {
    return [...this.#views.members(record)]
  }

  /** Whether a virtual repository shows all members' versions of a name. */
  merges(record: RepositoryRecord, name: string): boolean {
    return this.#views.merges(record, name)
  }

  /** Whether a node may get the bytes of a scope. `holds`: the repositories that it may hold. Default: those of this machine. */
  passes(scope: string, digest: Digest, holds?: (record: RepositoryRecord) => boolean): Promise<boolean> {
    return this.#views.passes(scope, digest, holds)
  }

  /** The reply for a recorded file, as the format's own route gives it. */
  file(repository: Repository, file: FileRecord, request: HttpRequest, principal: Principal): Promise<Reply> {
    const format = this.#resolver.format(repository.record.format)
    if (!format) throw formatMissingError(repository.record)
    const isPublic = this.#sharedCaches.mayKeep(repository.record)
    return fileReply({ format, repository, request, isPublic, count: this.#countFor(principal, request) }, file)
  }

  /** A caller who may not see the repository gets the same reply as if it did not exist. */
  async #answer(request: HttpRequest, address: RepositoryAddress): Promise<Reply> {
    const { access, primary } = this.#options
    const named = this.#resolver.formatNamedBy(address)
    let principal = access.anonymous
    let answered: RequestTarget | undefined
    try {
      if (!isRead(request)) refuseCrossSite(request)
      const found = this.#resolver.resolve(request, address)
      const target = found && (this.#dialectOf(request, address)?.routed(found, request, this) ?? found)
      const isLogin = () => this.#roots.login(request, address, named) !== undefined
      const signer = target?.route?.takesSignedUrl ? await this.#callers.bySignedUrl(request, target) : undefined
      const caller = signer ?? (await this.#callers.identify(request, named, isLogin))
      principal = caller ?? access.anonymous
      const seen = target && access.sees(principal, target.record) ? target : undefined
      const login = this.#roots.login(request, address, seen?.format ?? named)
      if (login && primary && !isRead(request)) return await primary.forward(request)
      if (login) return await login.handle().catch((error: unknown) => this.#refuse(error, request, login.format))
      answered = seen
      if (seen) {
        const [sent, routed] = seen.route?.writesIf ? await routedByBody(request, seen) : [request, seen]
        if (routed.route?.writes && routed.route.action !== 'read') refuseSnapshot(seen.record)
        const handling = this.#publishMembers.targetFor(routed, request, principal)
        const here = (asked: HttpRequest) => this.#answerHere(asked, address, handling, principal)
        const reply = this.#forwarding.answer(sent, handling, caller, here)
        this.#options.ahead?.watch({ request, principal, record: seen.record, path: seen.path }, reply)
        return this.#sharedCaches.corrected(seen.record, await reply)
      }
      // The primary is asked alike about what is hidden and about what never existed.
      if (this.#callers.mayPrimaryKnowMore(request, named)) return await this.#forwarding.send(request)
      const record = this.#options.metadata.repository(address.key)
      if (record && !this.#resolver.format(record.format) && access.sees(principal, record))
        throw formatMissingError(record)
      throw hiddenRepositoryError(access, principal, address.name ?? 'at this address')
    } catch (error) {
      const asked = this.#options.metadata.repository(address.key)
      if (asked) this.#options.refusals?.note(asked.scope, error)
      if (answered && isRead(request)) await this.#countIfReserved(answered, error)
      const explained = withExplanation(error, request, address.key)
      return this.#refuse(explained, request, named ?? this.#formatSeenBy(principal, address))
    }
  }

  async #countIfReserved(target: RequestTarget, error: unknown): Promise<void> {
    const { metadata, refusals } = this.#options
    if (target.record.type === 'local' || !(error instanceof RegistryError) || error.kind !== 'missing') return
    // The client's reply does not depend on the count.
    const name = await reservedNameIn(metadata, this.members(target.record), target).catch(() => undefined)
    if (name !== undefined) refusals?.count(target.record.scope, 'reserved', { package: name, version: '' })
  }

  async #answerHere(
    request: HttpRequest,
    address: RepositoryAddress,
    target: RequestTarget,
    principal: Principal,
    onCommit?: RepositoryCall['onCommit'],
  ): Promise<Reply> {
    const { record, route, path, format, through } = target
    const { access, metadata } = this.#options
    const subject = subjectOf(target)
    if (through && route?.writes) requireHandOver(access, principal, route.action, through, record)
    if (route?.lists && access.allowedPrefixes(principal, record, ['read']).length > 0) refuseStale(access, record)
    else if (route?.whole) requireIndexAccess(access, principal, route.action, record)
    else if (!route?.checksAccess) requireAccess(access, principal, route?.action ?? 'read', record, subject)
    const dialect = this.#dialectOf(request, address)
    if (target.allow && dialect) throw dialect.unsupported(request, target)
    if (target.allow) return refuseMethod(request, target.allow, format)
    // Artifactory's clients offer a checksum in place of the body first, and send the body after a 404.
    if (route?.writes && !route.takesChecksum && request.headers.get('x-checksum-deploy')?.toLowerCase() === 'true')
      throw new RegistryError('missing', 'A checksum is not enough here; send the bytes')
    const progress = route?.whole && !route.writes ? this.#progressFor(format, path.slice(1)) : undefined
    const isCurrent = !progress?.isBehind(record) || (await progress.listed(record))
    const call = this.#call(request, address, target, principal)
    call.onCommit = onCommit
    // A node gets no index that names the packages of a member which it may not hold.
    const isIndex = record.type === 'virtual' && (route?.whole || isUpstreamIndex(format, path))
    if (isIndex && !this.#views.holdsMembers(record)) return this.#forwarding.send(request)
    const { configured } = metadata
    let reply: Reply | undefined
    try {
      if (route?.writes && dialect) reply = await dialect.handle(call, route, target, address)
      else reply = await (route ? route.handle(call) : call.send(path.slice(1)))
    } catch (error) {
      if (!isCurrent) refuseUnbuilt(error, record, (this.#options.nowMs ?? Date.now)())
      const lacksCatalogue = error instanceof RegistryError && error.code === 'catalogue_incomplete'
      if (lacksCatalogue && isRead(request) && this.#options.primary?.reachable) return this.#forwarding.send(request)
      const member = await this.#publishMembers.targetAfter(error, target, request, principal)
      if (member) return this.#answerHere(request, address, member, principal)
      if (!isReviewRefusal(error)) {
        if (!route || route.writes || !asksForSharedPart(error, call, target)) throw error
        return route.handle(this.#call(request, address, target, principal, true))
      }
      const isSigner = asksAsSigner(error, call, target)
      // Nodes do not get the bytes of held versions.
      if (isSigner && this.#options.primary) return this.#forwarding.send(request)
      if (!route || !(isSigner || asksForOwnPart(error, call, target)))
        throw await forPublishers(error, call, target, metadata)
      return route.handle(this.#call(request, address, target, principal, true))
    }
    if (!reply) throw new RegistryError('missing', `There is no ${path.slice(1) || 'such path'} in ${record.key}`)
    if (call.quarantineNotice !== undefined) return withQuarantineNotice(reply, call.quarantineNotice, format)
    if (!isCurrent) return asOutdated(reply)
    if (call.lacksUpstream) return asIncomplete(reply)
    // Only replies that the handler returned unchanged. A package's lists depend on the files that are denied to the caller.
    const { made } = call
    if (reply !== made?.reply || call.isBeyondStamps || through) return reply
    // A repeated reply would lack the correction.
    if (this.#sharedCaches.corrected(record, reply) !== reply) return reply
    const denied = access.deniedPaths(principal, 'read', record)
    // With denies, the members of a virtual repository are not those that others see.
    const { repeatable, drawnFrom } = made
    if (record.type === 'virtual' ? denied.length === 0 : !touches(denied, drawnFrom))
      this.#hot.remember(request, { repeatable, drawnFrom, configured, record, format, path, subject, progress })
    return reply
  }

  #dialectOf(request: HttpRequest, address: RepositoryAddress): WriteDialect | undefined {
    const { dialect } = this.#options
    return dialect?.claims(request, address) ? dialect : undefined
  }

  /** `path`: that of an index. undefined: its readers do not wait for builds. */
  #progressFor(format: Format | undefined, path: string): IndexProgress | undefined {
    const isIndex = format?.indexSets && !format.indexSets.followsDocument?.(path)
    return isIndex ? this.#options.indexProgress : undefined
  }

  #call(
    request: HttpRequest,
    address: RepositoryAddress,
    { record, params, format, route, through }: RequestTarget,
    principal: Principal,
    isWriter = route?.writes && route.action !== 'read' && !route.seesAsReader,
  ): RepositoryCall {
    const { access, accounts, metadata, holders, gateway, indexed, answersGuesses = false } = this.#options
    // Plain files have no lists of versions.
    const denied = format.isPlain ? [] : access.deniedPaths(principal, 'read', record)
    const whole = isWriter
      ? this.writable(record, principal)
      : through
        ? this.#views.member(through, record, principal)
        : this.#views.repository(record, principal, denied)
    const uses = route?.usesMember
    const repository = (uses && whole.virtual?.narrowed((member) => uses(member, params))) ?? whole
    return new RepositoryCall(
      { params, request, repository, principal: isWriter ? inBuildStep(principal, request) : principal, format },
      {
        access,
        accounts: () => accounts(request.remote),
        signedUrls: this.#signedUrls,
        indexes: this.#indexes,
        isPublic: this.#sharedCaches.mayKeep(record),
        isToBeRepeated: !answersGuesses && this.#hot.wants(request) && !hasUrlSignature(request),
        isGuess: answersGuesses,
        count: this.#countFor(principal, request),
        repository: (other) => this.repository(other, principal),
        address,
        through,
        metadata,
        action: route?.action ?? 'read',
        holders,
        indexed,
        search: this.search,
        audit: () => this.#audit(record, principal),
        canConsult: this.#options.primary?.reachable ?? true,
        consult: (names, consult) =>
          consultUpstreams(
            {
              gateway,
              members: this.members(record),
              readableIn: (member) => this.#views.readableNames(record, member, principal),
              merges: (name) => this.merges(record, name),
              mergesUpstreams: record.mergesUpstreams === true,
              locals: metadata.repositories().filter((one) => one.format === format.name && one.type === 'local'),
              signal: request.signal,
            },
            names,
            consult,
          ),
      },
    )
  }

  #audit(record: RepositoryRecord, principal: Principal): RepositoryAudit | undefined {
    const { advisories: known, metadata } = this.#options
    const members = this.members(record).map((member) => member.record)
    const mayRead = (member: RepositoryRecord, name: string) =>
      this.#views.readableNames(record, member, principal)?.(name) === true
    return known && AdvisoryAudit.of(record, { known, metadata, members, mayRead })
  }

  /** The error document's format tells what the repository is, so it is only for those who see it. */
  #formatSeenBy(principal: Principal, { key }: RepositoryAddress): Format | undefined {
    const record = this.#options.metadata.repository(key)
    return record && this.#options.access.sees(principal, record) ? this.#resolver.format(record.format) : undefined
  }

  #refuse(error: unknown, request: HttpRequest, format: Format | undefined): Reply {
    return refusalOf(error, request, format, this.#options)
  }
}

function nothingHere(): never {
  throw new RegistryError('missing', 'There is nothing at this address')
}
