/**
 * Surveys about lock files: each asks some machines how much of one lock file they hold, or makes them fetch it, and collects their
 * reports. A node that never reports runs an older release, or is not connected. Only the newest surveys are kept, in memory.
 */
import { randomUUID } from 'node:crypto'
import { RegistryError } from '../../protocol/errors.js'
import type { UncheckedEntry } from '../../protocol/lock-files/lock-file.js'
import type { LockNotice, LockQuestion, LockReport } from '../../protocol/wire/lock-survey.js'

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
    const notice = { id: survey.id, nodes: survey.places.map(({ id }) => id) }
    for (const tell of this.#nodes) tell(notice)
    return survey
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
    const { places, question } = this.get(id)
    if (places.some((place) => place.id === node)) return question
    throw new RegistryError('missing', 'This node is not asked')
  }

  report(node: string, id: string, report: LockReport): void {
    this.questionFor(node, id)
    this.get(id).reports.set(node, report)
  }
}
