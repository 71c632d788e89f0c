/**
 * Answers a request on this machine, once its repository, route and caller are known (registry.ts). `answer` lists the steps. It is the only
 * way to the handlers of a repository's routes, and asks the gate before it runs one, except for a route with `checksAccess`, whose handler
 * asks the gate itself. A format's routes outside of any repository, such as its login, are answered by root-routes.ts.
 */
import { isOfTrial } from '../../format/absent-name.js'
import type { Reply } from '../../http/reply.js'
import { isRead } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import { touches } from '../access/denied-files.js'
import { isUpstreamIndex } from '../access/index-paths.js'
import { refuseStale, requireAccess, requireHandOver, requireIndexAccess } from '../access/refusal.js'
import { isReviewRefusal } from '../rules/review.js'
import type { RepositoryCall } from './calling.js'
import type { Forwarding } from './forwarding.js'
import type { HotReplies } from './hot.js'
import { asOutdated, type IndexProgress, progressFor, refuseUnbuilt } from './index-progress.js'
import type { PublishMembers } from './publish-member.js'
import {
  asksAsSigner,
  asksForOwnPart,
  asksForSharedPart,
  forPublishers,
  withQuarantineNotice,
} from './quarantine-notice.js'
import { refuseMethod } from './refusals.js'
import type { RegistryOptions } from './registry-options.js'
import { type RequestTarget, subjectOf } from './resolver.js'
import type { RouteCalls, RoutedRequest } from './route-calls.js'
import type { SharedCaches } from './shared-caches.js'
import { asIncomplete } from './upstream-questions.js'
import type { RepositoryViews } from './views.js'

export interface LocalAnswerParts {
  calls: RouteCalls
  views: RepositoryViews
  forwarding: Forwarding
  publishMembers: PublishMembers
  sharedCaches: SharedCaches
  hot: HotReplies
}

/** What held when the handler began. */
interface AnswerBasis {
  /** The revision of the configuration. */
  configured: number
  /** undefined: the reply is no index that is built over the whole repository. */
  progress: IndexProgress | undefined
  /** Whether that index contains the recent changes. */
  isCurrent: boolean
}

export class LocalAnswers {
  readonly #options: RegistryOptions
  readonly #parts: LocalAnswerParts

  constructor(options: RegistryOptions, parts: LocalAnswerParts) {
    this.#options = options
    this.#parts = parts
  }

  async answer(routed: RoutedRequest): Promise<Reply> {
    const { request, target } = routed
    this.#authorise(routed)
    if (target.allow) return this.#refuseMethod(routed, target.allow)
    refuseBareChecksum(routed)
    const progress = this.#progressOfIndex(target)
    const isCurrent = !progress?.isBehind(target.record) || (await progress.listed(target.record))
    const call = this.#parts.calls.open(routed)
    if (this.#isIndexOfUnheldMembers(target)) return this.#parts.forwarding.send(request)
    const basis = { configured: this.#options.metadata.configured, progress, isCurrent }
    let reply: Reply | undefined
    try {
      reply = await this.#runHandler(routed, call)
    } catch (error) {
      return this.#recover(error, routed, call, basis)
    }
    if (!reply) throw noSuchPathError(target)
    return withNotice(reply, target, call, basis) ?? this.#remembered(reply, routed, call, basis)
  }

  /** Throws the gate's refusal. A route with `checksAccess` asks the gate itself, once its body has named the package. */
  #authorise(routed: RoutedRequest): void {
    const [{ target, principal }, { access }] = [routed, this.#options]
    const { record, route, through } = target
    const subject = subjectOf(target)
    if (through && route?.writes) requireHandOver(access, principal, route.action, through, record)
    if (route?.lists && access.allowedPrefixes(principal, record, ['read']).length > 0) refuseStale(access, record)
    else if (route?.whole) requireIndexAccess(access, principal, route.action, record)
    else if (this.#isTrialOutsideRights(routed, subject)) throw noSuchPathError(target)
    else if (!route?.checksAccess) requireAccess(access, principal, route?.action ?? 'read', record, subject)
  }

  /** The client of somebody who may read only some paths works, so its trial is told "not found" instead of being refused. */
  #isTrialOutsideRights({ request, target, principal }: RoutedRequest, subject: string | undefined): boolean {
    if (!isRead(request) || !isOfTrial(target.path)) return false
    const { access } = this.#options
    const { allowed, stale } = access.decide(principal, 'read', target.record, subject)
    return !allowed && !stale && access.allowedPrefixes(principal, target.record, ['read']).length > 0
  }

  /** `allowed`: the methods that the path offers. */
  #refuseMethod({ request, address, target }: RoutedRequest, allowed: string[]): Reply {
    const { dialect } = this.#options
    if (dialect?.claims(request, address)) throw dialect.unsupported(request, target)
    return refuseMethod(request, allowed, target.format)
  }

  #progressOfIndex({ route, format, path }: RequestTarget): IndexProgress | undefined {
    return route?.whole && !route.writes ? progressFor(this.#options.indexProgress, format, path.slice(1)) : undefined
  }

  /** A node gets no index that names the packages of a member which it may not hold. */
  #isIndexOfUnheldMembers({ record, route, format, path }: RequestTarget): boolean {
    const isIndex = record.type === 'virtual' && (route?.whole === true || isUpstreamIndex(format, path))
    return isIndex && !this.#parts.views.holdsMembers(record)
  }

