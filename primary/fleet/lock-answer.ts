/** Turns the reports of one node into a stream of the states of versions, for a client that waits for them. */

import { type LockQuestion, type LockReport, MAX_REPORT_BYTES } from '../../protocol/contract/wire/lock-survey.js'
import { versionKey } from '../../protocol/format/lock-file.js'
import type { LockedVersionState } from '../../protocol/registry/lock-files/holding.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Pulse } from '../../protocol/runtime/pulse.js'

const NOTICE_MS = 2_000
const SILENCE_MS = 30_000
/** A node of an earlier version reports nothing while it fetches a large file. */
const EARLIER_SILENCE_MS = 600_000
/** How a node of an earlier version words a file with another hash. */
const DIFFERS = /^(.*): (It has other bytes than the lock file says \(sha256 \w+\))$/

export class LockAnswer {
  readonly node: string
  readonly #question: LockQuestion
  readonly #nowMs: () => number
  readonly #pulse = new Pulse()
  readonly #states: LockedVersionState[] = []
  #received = 0
  #characters = 0
  #isTaken = false
  #newest: LockReport | undefined
  #heardMs: number

  /** The question has at most `MAX_NAMED` versions. */
  constructor(node: string, question: LockQuestion, nowMs: () => number) {
    this.node = node
    this.#question = { ...question, withStates: true }
    this.#nowMs = nowMs
    this.#heardMs = nowMs()
  }

  takeQuestion(): LockQuestion {
    this.#isTaken = true
    return this.#question
  }

  /** Ignores what follows the last report. A node that reports too much has failed. */
  report(report: LockReport): void {
    if (this.#newest?.isComplete) return
    const isSummary = report.isComplete && report.problem === undefined
    const states = report.states ?? (isSummary ? statesFromSummary(this.#question, report) : [])
    this.#received += states.length
    this.#characters += JSON.stringify(states).length
    const isTooMuch = this.#received > this.#question.locked.length || this.#characters > MAX_REPORT_BYTES
    if (!isTooMuch) this.#states.push(...states)
    this.#newest = isTooMuch ? { ...report, isComplete: true, problem: 'The node reports too much' } : report
    this.#heardMs = this.#nowMs()
    this.#pulse.beat()
  }

  /** `notify` is repeated until the node takes the question, since notices can be lost. Throws `unavailable` if the node fails. */
  async *states(notify: () => void, signal: AbortSignal): AsyncGenerator<LockedVersionState, void, undefined> {
    while (!this.#newest?.isComplete || this.#states.length > 0) {
      signal.throwIfAborted()
      if (this.#states.length > 0) {
        yield* this.#states.splice(0)
        continue
      }
      const allowedMs = this.#isTaken && !this.#newest?.states ? EARLIER_SILENCE_MS : SILENCE_MS
      if (this.#nowMs() - this.#heardMs > allowedMs) throw new RegistryError('unavailable', 'The node does not answer')
      const woken = this.#pulse.next({ signal, timeoutMs: NOTICE_MS })
      if (!this.#isTaken) notify()
      await woken
    }
    if (this.#newest.problem !== undefined) throw new RegistryError('unavailable', this.#newest.problem)
    if (this.#received < this.#question.locked.length)
      throw new RegistryError('unavailable', 'The node has left out some versions')
  }
}

/** A node of an earlier version names the incomplete versions, with a sentence about the first missing file of each. */
function statesFromSummary({ locked }: LockQuestion, { missing }: LockReport): LockedVersionState[] {
  const sentences = new Map(missing.map((one) => [versionKey(one), one.reason]))
  return locked.map(({ package: name, version }): LockedVersionState => {
    const named = { package: name, version }
    const reason = sentences.get(versionKey(named))?.slice(`${name} ${version}: `.length)
    if (reason === undefined) return { ...named, files: [{ name, state: 'held' }] }
    const [, file, why] = DIFFERS.exec(reason) ?? []
    if (file && why) return { ...named, files: [{ name: file, state: 'differs', reason: why }] }
    return { ...named, files: [], reason }
  })
}
