/** Runs the calls of a rehearsal in an order that the handlers accept, and records that order. */

import type { OperationCall } from '../../../protocol/rest/resources/section.js'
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
  /** undefined: the resource is pruned. */
  entry: FileEntry | undefined
  /** undefined: the resource is created. */
  stored: StoredResource | undefined
  /** The fields that are sent. */
  fields: string[]
  /** The calls that have not succeeded yet. */
  calls: OperationCall[]
  /** The answer to the first of them. */
  refusal?: string | undefined
}

export interface RehearsedCall {
  task: ResourceTask
  call: OperationCall
}

/**
 * A task that is refused is tried again as long as others succeed, since one of them may create what it needs or free a name. Removals wait
 * until nothing else can go on, and each section is settled before the next one begins. Denies come before the grants that they narrow and go
 * after them, in case the run is interrupted. `spared`: removals that are never run, and whose denies and rules therefore stay.
 */
export async function runTasks(
  tasks: ResourceTask[],
  spared: ResourceTask[],
  operations: Operations,
  by: string,
): Promise<RehearsedCall[]> {
  const journal: RehearsedCall[] = []
  /** Tasks that failed because of another machine, which would only cost another deadline. */
  const hopeless = new Set<ResourceTask>()

  const removals = [...tasks.filter(({ entry }) => !entry), ...spared]
  const removalsByName = new Map(removals.map((task) => [`${task.section.declared.name} ${task.name}`, task]))
  /** A pattern stands for the first kept resource that it matches. */
  const removalOf = (section: string, name: string): ResourceTask | undefined =>
    name.includes('*')
      ? removals.find((one) => one.calls.length > 0 && one.section.declared.name === section && matches(name, one.name))
      : removalsByName.get(`${section} ${name}`)
  const whyNeeded = (task: ResourceTask) => {
    const pruned = restrictedBy(task)
      ?.map(([section, name]) => (typeof name === 'string' ? removalOf(section, name) : undefined))
      .filter((other) => other !== undefined)
    // A restriction has no effect any more once one of the resources that it names is gone.
    const first = pruned?.every(({ calls }) => calls.length > 0) ? pruned[0] : undefined
    const remedy = first && spared.includes(first) ? '. To prune it all the same, add --lift' : ''
    return first && `It restricts the ${first.section.title(first.name)}, which is kept${remedy}`
  }

  const attempt = async (task: ResourceTask) => {
    const { section, entry, stored, calls } = task
    task.refusal =
      !entry && stored ? (whyNeeded(task) ?? (await section.declared.whyKept?.(stored.values, by))) : undefined
    try {
      for (const call of task.refusal ? [] : [...calls]) {
        if (pace.isDue) await pace.rest()
        await operations.change(call)
        journal.push({ task, call })
        calls.shift()
      }
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      task.refusal = error.message.replace(/^The body is not right\. /, '')
      if (error.kind === 'unavailable' || error.kind === 'upstream') hopeless.add(task)
    }
  }
  const settle = async (some: readonly ResourceTask[]) => {
    for (let done = -1; done < journal.length; ) {
      done = journal.length
      for (const task of some) if (task.calls.length > 0 && !hopeless.has(task)) await attempt(task)
    }
  }

  const described = tasks.filter(({ entry }) => entry)
  for (const section of new Set(described.map((task) => task.section))) {
    const own = described.filter((task) => task.section === section)
    await settle([...own.filter(restrictedBy), ...own.filter((task) => !restrictedBy(task))])
  }
  await settle(described)
  if (removals.length === 0) return journal
  await settle(tasks.filter((task) => task.entry || !restrictedBy(task)))
  await settle(tasks)
  return journal
}

/** The candidates whose resources a deny or a rule among `others` names. */
export function namedAmong<T extends Pick<ResourceTask, 'section' | 'name'>>(
  candidates: readonly T[],
  others: readonly ResourceTask[],
  relation: 'restricts' | 'protects',
): T[] {
  const named = others.flatMap(({ section, stored }) => section.declared[relation]?.(stored?.values ?? {}) ?? [])
  const keys = new Set(named.flatMap(([section, name]) => (typeof name === 'string' ? `${section} ${name}` : [])))
  const patterns = [...keys].filter((key) => key.includes('*'))
  return candidates.filter(({ section, name }) => {
    const key = `${section.declared.name} ${name}`
    return keys.has(key) || patterns.some((pattern) => matches(pattern, key))
  })
}

function restrictedBy({ section, entry, stored }: ResourceTask): [section: string, name: unknown][] | undefined {
  return section.declared.restricts?.(entry?.values ?? stored?.values ?? {})
}
