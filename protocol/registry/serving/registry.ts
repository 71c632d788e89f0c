/**
 * Answers requests for repositories, in the same way at the primary and at a node. A client's request takes these steps:
 *
 * 1. `handle` repeats an earlier reply that is still right (hot.ts). A node whose records may lack a restriction repeats none, and first
 *    decides whether it may answer from them (outdated.ts).
 * 2. `#route` finds the repository's address (addresses.ts). A format's routes outside of any repository end here (root-routes.ts).
 * 3. `#answer` resolves the address to a repository and a route (resolver.ts), and identifies the caller (callers.ts).
 * 4. `#answerSeen` hands a write to a virtual repository to one of its members (publish-member.ts). At a node, it forwards the requests
 *    that only the primary can answer, such as most writes (forwarding.ts).
 * 5. local-answers.ts asks the gate, and runs the format's handler.
 */

import type { Digest } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { type Format, formatMissingError } from '../../format/format.js'
import type { Repository, RepositoryMember, SingleRepository } from '../../format/repository.js'
import { IndexCache } from '../../http/index-cache.js'
import { isOwnPagePath, refusalOfPath, withOddCharactersMasked, withSegmentsResolved } from '../../http/path.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, isBrowser, isRead } from '../../http/request.js'
import { cacheShares } from '../../runtime/cache-memory.js'
import { RegistryError } from '../../runtime/errors.js'
import { MANUAL_PATH } from '../../runtime/manual.js'
import { refuseSnapshot } from '../../stores/snapshots/snapshot.js'
import { hiddenRepositoryError, refuseCrossSite } from '../access/refusal.js'
import { SignedUrls } from '../access/signed-urls.js'
import { notGuessed } from '../kinds/not-guessed.js'
import { compositeParts } from '../kinds/screened/screen.js'
import { Addresses } from './addresses.js'
import { routedByBody } from './body-route.js'
import { Callers } from './callers.js'
import type { FindForClient, RepositoryCall } from './calling.js'
import { type CountFor, counting } from './counting.js'
import { fileReply } from './file-reply.js'
import { Forwarding } from './forwarding.js'
import { HotReplies } from './hot.js'
import { progressFor } from './index-progress.js'
import { LocalAnswers } from './local-answers.js'
import type { OutdatedRecords, RequestOutline } from './outdated.js'
import { PublishMembers } from './publish-member.js'
import { asNotHeld, refusalOf, withExplanation } from './refusals.js'
import type { RegistryOptions } from './registry-options.js'
import { reservedNameIn } from './reserved-request.js'
import { type RequestTarget, Resolver, subjectOf } from './resolver.js'
import { RootRoutes } from './root-routes.js'
import { RouteCalls, type RoutedRequest } from './route-calls.js'
import { SharedCaches } from './shared-caches.js'
import { UnheldMembers } from './unheld-members.js'
import type { RepositoryAddress } from './url-forms.js'
import { RepositoryViews } from './views.js'

const REST = '/api/v1/'

