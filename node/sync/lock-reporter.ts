/** Tells the primary how much of a lock file this node holds, and fetches it if the primary says so. */

import type { Position } from '../../protocol/contract/records/changes.js'
import { type LockReport, lockQuestionShape, locksIn } from '../../protocol/contract/wire/lock-survey.js'
import { type LockSurveyParts, surveyLocks } from '../../protocol/registry/lock-files/survey.js'
import { abortable } from '../../protocol/runtime/abortable.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PrimaryLink } from '../link/link.js'

export interface LockReporterOptions extends LockSurveyParts {
  node: string
  link: Pick<PrimaryLink, 'json'>
  /** Resolves when this node has applied the log up to a position, or after the timeout. */
  reached: (position: Position, timeoutMs: number) => Promise<unknown>
  onError: (error: unknown) => void
}

const DEADLINE_MS = 30_000
const CATCH_UP_MS = 10_000
/** Surveys at a time; further ones remain without an answer. */
const AT_ONCE = 16

export class LockReporter {
  readonly #options: LockReporterOptions
  readonly #stop = new AbortController()
  /** The key is the id of the survey, since a notice may arrive more than once. */
  readonly #running = new Map<string, Promise<void>>()

  constructor(options: LockReporterOptions) {
    this.#options = options
  }

  /** Handles a notice from the feed. */
  receive(notice: Record<string, unknown>): void {
    const asked = locksIn(notice)
    if (!asked?.nodes.includes(this.#options.node) || this.#running.size >= AT_ONCE) return
    if (this.#running.has(asked.id)) return
    const running = this.#answer(asked.id)
      .catch((error: unknown) => {
        if (!this.#stop.signal.aborted) this.#options.onError(error)
      })
      .finally(() => this.#running.delete(asked.id))
    this.#running.set(asked.id, running)
  }

  async close(): Promise<void> {
    this.#stop.abort()
    await Promise.all(this.#running.values())
  }

  async #answer(id: string): Promise<void> {
    const { link, reached } = this.#options
    const path = `/fleet/v1/locks/${id}`
    const question = lockQuestionShape.parse(await link.json('GET', path, undefined, deadline(DEADLINE_MS)))
    const tell = (report: LockReport) => link.json('PUT', path, report, deadline(DEADLINE_MS))
    if (question.position) await abortable(reached(question.position, CATCH_UP_MS), this.#stop.signal)
    try {
      for await (const report of surveyLocks(this.#options, question, this.#stop.signal)) await tell(report)
    } catch (error) {
      if (!(error instanceof RegistryError) || this.#stop.signal.aborted) throw error
      const { message: problem } = error
      await tell({ done: 0, held: 0, fetchedBytes: 0, missing: [], isComplete: true, problem })
    }
  }
}
