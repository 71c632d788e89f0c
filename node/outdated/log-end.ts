/**
 * The position that a node must reach before it may trust its rights and rules. It is the end of the primary's log at the node's start,
 * after each outage or restore, and whenever the node has fallen far behind. The position does not follow every change, so a node that is always a few
 * changes behind a busy primary has reached it.
 */

import type { Position } from '../../protocol/contract/records/changes.js'
import { pause, type TimerClock } from '../../protocol/runtime/clock.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'
import type { Replica } from '../replica/replica.js'

export interface LogEndParts {
  replica: Pick<Replica, 'head' | 'highest'>
  link: Pick<PrimaryLink, 'reachable'>
  /** Gives the primary's newest checkpoint to the replica. Throws if there is none that the replica believes. */
  ask: (signal: AbortSignal) => Promise<void>
  /** Receives each error of `ask`. */
  onFailure: (error: unknown) => Promise<void>
  clock: TimerClock
  ending: AbortSignal
}

/** A change that the primary has had for this long is overdue. */
export const OVERDUE_MS = 5_000
/** A node whose signature is refused has this long to correct its clock or to join again. */
const MENDING_MS = 2_000
const [RETRY_MS, REFUSED_RETRY_MS] = [250, 2_000]

export class LogEnd {
  readonly #parts: LogEndParts
  #required: Position = { epoch: 0, number: 0 }
  #isKnown = false
  #isRefused = false
  #refusedSinceMs: number | undefined
  #asking: Promise<void> | undefined
  /** Ends the question that is under way. */
  #question = new AbortController()
  /** The process has paused since that question was sent. */
  #isQuestionOld = false

  constructor(parts: LogEndParts) {
    this.#parts = parts
  }

  /** False until the primary has told where its log ends, at the start and after each outage. */
  get isKnown(): boolean {
    return this.#isKnown
  }

  get isReached(): boolean {
    return this.#isKnown && this.#hasReached(this.#required)
  }

  /** The primary answers, but gives this node no news that it can believe. */
  get isRefused(): boolean {
    return this.#isRefused
  }

  /** Called when the primary was lost, or has begun a new epoch. */
  forget(): void {
    this.#isKnown = false
  }

  /** Asks until the primary has answered or cannot be reached. */
  ask(): void {
    this.#asking ??= this.#askUntilAnswered().finally(() => {
      this.#asking = undefined
      if (!this.#isKnown && this.#parts.link.reachable && !this.#parts.ending.aborted) this.ask()
    })
  }

  /** Called when the node has slept. The answer to an earlier question is too old, and may never come. */
  askAnew(): void {
    this.forget()
    this.#question.abort()
    this.ask()
  }

  /** Like `askAnew`, but a question that is under way may finish first, so that it can still show whether the primary is there. */
  askAfterwards(): void {
    this.forget()
    this.#isQuestionOld = true
    this.ask()
  }

  /** Requires the newest checkpoint that the replica knows. It has just come from the primary. */
  requireHighest(): void {
    const { epoch = 0, number = 0 } = this.#parts.replica.highest ?? {}
    this.#required = { epoch, number }
    this.#isRefused = false
    this.#refusedSinceMs = undefined
  }

  /** Takes the end of the log from the reply to a heartbeat, and requires it if it has not arrived in time. */
  expect(number: number): void {
    const { replica, clock, ending } = this.#parts
    const position = { epoch: replica.head.epoch, number }
    if (this.#hasReached(position)) return
    clock.after(OVERDUE_MS, () => {
      if (ending.aborted || this.#hasReached(position)) return
      if (this.#hasReached(this.#required)) this.#required = position
      this.ask()
    })
  }

  /** Resolves when no question is under way. */
  async settled(): Promise<void> {
    await this.#asking
  }

  #hasReached({ epoch, number }: Position): boolean {
    const { head } = this.#parts.replica
    return head.epoch > epoch || (head.epoch === epoch && head.number >= number)
  }

  async #askUntilAnswered(): Promise<void> {
    const { ask, onFailure, link, clock, ending } = this.#parts
    while (!ending.aborted) {
      this.#question = new AbortController()
      this.#isQuestionOld = false
      const signal = AbortSignal.any([ending, this.#question.signal])
      try {
        await ask(signal)
        if (signal.aborted || this.#isQuestionOld) continue
        this.requireHighest()
        this.#isKnown = link.reachable
        return
      } catch (error) {
        if (!signal.aborted) await onFailure(error)
        if (signal.aborted) continue
        if (error instanceof RegistryError && error.code === 'cut_off') return
        this.#noteRefusal(error)
        await pause(clock, this.#isRefused ? REFUSED_RETRY_MS : RETRY_MS, signal)
      }
    }
  }

  /** Other errors than those of the registry come from a reply that broke off. */
  #noteRefusal(error: unknown): void {
    const nowMs = this.#parts.clock.now()
    this.#refusedSinceMs ??= nowMs
    const mayPass = !(error instanceof RegistryError) || error.kind === 'unauthenticated'
    this.#isRefused ||= !mayPass || nowMs - this.#refusedSinceMs >= MENDING_MS
  }
}
