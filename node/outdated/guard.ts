/**
 * Keeps a node from answering by rights and rules that may be outdated (gaps.ts). Every way in for clients and peers asks here first. A
 * request that a gap concerns waits a moment for the gap to close. After that the primary decides it if the node may pass it on, and
 * otherwise the client gets 503.
 */

import { FLEET } from '../../protocol/contract/records/changes.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { Reply } from '../../protocol/http/reply.js'
import { type HttpRequest, isRead } from '../../protocol/http/request.js'
import { parseCredentials } from '../../protocol/registry/access/credentials.js'
import { hasUrlSignature } from '../../protocol/registry/access/signed-urls.js'
import { ANONYMOUS_TOKEN } from '../../protocol/registry/access/token.js'
import type { OutdatedRecords, RequestOutline } from '../../protocol/registry/serving/outdated.js'
import { pause, type TimerClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { EntitlementCheck } from '../mesh/serving/blob-server.js'
import type { Replica } from '../replica/replica.js'
import type { GapConcern, RecordGaps } from './gaps.js'
import { isSameFile } from './same-file.js'

export interface OutdatedGuardParts {
  gaps: Pick<RecordGaps, 'isAny' | 'isInLog' | 'isUndecided' | 'reason'>
  replica: Pick<Replica, 'refusal'>
  link: Pick<PrimaryLink, 'reachable'>
  removal: Pick<NodeRemoval, 'refuse'>
  /** Forwards the request to the primary. `changesNothing`: the reply need not wait until this node has applied a change. */
  forward: (request: HttpRequest, changesNothing: boolean) => Promise<Reply>
  holds: (record: RepositoryRecord) => boolean
  holdsAll: () => boolean
  /** Whether publishes of the repository wait here, so that the primary's lists lack them. */
  hasPending: (record: RepositoryRecord) => boolean
  /** Whether this node serves callers without credentials. The primary does not know that. */
  anonymous: boolean
  /** The node serves a step of a build, whose downloads only it can record. */
  recordsDownloads: boolean
  clock: TimerClock
}

type Answer = (request: HttpRequest) => Promise<Reply>

/** Longer than a starting node waits for its primary, so that no request fails while that is being decided. */
const WAIT_MS = 3_000
/** The command of a build step has no other node to turn to. */
const BUILD_WAIT_MS = 60_000
/** A peer has other sources. */
const PEER_WAIT_MS = 1_000
const LOOK_MS = 20
const RETRY_SECONDS = 2
const NEVER = new AbortController().signal

export class OutdatedGuard implements OutdatedRecords {
  readonly #parts: OutdatedGuardParts
  /** When a request was last passed on because a gap had not closed in time. */
  #gaveUpMs = Number.NEGATIVE_INFINITY
  /** All waiting requests share one timer. */
  #tick: Promise<void> | undefined

  constructor(parts: OutdatedGuardParts) {
    this.#parts = parts
  }

  get hasGaps(): boolean {
    return this.#parts.gaps.isAny
  }

  /** Whether clients get their packages in spite of gaps. */
  get passesOn(): boolean {
    return this.#parts.link.reachable && !this.#parts.recordsDownloads
  }

  async answer(request: HttpRequest, outline: RequestOutline, here: Answer): Promise<Reply> {
    const { gaps, link } = this.#parts
    const mayPassOn = outline.writes || this.#mayPassOn(outline)
    const isFutile = () => mayPassOn && link.reachable && this.#isWaitingFutile
    await this.#waitUntil(() => gaps.reason(outline) === undefined || isFutile() || request.signal.aborted)
    // The news that the request has waited for may be the removal of this node.
    this.#parts.removal.refuse()
    if (gaps.reason(outline) === undefined) return here(request)
    if (mayPassOn && link.reachable) {
      this.#gaveUpMs = this.#parts.clock.now()
      // The registry sends a write to the primary or to the holder of a lease. This node's own leases ask `refuse`.
      return outline.writes ? here(request) : this.#passOn(request, outline, here)
    }
    if (!this.#yieldsNothing(request, outline)) this.refuse(outline)
    return here(request)
  }

  /** Waits a moment for the gaps to close, for what the primary cannot answer instead. Throws `unavailable`. */
  async require(concern: GapConcern, signal: AbortSignal): Promise<void> {
    await this.#waitUntil(() => this.#parts.gaps.reason(concern) === undefined || signal.aborted)
    this.#parts.removal.refuse()
    this.refuse(concern)
  }

  /** Gives peers no files while the log has a gap, which may remove them from the fleet. The fleet's own blobs help them to catch up. */
  forPeer(entitled: EntitlementCheck, asked: Parameters<EntitlementCheck>): ReturnType<EntitlementCheck> {
    const { gaps } = this.#parts
    const [, scope] = asked
    if (!gaps.isInLog || scope === FLEET) return entitled(...asked)
    const waited = this.#waitUntil(() => !gaps.isInLog || this.#isWaitingFutile, PEER_WAIT_MS)
    return waited.then(() => {
      if (!gaps.isInLog) return entitled(...asked)
      if (this.#isWaitingFutile) return undefined
      // A peer in the middle of a file asks again (mesh/fetching/piece-requests.ts), since another source would cost a second copy.
      throw new RegistryError('throttled', 'This node is catching up', { retryAfter: 1 })
    })
  }

  /** Waits a moment for a starting node to find out whether it is cut off. */
  decided(): Promise<void> {
    return this.#waitUntil(() => !this.#parts.gaps.isUndecided, WAIT_MS)
  }

  /** Throws `unavailable` if there is a gap at this moment. */
  refuse(concern: GapConcern): void {
    const reason = this.#parts.gaps.reason(concern)
    if (reason === undefined) return
    const sentence = `The rights and rules here may be outdated, because ${reason}: ask again, or ask another node`
    throw new RegistryError('unavailable', sentence, { code: 'outdated', retryAfter: RETRY_SECONDS })
  }

  /** A read that finds the primary gone is answered like those after it. */
  async #passOn(request: HttpRequest, outline: RequestOutline, here: Answer): Promise<Reply> {
    const { forward, hasPending, clock } = this.#parts
    const { format, repositories = [] } = outline
    const primary: Answer = (asked) => forward(asked, format !== undefined)
    try {
      if (repositories.length > 0 && (await isSameFile(request, primary, here, clock))) return await here(request)
      if (!repositories.some(hasPending)) return await primary(request)
    } catch (error) {
      if (!isRead(request) || !(error instanceof RegistryError) || error.kind !== 'unavailable') throw error
    }
    await this.require(outline, request.signal)
    return here(request)
  }

  /** The primary applies none of this node's own restrictions to a request that it gets from here. */
  #mayPassOn({ credentials, repositories }: RequestOutline): boolean {
    const { anonymous, recordsDownloads, holds, holdsAll } = this.#parts
    if (!anonymous && isAnonymous(credentials)) return false
    if (repositories === undefined) return holdsAll()
    return !recordsDownloads && (holdsAll() || (repositories.length > 0 && repositories.every(holds)))
  }

  /** True if the caller gets nothing at this node, whatever the rights are. */
  #yieldsNothing(request: HttpRequest, { credentials, repositories, writes }: RequestOutline): boolean {
    const { anonymous, holds } = this.#parts
    if (!anonymous && isAnonymous(credentials) && !hasUrlSignature(request)) return true
    return !writes && repositories !== undefined && !repositories.some(holds)
  }

  get #isWaitingFutile(): boolean {
    const { replica, clock } = this.#parts
    return replica.refusal !== undefined || clock.now() - this.#gaveUpMs < WAIT_MS
  }

  async #waitUntil(
    isOver: () => boolean,
    timeoutMs = this.#parts.recordsDownloads ? BUILD_WAIT_MS : WAIT_MS,
  ): Promise<void> {
    const { clock } = this.#parts
    const endMs = clock.now() + timeoutMs
    while (!isOver() && clock.now() < endMs) {
      this.#tick ??= pause(clock, LOOK_MS, NEVER).then(() => {
        this.#tick = undefined
      })
      await this.#tick
    }
  }
}

function isAnonymous(credentials: string | undefined): boolean {
  const parsed = credentials === undefined ? undefined : parseCredentials(credentials)
  return parsed === undefined || (parsed.kind === 'token' && parsed.value === ANONYMOUS_TOKEN)
}