export class Registry {
  readonly #options: RegistryOptions
  readonly #addresses: Addresses
  readonly #resolver: Resolver
  readonly #callers: Callers
  readonly #views: RepositoryViews
  readonly #forwarding: Forwarding
  readonly #unheld: UnheldMembers
  readonly #publishMembers: PublishMembers
  readonly #roots: RootRoutes
  readonly #local: LocalAnswers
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
    const signedUrls = options.urlKeys && new SignedUrls(options.urlKeys, metadata, membersOf)
    this.#callers = new Callers(access, formats, () => primary?.reachable === true, signedUrls)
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
        const progress = progressFor(options.indexProgress, this.#resolver.format(record.format), path)
        return !progress?.isBehind(record) || progress.listed(record)
      },
      nowMs: options.nowMs ?? Date.now,
    })
    this.#forwarding = new Forwarding(primary, access, (record) => this.#views.hasUpstream(record))
    this.#unheld = new UnheldMembers(primary, access, this.#views)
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
    const indexes = new IndexCache(memory.indexes, options.indexFile, () => options.listings?.unusedBytes ?? 0)
    const shared = { views, sharedCaches: this.#sharedCaches, hot: this.#hot }
    const calls = new RouteCalls(options, { ...shared, signedUrls, indexes, countFor, search: () => this.search })
    const [forwarding, publishMembers] = [this.#forwarding, this.#publishMembers]
    this.#local = new LocalAnswers(options, { ...shared, calls, forwarding, publishMembers })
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
    if (request.path === MANUAL_PATH && isBrowser(request) && this.formatAt(request)?.isOwnClient) return undefined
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
    if (login) return { credentials, format: login.format.name, writes: login.isForPrimary }
    if (!target) return { credentials, format: named?.name, repositories: [] }
    const { record, route } = target
    const repositories = [record, ...this.members(record).map((member) => member.record)]
    return { credentials, format: record.format, repositories, writes: route?.writes === true }
  }

  /**
   * Whether the request is for a repository at the root of a host, although the console or the REST interface has such paths: some clients
   * upload to the root itself, and some protocols lie below /api/v1/. Only the routes that a format has there count. A package may also be
   * named like one of Cairn's own pages.
   */
  precedes(sent: HttpRequest): boolean {
    if (!this.#addresses.hasHosts) return false
    if (sent.path !== '/' && isOwnPagePath(sent.path)) return this.formatAt(sent)?.isOwnClient?.(sent) === true
    const isUpload = sent.path === '/' && !isRead(sent)
    if (!(isUpload || sent.path.startsWith(REST))) return false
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

  /** The format of the repository that the request's address leads to, whoever asks. */
  formatAt(request: HttpRequest): Format | undefined {
    const address = this.#addresses.of(this.#addresses.normalized(request))
    if (!address || address instanceof RegistryError) return undefined
    return this.#resolver.format(this.#options.metadata.repository(address.key)?.format ?? '')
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
    return this.#local.answer({ request, address, target: handling, principal, onCommit })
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
    const here = () =>
      fileReply({ format, repository, request, isPublic, count: this.#countFor(principal, request) }, file)
    return this.#unheld.answer(request, repository.record, principal, here)
  }

  /** A caller who may not see the repository gets the same reply as if it did not exist. */
  async #answer(request: HttpRequest, sent: RepositoryAddress): Promise<Reply> {
    const { access, primary } = this.#options
    const address = this.#withOddPath(request, sent)
    const named = this.#resolver.formatNamedBy(address)
    let principal = access.anonymous
    let answered: RequestTarget | undefined
    let oldToken: RegistryError | undefined
    try {
      if (!isRead(request)) refuseCrossSite(request)
      const target = this.#targetOf(request, address)
      const isLogin = () => this.#roots.login(request, address, named) !== undefined
      const signer = target?.route?.takesSignedUrl ? await this.#callers.bySignedUrl(request, target) : undefined
      let caller: Principal | undefined
      try {
        caller = signer ?? (await this.#callers.identify(request, named, isLogin))
      } catch (error) {
        oldToken = this.#callers.refusalOfOldToken(error, request, named)
        if (!oldToken || !target?.format.oldTokenAdvice || target.route?.writes) throw oldToken ?? error
        caller = access.anonymous
      }
      principal = caller ?? access.anonymous
      const seen = target && access.sees(principal, target.record) ? target : undefined
      const login = this.#roots.login(request, address, seen?.format ?? named)
      if (login?.isForPrimary && primary) return await primary.forward(request)
      if (login) return await login.handle().catch((error: unknown) => this.#refuse(error, request, login.format))
      answered = seen
      return await (seen
        ? this.#answerSeen({ request, address, target: seen, principal }, caller)
        : this.#answerUnseen(request, address, principal, named))
    } catch (thrown) {
      await this.#countRefusal(thrown, address, isRead(request) ? answered : undefined)
      const isMissing = thrown instanceof RegistryError && thrown.kind === 'missing'
      const refusal =
        isMissing && answered && this.#lacksPartOf(answered.record) ? asNotHeld(thrown, address.key) : thrown
      const error = oldToken && mayBeClosed(thrown, answered) ? oldToken : refusal
      const explained = withExplanation(
        answered || address === sent ? error : (refusalOfPath(sent.rest) ?? error),
        request,
        address.key,
      )
      return this.#refuse(explained, request, named ?? this.#formatSeenBy(principal, address))
    }
  }

  #lacksPartOf(record: RepositoryRecord): boolean {
    return this.#options.holds?.(record) === false || !this.#views.holdsMembers(record)
  }

  /** Applies `Format.readsOddNames` and `IndexSetSupport.hasRelativePaths`. */
  #withOddPath(request: HttpRequest, address: RepositoryAddress): RepositoryAddress {
    const [masked, resolved] = [withOddCharactersMasked(address.rest), withSegmentsResolved(address.rest)]
    if ((masked === address.rest && resolved === address.rest) || !isRead(request)) return address
    const format = this.#resolver.format(this.#options.metadata.repository(address.key)?.format ?? '')
    const rest = format?.readsOddNames ? masked : format?.indexSets?.hasRelativePaths ? resolved : address.rest
    return rest === address.rest ? address : { ...address, rest }
  }

  #targetOf(request: HttpRequest, address: RepositoryAddress): RequestTarget | undefined {
    const [found, { dialect }] = [this.#resolver.resolve(request, address), this.#options]
    return found && dialect?.claims(request, address) ? dialect.routed(found, request, this) : found
  }

  /** Chooses the repository that handles the request, and the machine. `caller`: undefined if only the primary can check the credentials. */
  async #answerSeen(seen: RoutedRequest, caller: Principal | undefined): Promise<Reply> {
    const { request, address, principal, target } = seen
    const { record, path } = target
    const [sent, routed] = target.route?.writesIf ? await routedByBody(request, target) : [request, target]
    if (routed.route?.writes && routed.route.action !== 'read') refuseSnapshot(record)
    const handling = this.#publishMembers.targetFor(routed, request, principal)
    const local = (asked: HttpRequest) => this.#local.answer({ request: asked, address, target: handling, principal })
    const here = (asked: HttpRequest) => this.#unheld.answer(asked, record, principal, local)
    const reply = this.#forwarding.answer(sent, handling, caller, here)
    this.#options.ahead?.watch({ request, principal, record, path }, reply)
    return this.#sharedCaches.corrected(record, await reply)
  }

  /** The primary is asked alike about what is hidden and about what never existed. */
  #answerUnseen(
    request: HttpRequest,
    address: RepositoryAddress,
    principal: Principal,
    named: Format | undefined,
  ): Promise<Reply> {
    const { access, metadata } = this.#options
    if (this.#callers.mayPrimaryKnowMore(request, named)) return this.#forwarding.send(request)
    const record = metadata.repository(address.key)
    if (record && !this.#resolver.format(record.format) && access.sees(principal, record))
      throw formatMissingError(record)
    throw hiddenRepositoryError(access, principal, address.name ?? 'at this address')
  }

  /** `read`: the target of a read in a repository that the caller sees. */
  async #countRefusal(error: unknown, { key }: RepositoryAddress, read: RequestTarget | undefined): Promise<void> {
    const asked = this.#options.metadata.repository(key)
    if (asked) this.#options.refusals?.note(asked.scope, error)
    if (read) await this.#countIfReserved(read, error)
  }

  async #countIfReserved(target: RequestTarget, error: unknown): Promise<void> {
    const { metadata, refusals } = this.#options
    if (target.record.type === 'local' || !(error instanceof RegistryError) || error.kind !== 'missing') return
    // The client's reply does not depend on the count.
    const name = await reservedNameIn(metadata, this.members(target.record), target).catch(() => undefined)
    if (name !== undefined) refusals?.count(target.record.scope, 'reserved', { package: name, version: '' })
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

/** Whether valid credentials might have helped. A package of a virtual repository's closed member is only missing. */
function mayBeClosed(error: unknown, target: RequestTarget | undefined): boolean {
  if (!(error instanceof RegistryError)) return false
  return error.kind === 'unauthenticated' || (error.kind === 'missing' && (!target || subjectOf(target) !== undefined))
}
