/** Runs the calls of a rehearsal in an order that the handlers accept, and records that order. */
import { RegistryError } from '../../../protocol/errors.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { OperationCall } from '../../../protocol/resources/section.js'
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
 * until nothing else can go on, and each section is settled before the next one begins.
 */
export async function runTasks(tasks: ResourceTask[], operations: Operations, by: string): Promise<RehearsedCall[]> {
  const journal: RehearsedCall[] = []
  /** Tasks that failed because of another machine, which would only cost another deadline. */
  const hopeless = new Set<ResourceTask>()

  const attempt = async (task: ResourceTask) => {
    const { section, entry, stored, calls } = task
    task.refusal = !entry && stored ? await section.declared.whyKept?.(stored.values, by) : undefined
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
  for (const section of new Set(described.map((task) => task.section)))
    await settle(described.filter((task) => task.section === section))
  await settle(described)
  if (described.length < tasks.length) await settle(tasks)
  return journal
}
