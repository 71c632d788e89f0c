/**
 * Finds an order in which the REST handlers accept the calls that apply a configuration. It finds that order by trial, during the rehearsal:
 * the calls run against a copy of the configuration that is thrown away, and those that succeed are recorded for the real run.
 *
 * A restriction is a deny or a rule. It is created before the grants that it narrows, and removed after them, so that an interrupted run
 * never leaves a grant without its restriction.
 */

import { NOT_REHEARSED, type OperationCall } from '../../../protocol/rest/resources/section.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { matches } from '../../../protocol/runtime/glob.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { BoundSection, StoredResource } from './bound-section.js'
import type { FileEntry } from './entries.js'
import type { Operations } from './operations.js'

/** The work on one resource. */
export interface ResourceTask {
  section: BoundSection
  name: string
  /** The resource as the configuration file describes it; undefined: it is removed. */
  entry: FileEntry | undefined
  /** For a removal: the entry that demands it. undefined: it is pruned. */
  demandedBy?: FileEntry
  /** The resource as it exists; undefined: it is created. */
  stored: StoredResource | undefined
  /** The fields that are sent. */
  fields: string[]
  /** The calls that have not succeeded yet. */
  calls: OperationCall[]
  /** Why the first of these calls was refused, or was not sent. */
  refusal?: string | undefined
  /** The calls need another machine, which a confined rehearsal does not ask. */
  isUntried?: true
}

export interface RehearsedCall {
  task: ResourceTask
  call: OperationCall
}

/**
 * Runs the tasks, and returns the calls that succeeded, in order. A task that cannot be finished is left with its `refusal`. `spared` are
 * removals that are never run, so the restrictions on their resources stay, too. `beforePruning` runs after the demanded removals,
 * if others follow.
 */
export async function runTasks(
  tasks: ResourceTask[],
  spared: ResourceTask[],
  operations: Operations,
  by: string,
  beforePruning: () => Promise<void>,
): Promise<RehearsedCall[]> {
  const runner = new TaskRunner(tasks, spared, operations, by)

  // Resources are created and changed one section after another, with the restrictions of each section first.
  const described = tasks.filter((task) => !isRemoval(task))
  for (const section of new Set(described.map((task) => task.section))) {
    const own = described.filter((task) => task.section === section)
    await runner.settle([...own.filter(isRestriction), ...own.filter((task) => !isRestriction(task))])
  }
  // A refused task may have needed something from a later section.
  await runner.settle(described)
  if (!runner.hasRemovals) return runner.succeeded

  // Removals wait until nothing else can go on, and those of restrictions come last.
  const demanded = tasks.filter((task) => task.demandedBy && !isRestriction(task))
  if (demanded.length > 0) {
    await runner.settle([...described, ...demanded])
    if (tasks.some(isPruning)) await beforePruning()
  }
  await runner.settle(tasks.filter((task) => !(isRemoval(task) && isRestriction(task))))
  await runner.settle(tasks)
  return runner.succeeded
}

class TaskRunner {
  readonly succeeded: RehearsedCall[] = []
  readonly #operations: Operations
  readonly #by: string
  readonly #spared: ResourceTask[]
  /** All removals, including the spared ones. */
  readonly #removals: ResourceTask[]
  readonly #removalsByName: Map<string, ResourceTask>
  /** Tasks that failed because of another machine. They are not retried, since each attempt could wait for another timeout. */
  readonly #abandoned = new Set<ResourceTask>()

  constructor(tasks: ResourceTask[], spared: ResourceTask[], operations: Operations, by: string) {
    this.#operations = operations
    this.#by = by
    this.#spared = spared
    this.#removals = [...tasks.filter(isRemoval), ...spared]
    this.#removalsByName = new Map(this.#removals.map((task) => [`${nameSpaceOf(task.section)} ${task.name}`, task]))
  }

  get hasRemovals(): boolean {
    return this.#removals.length > 0
  }

