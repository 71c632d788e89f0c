/**
 * What a node may be lacking although its primary is there: changes of the log, any of which may revoke or block something, lists of
 * advisories, and the changes of repositories that this version cannot apply. The cause, such as a start, a thin line or a full disk, does
 * not matter here. A node that is cut off has no gaps in this sense: it serves what it knows, which an administrator has accepted and may
 * limit. The exception is a node that is undoing changes after a restore, since it knows that its records are wrong.
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import { NODE_REVOKED } from '../../protocol/contract/wire/identity.js'
import type { AdvisoryLists } from '../../protocol/registry/advisories/lists.js'
import type { RequestOutline } from '../../protocol/registry/serving/outdated.js'
import type { TimerClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeRemoval } from '../membership/removal.js'
import type { Replica } from '../replica/replica.js'
import { LogEnd, type LogEndParts } from './log-end.js'
import { PrimaryPresence, type WatchedLink } from './presence.js'
import { WakeWatch, type WakeWatchParts } from './wake.js'

export interface RecordGapsParts extends Pick<LogEndParts, 'ask'>, Pick<WakeWatchParts, 'wallMs'> {
  replica: Pick<
    Replica,
    'head' | 'highest' | 'current' | 'refusal' | 'contradiction' | 'stopped' | 'isUndoing' | 'onEpoch'
  > & {
    state: Pick<Replica['state'], 'accessAll'>
  }
  link: WatchedLink & Pick<PrimaryLink, 'onChange' | 'renewConnections'>
  lists: Pick<AdvisoryLists, 'revision' | 'table'>
  removal: Pick<NodeRemoval, 'note'>
  clock: TimerClock
}

/** What decides whether a gap concerns a request. */
export type GapConcern = Omit<RequestOutline, 'credentials'>

/** A request whose reply is about no format and no repository. */
export const RIGHTS_ONLY: GapConcern = { format: '', repositories: [] }

/** The gaps that concern only some requests, at one position of the log and one revision of the lists. */
interface PartialGaps {
  head: Position
  revision: number
  /** The formats that missing lists of advisories name. */
  formats: ReadonlySet<string>
  /** The scopes whose changes are not applied. */
  scopes: ReadonlySet<string>
}

/** A shorter pause may come from an overloaded machine or a slow disk, and then it repeats. */
const LONG_SLEEP_MS = 30_000

export class RecordGaps {
  readonly end: LogEnd
  readonly #parts: RecordGapsParts
  readonly #presence: PrimaryPresence
  readonly #wake: WakeWatch
  readonly #stop = new AbortController()
  #known: PartialGaps | undefined
  #hasCaughtUp = false

