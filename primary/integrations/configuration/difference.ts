/**
 * Describes what a run has done, by comparing the registry's own words before and after. That includes the resources that no entry names,
 * which handlers create, change or remove as a consequence. Secrets are hidden.
 */
import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import type { ConfigurationChange } from '../../../protocol/rest/shapes/configuration.js'
import { type BoundSection, isBlank, isSameValue, type StoredResource } from './bound-section.js'
import type { StoredState } from './entries.js'
import { pair } from './pairing.js'
import { HIDDEN, replacedAt } from './references.js'
import type { ResourceTask } from './tasks.js'

/** A change of a resource for which the run has no task. */
export interface Consequence {
  section: BoundSection
  /** undefined: it is created. */
  stored: StoredResource | undefined
  change: ConfigurationChange
}

type ComparedResource = Pick<ResourceTask, 'section' | 'name' | 'stored'> &
  Partial<Pick<ResourceTask, 'entry' | 'fields'>>

export class StateDifference {
  /** The resource of each task afterwards. A task whose resource is gone is missing. */
  readonly results = new Map<ResourceTask, StoredResource>()
  readonly #before: StoredState
  readonly #successors = new Map<StoredResource, StoredResource>()
  readonly #added = new Map<BoundSection, StoredResource[]>()
  readonly #tasks: readonly ResourceTask[]
  /** The resources afterwards, by their titles. */
  readonly #remaining = new Map<string, StoredResource>()

  constructor(before: StoredState, after: StoredState, tasks: readonly ResourceTask[]) {
    this.#before = before
    this.#tasks = tasks
    const identityOf = ({ name, instance }: StoredResource) => `${instance}\0${name}`
    for (const [section, resources] of after) {
      const earlier = new Map(before.get(section)?.map((one) => [identityOf(one), one]))
      const added: StoredResource[] = []
      for (const stored of resources) {
        this.#remaining.set(section.title(stored.name), stored)
        const same = earlier.get(identityOf(stored))
        if (same) this.#successors.set(same, stored)
        else added.push(stored)
      }
      this.#added.set(section, added)
    }
    const successorOf = ({ stored }: ResourceTask) => stored && this.#successors.get(stored)
    const homeless = tasks.flatMap((task) => (task.entry && !successorOf(task) ? task.entry : []))
    const created = pair(homeless, this.#added, () => false)
    for (const task of tasks) {
      const result = successorOf(task) ?? (task.entry && created.get(task.entry))
      if (result) this.results.set(task, result)
    }
  }

  /** undefined: nothing has changed, for example because the file only spells a value differently. */
  changeOf(task: ResourceTask): ConfigurationChange | undefined {
    const change = changeOf(task, this.results.get(task)?.values)
    const namesake = change?.action === 'remove' && this.#remaining.get(task.section.title(task.name))
    if (!namesake) return change
    // Two grants can have one name, so a removal shows what tells its resource from the one that stays.
    const own = changeOf(task, namesake.values)?.fields.filter(({ before }) => before !== null) ?? []
    return { ...change, fields: own.map((field) => ({ ...field, after: null })) }
  }

  /** Resources that an export leaves out, such as a group that exists only while somebody is in it, are no configuration. */
  consequences(): Consequence[] {
    const planned = new Set([...this.#tasks.map(({ stored }) => stored), ...this.results.values()])
    const found: Consequence[] = []
    for (const [section, resources] of this.#before) {
      const { exported = (values: FieldValues) => values } = section.declared
      const compare = (stored: StoredResource | undefined, result: StoredResource | undefined) => {
        const known = stored ?? result
        if (!known || stored === result || planned.has(known)) return
        const change = changeOf({ section, name: known.name, stored }, result?.values)
        if (change && [stored, result].some((one) => one && exported(one.values)))
          found.push({ section, stored, change: { ...change, is_consequence: true } })
      }
      for (const stored of resources) compare(stored, this.#successors.get(stored))
      for (const result of this.#added.get(section) ?? []) compare(undefined, result)
    }
    return found
  }
}

/** For a run that has stopped half way: whether the registry shows the change. */
export function hasHappened({ action, section, name, fields }: ConfigurationChange, state: StoredState): boolean {
  const [, resources = []] = [...state].find(([{ declared }]) => declared.name === section) ?? []
  const found = resources.find((one) => one.name === name)
  if (!found || action === 'remove') return !found && action === 'remove'
  return action === 'create' || fields.some(({ field, after }) => isSameValue(found.values[field], after))
}

function changeOf(resource: ComparedResource, after: FieldValues | undefined): ConfigurationChange | undefined {
  const { section, name, entry, stored, fields: sent = [] } = resource
  const { declared } = section
  const named = { section: declared.name, noun: declared.noun, name }
  if (!after) return { action: 'remove', ...named, fields: [] }

  const before = stored?.values ?? {}
  const isSet = (field: string) =>
    !isBlank(after[field]) &&
    after[field] !== '' &&
    !declared.key.includes(field) &&
    (sent.includes(field) || (after[field] !== false && !isSameValue(after[field], section.defaultOf(field, after))))
  const isHeld = (field: string) => declared.fields?.[field]?.holds !== undefined
  const changed = [...new Set([...(stored ? [] : sent), ...section.comparedFields])].filter((field) =>
    isHeld(field) ? sent.includes(field) : stored ? !isSameValue(before[field], after[field]) : isSet(field),
  )
  if (stored && changed.length === 0) return undefined

  const secrets = [before, after].flatMap((values) => section.hiddenIn(values)).map((path) => path.split('.'))
  const [old, now] = [before, after].map((values) =>
    [...secrets, ...(entry?.referenced ?? [])].reduce((shown, path) => replacedAt(shown, path, HIDDEN), values),
  )
  const fields = changed.map((field) =>
    isHeld(field)
      ? { field, before: stored ? HIDDEN : null, after: HIDDEN }
      : { field, before: old?.[field] ?? null, after: now?.[field] ?? null },
  )
  return { action: stored ? 'update' : 'create', ...named, fields }
}
