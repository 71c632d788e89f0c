/**
 * Surveys about lock files: each asks some machines how much of one lock file they hold, or makes them fetch it, and collects their
 * reports. A node that never reports runs an older version, or is not connected. Only the newest surveys are kept, in memory.
 * This is the only way in which a node is asked on behalf of somebody at the primary, so no node needs an address that others can reach.
 */
import { randomUUID } from 'node:crypto'
import type { LockNotice, LockQuestion, LockReport } from '../../protocol/contract/wire/lock-survey.js'
import type { UncheckedEntry } from '../../protocol/format/lock-file.js'
import type { LockedVersionState } from '../../protocol/registry/lock-files/holding.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { LockAnswer } from './lock-answer.js'

type NotifyNode = (notice: LockNotice) => void

export interface SurveyedPlace {
  /** Id of the node; 'primary' for the primary itself. */
  id: string
  name: string
  site: string | undefined
}

export interface LockSurvey {
  id: string
  startedAtMs: number
  question: LockQuestion
  /** Dependencies that do not come from a registry. */
  elsewhere: readonly string[]
  /** No machine is asked about these entries, and they are missing everywhere. */
  unchecked: readonly UncheckedEntry[]
  places: readonly SurveyedPlace[]
  /** The key is the id of the place. */
  reports: Map<string, LockReport>
}

const KEPT = 20

export class LockSurveys {
  readonly #nodes = new Set<NotifyNode>()
  readonly #kept = new Map<string, LockSurvey>()
  readonly #awaited = new Map<string, LockAnswer>()

  /** Adds a connected node. Returns the function that removes it. */
  listen(tell: NotifyNode): () => void {
    this.#nodes.add(tell)
    return () => this.#nodes.delete(tell)
  }

  start(draft: Omit<LockSurvey, 'id' | 'reports'>): LockSurvey {
    const survey = { ...draft, id: randomUUID(), reports: new Map<string, LockReport>() }
    this.#kept.set(survey.id, survey)
    const [oldest] = this.#kept.keys()
    if (this.#kept.size > KEPT && oldest !== undefined) this.#kept.delete(oldest)
    this.#notify({ id: survey.id, nodes: survey.places.map(({ id }) => id) })
    return survey
  }

  /** Surveys one node for a client that waits. The survey is not listed, and ends when the client leaves. */
  async *follow(answer: LockAnswer, signal: AbortSignal): AsyncGenerator<LockedVersionState, void, undefined> {
    const id = randomUUID()
    this.#awaited.set(id, answer)
    try {
      yield* answer.states(() => this.#notify({ id, nodes: [answer.node] }), signal)
    } finally {
      this.#awaited.delete(id)
    }
  }

  isFollowed(id: string): boolean {
    return this.#awaited.has(id)
  }

  /** The newest comes first. */
  list(): LockSurvey[] {
    return [...this.#kept.values()].reverse()
  }

  /** Throws `missing`. */
  get(id: string): LockSurvey {
    const survey = this.#kept.get(id)
    if (!survey) throw new RegistryError('missing', 'There is no such survey, or it is too old')
    return survey
  }

  /** The question, for one of the nodes that are asked. Throws `missing`. */
  questionFor(node: string, id: string): LockQuestion {
    const answer = this.#awaited.get(id)
    if (answer?.node === node) return answer.takeQuestion()
    const { places, question } = this.get(id)
    if (places.some((place) => place.id === node)) return question
    throw new RegistryError('missing', 'This node is not asked')
  }

  report(node: string, id: string, report: LockReport): void {
    this.questionFor(node, id)
    const answer = this.#awaited.get(id)
    if (answer) answer.report(report)
    else this.get(id).reports.set(node, { ...report, states: undefined })
  }

  #notify(notice: LockNotice): void {
    for (const tell of this.#nodes) tell(notice)
  }
}
