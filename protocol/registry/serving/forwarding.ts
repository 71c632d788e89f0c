/**
 * Decides at a node whether a request is answered here or by the primary. The primary answers what changes something, except for
 * packages that this node publishes under a lease, and what only upstreams know. At the primary everything is answered here.
 */

import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { credentialsOf } from '../../format/format.js'
import type { FormatRoute } from '../../format/route.js'
import type { Reply } from '../../http/reply.js'
import { type HttpRequest, withRequestView } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import { ReplayableStream } from '../../runtime/replayable.js'
import type { Gate } from '../access/gate.js'
import { requireAccess } from '../access/refusal.js'
import { asPending } from './pending-reply.js'
import type { RequestTarget } from './resolver.js'
import { isIncomplete } from './upstream-questions.js'

/** The primary as a node's registry uses it. */
export interface PrimaryForwarder {
  /** The last exchange with the primary succeeded. */
  reachable: boolean
  /** Sends a request to the primary, or to the node that holds the lease, and waits until its effect can be read here. */
  forward: (request: HttpRequest, subject?: ChangeSubject) => Promise<Reply>
  /**
   * Does this node publish under the name, instead of the primary. Without a name, which then stands in the body: may it be one that
   * this node publishes. Default: never.
   */
  takes?: (record: RepositoryRecord, name: string | undefined) => boolean
  /** Needed with `takes`. */
  keep?: (body: AsyncIterable<Uint8Array>) => Promise<KeptBody>
  /** How many peers have a copy of what this node published under the name. */
  copies?: (record: RepositoryRecord, name: string | undefined) => number
}

/** What a request changes. */
export interface ChangeSubject {
  record: RepositoryRecord
  /** The package's name; undefined when it stands in the body. */
  name: string | undefined
}

/** A body that can be read again. */
export interface KeptBody {
  read(): AsyncIterable<Uint8Array>
  drop(): Promise<void>
}

type Answer = (request: HttpRequest) => Promise<Reply>

/** The audit of a project with thousands of packages has a few hundred kilobytes. */
const REPLAYED_BYTES = 4 * 1024 * 1024

export class Forwarding {
  readonly #primary: PrimaryForwarder | undefined
  readonly #access: Gate
  readonly #hasUpstream: (record: RepositoryRecord) => boolean

  /** `hasUpstream`: is the repository a remote one, or is one of its members. */
  constructor(primary: PrimaryForwarder | undefined, access: Gate, hasUpstream: (record: RepositoryRecord) => boolean) {
    this.#primary = primary
    this.#access = access
    this.#hasUpstream = hasUpstream
  }

  /** For requests that this node knows too little about. Throws `unavailable` at the primary. */
  send(request: HttpRequest): Promise<Reply> {
    if (!this.#primary) throw new RegistryError('unavailable', 'There is no primary to ask')
    return this.#primary.forward(request)
  }

  /** `caller` is undefined if the credentials are unknown here. `here` answers at this node. */
  async answer(
    request: HttpRequest,
    target: RequestTarget,
    caller: Principal | undefined,
    here: Answer,
  ): Promise<Reply> {
    const isKnown = caller !== undefined
    const primary = this.#primary
    const { route, record } = target
    if (!primary || !route) return isKnown ? here(request) : this.send(request)
    const subject = { record, name: packageIn(target, route) }
    if (this.#isForPrimary(primary, route, subject, request)) {
      // Cut off, the answer is the same for everybody who sees the repository: no credentials would help.
      if (primary.reachable && !caller?.user) this.#refuseStrangers(request, target, route)
      const isQuestion = isKnown && asksUpstreams(route, request)
      return isQuestion ? thereOrHere(request, subject, primary, here) : primary.forward(request, subject)
    }
    if (!isKnown) return this.send(request)
    if (!route.writes) {
      const isQuery = route.method === 'POST' && primary.reachable
      return isQuery ? hereUnlessIncomplete(request, subject, primary, here) : here(request)
    }
    const publish: Answer = async (asked) => {
      const reply = await here(asked)
      const isListedLater = target.format.indexSets !== undefined && !primary.reachable
      return asPending(reply, { copies: primary.copies?.(record, subject.name) ?? 0, isListedLater })
    }
    if (subject.name !== undefined || !primary.reachable) return publish(request)
    if (!caller.user) this.#refuseStrangers(request, target, route)
    return hereOrThere(request, subject, primary, publish)
  }

  #isForPrimary(
    primary: PrimaryForwarder,
    route: FormatRoute,
    { record, name }: ChangeSubject,
    request: HttpRequest,
  ): boolean {
    if (asksUpstreams(route, request)) return primary.reachable && this.#hasUpstream(record)
    return route.writes && !primary.takes?.(record, name)
  }

  /** A request that needs credentials and has none is refused before its body travels to the primary. */
  #refuseStrangers(request: HttpRequest, { record, format, params, path }: RequestTarget, route: FormatRoute): void {
    if (credentialsOf(format, request) !== undefined || route.action === 'read') return
    const { anonymous } = this.#access
    if (route.checksAccess && this.#access.allowedPrefixes(anonymous, record, ['write', 'delete']).length > 0) return
    requireAccess(this.#access, anonymous, route.action, record, route.subject?.(params) ?? path.slice(1))
  }
}

function asksUpstreams({ asksUpstreams: asks = false }: FormatRoute, request: HttpRequest): boolean {
  return typeof asks === 'function' ? asks(request) : asks
}

/** The question that finds the primary gone is answered like those after it, from what this node knows. */
async function thereOrHere(
  request: HttpRequest,
  subject: ChangeSubject,
  primary: PrimaryForwarder,
  here: Answer,
): Promise<Reply> {
  const body = new ReplayableStream(request.body, REPLAYED_BYTES)
  const again = (): HttpRequest => ({ ...withRequestView(request), body: body.read() })
  try {
    return await primary.forward(again(), subject)
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'unavailable' || !body.canReplay) throw error
    return here(again())
  }
}

/** A query that this node can answer from what it holds does not cross the line. The primary answers the others. */
async function hereUnlessIncomplete(
  request: HttpRequest,
  subject: ChangeSubject,
  primary: PrimaryForwarder,
  here: Answer,
): Promise<Reply> {
  const body = new ReplayableStream(request.body, REPLAYED_BYTES)
  const again = (): HttpRequest => ({ ...withRequestView(request), body: body.read() })
  try {
    const reply = await here(again())
    if (!isIncomplete(reply) || !body.canReplay) return reply
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code !== 'cut_off' || !body.canReplay) throw error
  }
  return thereOrHere(again(), subject, primary, here)
}

/** The package's name stands in the body: this node reads it, and forwards the request if the name is not its own to publish. */
async function hereOrThere(
  request: HttpRequest,
  subject: ChangeSubject,
  primary: PrimaryForwarder,
  here: Answer,
): Promise<Reply> {
  const body = await primary.keep?.(request.body)
  if (!body) return here(request)
  const again = (): HttpRequest => ({ ...withRequestView(request), body: body.read() })
  try {
    return await here(again())
  } catch (error) {
    if (!(error instanceof RegistryError) || error.code !== 'cut_off') throw error
    return await primary.forward(again(), subject)
  } finally {
    await body.drop()
  }
}

/** The package that a request changes; undefined: the body names it, or there is none. */
function packageIn(
  { format, params, path }: RequestTarget,
  { subject, checksAccess, package: named = subject }: FormatRoute,
): string | undefined {
  if (checksAccess) return undefined
  if (named) return named(params)
  const { listing } = format.upstream ?? {}
  return listing ? listing.packageOf(path.slice(1)) : path.slice(1)
}