  /** A path without a route is that of a plain file. undefined: there is no such file. */
  #runHandler({ request, address, target, onCommit }: RoutedRequest, call: RepositoryCall): Promise<Reply | undefined> {
    const [{ route, path }, { dialect }] = [target, this.#options]
    call.onCommit = onCommit
    if (!route) return call.send(path.slice(1))
    return route.writes && dialect?.claims(request, address)
      ? dialect.handle(call, route, target, address)
      : route.handle(call)
  }

  /** Lets the primary, or the member that takes publishes, answer where the handler could not. Throws if nobody else may. */
  async #recover(error: unknown, routed: RoutedRequest, call: RepositoryCall, basis: AnswerBasis): Promise<Reply> {
    const { request, address, target, principal } = routed
    const { primary, nowMs = Date.now } = this.#options
    if (!basis.isCurrent) refuseUnbuilt(error, target.record, nowMs())
    const lacksCatalogue = error instanceof RegistryError && error.code === 'catalogue_incomplete'
    if (lacksCatalogue && isRead(request) && primary?.reachable) return this.#parts.forwarding.send(request)
    const member = await this.#parts.publishMembers.targetAfter(error, target, request, principal)
    if (member) return this.answer({ request, address, target: member, principal })
    return this.#answerPublisher(error, routed, call)
  }

  /** A publisher may read what it needs to finish or sign a version, although rules withhold that from everybody else. */
  async #answerPublisher(error: unknown, routed: RoutedRequest, call: RepositoryCall): Promise<Reply> {
    const { request, target } = routed
    const { route } = target
    const asWriter = () => this.#parts.calls.open(routed, true)
    if (!isReviewRefusal(error)) {
      if (!route || route.writes || !asksForSharedPart(error, call, target)) throw error
      return route.handle(asWriter())
    }
    const isSigner = asksAsSigner(error, call, target)
    // Nodes do not get the bytes of held versions.
    if (isSigner && this.#options.primary) return this.#parts.forwarding.send(request)
    if (route && (isSigner || asksForOwnPart(error, call, target))) return route.handle(asWriter())
    throw await forPublishers(error, call, target, this.#options.metadata)
  }

  /** Keeps the reply for hot.ts, if everybody who passes the gate would get the same one. */
  #remembered(reply: Reply, routed: RoutedRequest, call: RepositoryCall, { configured, progress }: AnswerBasis): Reply {
    const { request, target, principal } = routed
    const { record, format, path, through } = target
    // Only replies that the handler returned unchanged.
    const { made } = call
    if (reply !== made?.reply || call.isBeyondStamps || through) return reply
    // A repeated reply would also reach those whom the primary must answer (unheld-members.ts).
    if (this.#parts.views.unheldEarlierMembers(record).length > 0) return reply
    // A repeated reply would lack the correction.
    if (this.#parts.sharedCaches.corrected(record, reply) !== reply) return reply
    // A package's lists depend on the files that are denied to the caller, and so do the members of a virtual repository.
    const denied = this.#options.access.deniedPaths(principal, 'read', record)
    const { repeatable, drawnFrom } = made
    if (record.type === 'virtual' ? denied.length > 0 : touches(denied, drawnFrom)) return reply
    const subject = subjectOf(target)
    this.#parts.hot.remember(request, { repeatable, drawnFrom, configured, record, format, path, subject, progress })
    return reply
  }
}

/** Artifactory's clients offer a checksum in place of the body first, and send the body after a 404. */
function refuseBareChecksum({ request, target: { route } }: RoutedRequest): void {
  if (route?.writes && !route.takesChecksum && request.headers.get('x-checksum-deploy')?.toLowerCase() === 'true')
    throw new RegistryError('missing', 'A checksum is not enough here; send the bytes')
}

function noSuchPathError({ record, path }: RequestTarget): RegistryError {
  return new RegistryError('missing', `There is no ${path.slice(1) || 'such path'} in ${record.key}`)
}

/** The reply with a notice that the version is quarantined, the index outdated, or an upstream left out; undefined: it needs none. */
function withNotice(
  reply: Reply,
  { format }: RequestTarget,
  call: RepositoryCall,
  basis: AnswerBasis,
): Reply | undefined {
  if (call.quarantineNotice !== undefined) return withQuarantineNotice(reply, call.quarantineNotice, format)
  if (!basis.isCurrent) return asOutdated(reply)
  return call.lacksUpstream ? asIncomplete(reply) : undefined
}