  /** Retries refused tasks for as long as any call succeeds, since that call may have created what they need, or freed a name. */
  async settle(tasks: readonly ResourceTask[]): Promise<void> {
    let countBefore: number
    do {
      countBefore = this.succeeded.length
      for (const task of tasks) if (isUnfinished(task) && !this.#abandoned.has(task)) await this.#attempt(task)
    } while (this.succeeded.length > countBefore)
  }

  /** Sends the task's remaining calls until one is refused. */
  async #attempt(task: ResourceTask): Promise<void> {
    const { section, stored, calls } = task
    task.refusal =
      isRemoval(task) && stored
        ? (this.#whyRestrictionStays(task) ?? (await section.declared.whyKept?.(stored.values, this.#by)))
        : undefined
    if (task.refusal) return
    try {
      for (const call of [...calls]) {
        if (pace.isDue) await pace.rest()
        await this.#operations.change(call)
        this.succeeded.push({ task, call })
        calls.shift()
      }
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (error.code === NOT_REHEARSED) task.isUntried = true
      else task.refusal = error.message.replace(/^The body is not right\. /, '')
      if (error.kind === 'unavailable' || error.kind === 'upstream') this.#abandoned.add(task)
    }
  }

  /** A restriction must stay while it restricts a resource whose removal is spared or has not succeeded. undefined: it may be removed. */
  #whyRestrictionStays(task: ResourceTask): string | undefined {
    const targetRemovals = targetsOf(task)
      ?.map(([section, name]) => (typeof name === 'string' ? this.#removalOf(section, name) : undefined))
      .filter((removal) => removal !== undefined)
    // A restriction has no effect any more once one of the resources that it names is gone.
    const kept = targetRemovals?.every(isUnfinished) ? targetRemovals[0] : undefined
    if (!kept) return undefined
    const remedy = this.#spared.includes(kept) ? '. To prune it all the same, add --lift' : ''
    return `It restricts the ${kept.section.title(kept.name)}, which is kept${remedy}`
  }

  /** If `name` is a pattern, returns the first unfinished removal that it matches. */
  #removalOf(section: string, name: string): ResourceTask | undefined {
    if (!name.includes('*')) return this.#removalsByName.get(`${section} ${name}`)
    return this.#removals.find(
      (one) => isUnfinished(one) && nameSpaceOf(one.section) === section && matches(name, one.name),
    )
  }
}

/** Returns the candidates that a deny or a rule among `others` restricts or protects, by name or by pattern. */
export function namedAmong<T extends Pick<ResourceTask, 'section' | 'name'>>(
  candidates: readonly T[],
  others: readonly ResourceTask[],
  relation: 'restricts' | 'protects',
): T[] {
  const named = others.flatMap(({ section, stored }) => section.declared[relation]?.(stored?.values ?? {}) ?? [])
  const keys = new Set(named.flatMap(([section, name]) => (typeof name === 'string' ? `${section} ${name}` : [])))
  const patterns = [...keys].filter((key) => key.includes('*'))
  return candidates.filter(({ section, name }) => {
    const key = `${nameSpaceOf(section)} ${name}`
    return keys.has(key) || patterns.some((pattern) => matches(pattern, key))
  })
}

function nameSpaceOf({ declared }: ResourceTask['section']): string {
  return declared.namedAs ?? declared.name
}

function isRemoval({ entry }: ResourceTask): boolean {
  return !entry
}

export function isPruning({ entry, demandedBy }: ResourceTask): boolean {
  return !entry && !demandedBy
}

function isUnfinished({ calls }: ResourceTask): boolean {
  return calls.length > 0
}

function isRestriction(task: ResourceTask): boolean {
  return targetsOf(task) !== undefined
}

/** The resources that the task's deny or rule restricts; undefined: its resource is no restriction. */
function targetsOf({ section, entry, stored }: ResourceTask): [section: string, name: unknown][] | undefined {
  return section.declared.restricts?.(entry?.values ?? stored?.values ?? {})
}
