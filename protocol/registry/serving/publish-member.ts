/**
 * Decides which requests to a virtual repository are answered by the member that takes its publishes. Such a request is handled as if it had
 * been sent to the member, so the member's rights, rules, quota and leases decide. Only the URLs in the reply remain those of the virtual one.
 */

import type { Action } from '../../contract/records/people.js'
import type { Principal } from '../../contract/records/principal.js'
import { type HttpRequest, isRead } from '../../http/request.js'
import { RegistryError } from '../../runtime/errors.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import type { Gate } from '../access/gate.js'
import { publishMemberOf } from '../kinds/nested.js'
import { isReviewRefusal } from '../rules/review.js'
import { type RequestTarget, subjectOf } from './resolver.js'

export class PublishMembers {
  readonly #gate: Gate
  readonly #metadata: Pick<Metadata, 'repository' | 'package'>

  constructor(gate: Gate, metadata: Pick<Metadata, 'repository' | 'package'>) {
    this.#gate = gate
    this.#metadata = metadata
  }

  /** The member gets every change, and the reads with which a client prepares one. Other requests keep their target. */
  targetFor(target: RequestTarget, request: HttpRequest, principal: Principal): RequestTarget {
    const { route, record } = target
    if (record.publishTo === undefined || !route) return target
    // Routes that write but need only the right to read change the client's own account.
    if (route.writes) return (route.action !== 'read' && this.#inMember(target)) || target
    const member = route.preparesWrite?.(request) && this.#inMember(target)
    if (!member || !this.#mayRead(principal, target, member)) return target
    return this.#may(principal, 'write', member) || this.#may(principal, 'delete', member) ? member : target
  }

  /**
   * Publishers ask what exists, and give up on any answer but "yes" and "not found". The member therefore answers the reads that failed
   * because of its own quarantine, and a publisher's probes for the parts of a version, which an upstream's outage must not stop.
   * undefined: the error stands.
   */
  async targetAfter(
    error: unknown,
    target: RequestTarget,
    request: HttpRequest,
    principal: Principal,
  ): Promise<RequestTarget | undefined> {
    if (!(error instanceof RegistryError) || error.kind === 'missing' || !isRead(request)) return undefined
    const member = this.#inMember(target)
    if (!member || target.route?.whole || !this.#mayRead(principal, target, member)) return undefined
    if (request.method === 'HEAD' && target.format.parts && this.#may(principal, 'write', member)) return member
    const held = isReviewRefusal(error) ? error.about?.package : undefined
    return held !== undefined && (await this.#metadata.package(member.record.scope, held)) ? member : undefined
  }

  #inMember(target: RequestTarget): RequestTarget | undefined {
    const record = publishMemberOf(target.record, (key) => this.#metadata.repository(key))
    return record && { ...target, record, through: target.record }
  }

  #mayRead(principal: Principal, virtual: RequestTarget, member: RequestTarget): boolean {
    return this.#may(principal, 'read', virtual) && this.#may(principal, 'read', member)
  }

  #may(principal: Principal, action: Action, target: RequestTarget): boolean {
    return this.#gate.decide(principal, action, target.record, subjectOf(target)).allowed
  }
}