  constructor(parts: RecordGapsParts) {
    this.#parts = parts
    this.#presence = new PrimaryPresence(parts.link, parts.clock)
    this.#wake = new WakeWatch({ ...parts, onWake: (sleptMs) => this.#noteSleep(sleptMs) })
    this.end = new LogEnd({
      ...parts,
      ask: (signal) => parts.ask(signal).finally(() => signal.aborted || this.#presence.endDoubt()),
      onFailure: (error) => this.#noteFailure(error),
      ending: this.#stop.signal,
    })
  }

  start(): void {
    const { link, replica } = this.#parts
    link.onChange(() => this.#followLink())
    // A node that hears of a restore from its peers may never have missed the primary.
    replica.onEpoch(() => {
      this.end.forget()
      this.end.ask()
    })
    if (link.reachable) this.#presence.stopExpecting()
    else this.#presence.expect()
    this.#wake.start()
    this.end.ask()
  }

  async close(): Promise<void> {
    this.#stop.abort()
    this.#wake.close()
    this.#presence.stopExpecting()
    await this.end.settled()
  }

  get isAny(): boolean {
    return this.#lacksAnything && !this.#isCutOff
  }

  /** True once the node has had the primary's log and all lists of advisories since its start. */
  get hasCaughtUp(): boolean {
    return !this.#lacksAnything || this.#hasCaughtUp
  }

  /** True while a starting node has neither news of its primary nor given it up. */
  get isUndecided(): boolean {
    return !this.#hasCaughtUp && !this.end.isKnown && !this.#isCutOff
  }

  /** True if the log has a gap, which concerns every request. */
  get isInLog(): boolean {
    return this.#lacksChanges && !this.#isCutOff
  }

  /** Why the records do not suffice for a request, as a sentence. Default: for any request. */
  reason({ format, repositories, writes }: GapConcern = {}): string | undefined {
    if (!this.isAny) return undefined
    if (this.#lacksChanges) return this.#describeLog()
    const { formats, scopes } = this.#partial
    if (repositories ? repositories.some(({ scope }) => scopes.has(scope)) : scopes.size > 0)
      return 'this node must be upgraded before it can apply the changes of some repositories'
    const lacksList = format === undefined ? formats.size > 0 : formats.has(format)
    return lacksList && !writes ? 'this node is still fetching advisories' : undefined
  }

  get #isCutOff(): boolean {
    const { replica } = this.#parts
    if (replica.contradiction !== undefined) return true
    return !replica.isUndoing && (!this.#presence.isPresent || this.end.isRefused)
  }

  get #lacksChanges(): boolean {
    this.#wake.look()
    const { replica } = this.#parts
    return !this.end.isReached || replica.isUndoing || (replica.refusal !== undefined && !replica.current)
  }

  get #lacksAnything(): boolean {
    if (this.#lacksChanges) return true
    const { formats, scopes } = this.#partial
    this.#hasCaughtUp ||= formats.size === 0
    return formats.size + scopes.size > 0
  }

  get #partial(): PartialGaps {
    const { replica, lists } = this.#parts
    const { head } = replica
    if (this.#known?.head === head && this.#known.revision === lists.revision) return this.#known
    const formats = replica.state
      .accessAll('advisorySource')
      .flatMap(({ id, list }) => (list && !lists.table(id, list.blob.digest) ? Object.keys(list.counts.named) : []))
    const scopes = Object.keys(replica.stopped)
    this.#known = { head, revision: lists.revision, formats: new Set(formats), scopes: new Set(scopes) }
    return this.#known
  }

  #describeLog(): string {
    const { head, highest, isUndoing } = this.#parts.replica
    if (isUndoing) return 'this node is undoing the changes that a restore of the primary took back'
    const behind = (highest?.number ?? 0) - head.number
    if (behind > 0) return `this node is ${behind} ${behind === 1 ? 'change' : 'changes'} behind`
    return 'this node is waiting for news from the primary'
  }

  /** A short pause does not make clients wait again for a primary that has been given up, or that is being looked for already. */
  #noteSleep(sleptMs: number): void {
    const wasInTouch = this.#presence.isPresent && !this.#presence.isDoubting
    if (wasInTouch || sleptMs >= LONG_SLEEP_MS) {
      this.#beginAnew()
      return
    }
    this.#presence.prolong()
    this.end.askAfterwards()
  }

  /** A node that has slept knows as little of the primary as one that starts. */
  #beginAnew(): void {
    this.#parts.link.renewConnections()
    this.#presence.doubt()
    this.end.askAnew()
  }

  /** One failed exchange does not turn a node with gaps into one that is cut off. */
  #followLink(): void {
    const { reachable } = this.#parts.link
    if (this.#stop.signal.aborted) return
    // The node may have slept until this moment.
    const lacksAnything = this.#lacksAnything
    if (!this.#presence.isDoubting) {
      if (!reachable && lacksAnything) this.#presence.expect()
      else this.#presence.stopExpecting()
    }
    if (reachable) this.end.ask()
    else this.end.forget()
  }

  async #noteFailure(error: unknown): Promise<void> {
    if (!(error instanceof RegistryError)) return
    if (error.code === NODE_REVOKED) await this.#parts.removal.note(true)
    const { isConnected, isHandshakeArriving } = this.#parts.link
    if (error.code === 'cut_off' && !isConnected && !isHandshakeArriving) this.#presence.stopExpecting()
  }
}
