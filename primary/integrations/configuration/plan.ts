/** Rehearses a configuration. The result is either its problems, or the calls that bring the registry to the described state. */

import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import type {
  ConfigurationChange,
  ConfigurationProblem,
  ConfigurationRequest,
} from '../../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { type BoundSection, isSameValue, type StoredResource } from './bound-section.js'
import { type Claims, claimOn, type ResourceClaim } from './claims.js'
import { differenceOf } from './difference.js'
import { FileEntries, type FileEntry, problemOf, type StoredState, spelledSecrets } from './entries.js'
import { pair, unknownMentions } from './pairing.js'
import { type ApplyTarget, readState } from './target.js'
import { namedAmong, type RehearsedCall, type ResourceTask, runTasks } from './tasks.js'

export class ApplyPlan {
  owner: string
  readonly problems: ConfigurationProblem[] = []
  readonly notes: string[] = []
  /** One for each entry, followed by the removals. */
  readonly tasks: ResourceTask[] = []
  readonly changes = new Map<ResourceTask, ConfigurationChange>()
  calls: RehearsedCall[] = []
  /** Resources that the file has not made and does not describe, and for which it has dropped a deny or a rule. */
  spared: ResourceTask[] = []
  readonly #request: ConfigurationRequest
  readonly #claims: Claims
  #claimed: ReadonlyMap<string, ResourceClaim> = new Map()

  constructor(request: ConfigurationRequest, claims: Claims) {
    this.owner = request.source
    this.#request = request
    this.#claims = claims
  }

  /** The claim from before this plan. */
  claimOn({ declared }: BoundSection, stored: StoredResource | undefined): ResourceClaim | undefined {
    return stored && claimOn(this.#claimed, declared.name, stored)
  }

  /** Files that begin to name their owner keep what they owned under their path. */
  owns(section: BoundSection, stored: StoredResource | undefined): boolean {
    const owner = this.claimOn(section, stored)?.owner
    return owner === this.owner || owner === this.#request.source
  }

  mayClaim({ section, stored }: ResourceTask): boolean {
    return this.#request.take_over || !this.claimOn(section, stored) || this.owns(section, stored)
  }

  async rehearse(target: ApplyTarget, by: string): Promise<void> {
    this.#claimed = await this.#claims.all()
    const before = await readState(target)
    const entries = new FileEntries(this.#request, before)
    await entries.read()
    this.problems.push(...entries.problems)
    if (this.problems.length > 0) return
    this.owner = entries.head.owner ?? this.owner

    const pairs = pair(entries.all, before, (section, stored) => this.owns(section, stored))
    for (const section of target.sections)
      for (const entry of entries.all.filter((one) => one.section === section)) {
        await this.#addEntry(entry, pairs.get(entry))
        if (pace.isDue) await pace.rest()
      }
    this.#addRemovals(before, new Set(pairs.values()), this.#request.prune || entries.head.prune === true)

    const faults = await faultsIn(target, [])
    const journal = await runTasks(this.tasks, this.spared, target.operations, by)
    for (const { section, name, entry, refusal } of this.tasks)
      if (refusal && entry) this.problems.push(problemOf(entry, refusal, fieldMeantBy(refusal, entry)))
      else if (refusal) this.notes.push(`The ${section.title(name)} is kept: ${refusal}`)
    if (this.problems.length > 0) return

    const after = journal.length === 0 ? before : await readState(target)
    await this.#compare(after, new Set(journal.map(({ task }) => task)))
    this.#refuseLosses(before, after)
    for (const fault of await faultsIn(target, entries.all))
      if (!faults.some(({ message }) => message === fault.message)) this.problems.push(fault)
    this.calls = journal.filter(({ task }) => this.changes.has(task))
  }

  async #addEntry(entry: FileEntry, stored: StoredResource | undefined): Promise<void> {
    const { section, name } = entry
    if (!stored && !section.declared.create) {
      this.notes.push(`The ${section.title(name)} is skipped: it does not exist, and a file cannot create it`)
      return
    }
    try {
      const changed = stored ? await this.#changedFields(entry, stored) : entry.values
      const fields = Object.keys(changed)
      const unset = entry.unset.find(({ path }) => fields.includes(String(path[0])))
      if (unset) throw new RegistryError('invalid', `${unset.sentence}, and this change needs it`)
      const calls = fields.length === 0 ? [] : section.callsFor(changed, stored?.values)
      this.tasks.push({ section, name, entry, stored, fields, calls })
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      this.problems.push(problemOf(entry, error.message, fieldMeantBy(error.message, entry)))
    }
  }

  /** A field that the file has never named stays as it is. One that it has stopped naming returns to its default. */
  async #changedFields(entry: FileEntry, stored: StoredResource): Promise<FieldValues> {
    const { section, name, values, unset } = entry
    const claim = this.claimOn(section, stored)
    const named = claim && this.owns(section, stored) ? claim.fields : []
    const dropped = named.filter((field) => !(field in values) && section.types.has(field))
    const defaults = dropped.map((field): [string, unknown] => [field, section.defaultOf(field, stored.values)])
    const changed: Record<string, unknown> = {}
    for (const [field, wanted] of [...Object.entries(values), ...defaults]) {
      const value = await this.#sparingMeasures(entry, stored, field, wanted)
      const holds = section.declared.fields?.[field]?.holds
      const isSame =
        holds && typeof value === 'string'
          ? claim?.fingerprints[field] === this.#claims.fingerprint(name, value) || (await holds(stored.values, value))
          : isSameValue(value, stored.values[field])
      if (!isSame) changed[field] = value
    }
    const isGiven = (field: string) => field in values && !unset.some(({ path }) => path[0] === field)
    return section.declared.amend?.(changed, values, stored.values, isGiven) ?? changed
  }

  /** The value to apply. It differs from the wanted one, with a note, if that would undo what somebody has done in an emergency. */
  async #sparingMeasures(
    { section, name }: FileEntry,
    stored: StoredResource,
    field: string,
    wanted: unknown,
  ): Promise<unknown> {
    const measure = this.#request.lift ? undefined : section.declared.measures?.[field]
    if (!measure) return wanted
    const recorded = this.owns(section, stored) ? this.claimOn(section, stored)?.measures : undefined
    const applied = recorded && { value: recorded[field] }
    const kept = await measure(field, { wanted, stored: stored.values[field], applied }, stored.values)
    if (!kept) return wanted
    this.notes.push(
      `The ${section.title(name)} keeps ${kept.words}, which was set outside of this file. Add that to the file, or undo it with --lift`,
    )
    return kept.value
  }

  #addRemovals(before: StoredState, described: ReadonlySet<StoredResource>, prunes: boolean): void {
    const dropped: Record<'made' | 'found', ResourceTask[]> = { made: [], found: [] }
    for (const [section, resources] of [...before].reverse())
      for (const stored of section.declared.remove ? resources : []) {
        if (described.has(stored) || !this.owns(section, stored)) continue
        const removal = removalOf(section, stored)
        const stays = (why: string) =>
          this.notes.push(`The ${section.title(stored.name)} is no longer described, ${why}`)
        const isMade = this.claimOn(section, stored)?.isMade
        dropped[isMade ? 'made' : 'found'].push(removal)
        if (!isMade) stays('and stays because the file did not make it')
        else if (!prunes) stays('and stays until it is pruned')
        else this.tasks.push(removal)
      }
    if (this.#request.lift) return
    const foreign = [...before].flatMap(([section, resources]) =>
      resources
        .filter((stored) => !described.has(stored) && !this.owns(section, stored))
        .map((stored) => ({ section, stored, name: stored.name })),
    )
    this.spared = [
      ...namedAmong(dropped.found, dropped.made, 'restricts'),
      ...namedAmong(foreign, dropped.made, 'protects').map(({ section, stored }) => removalOf(section, stored)),
    ]
  }

  async #compare(after: StoredState, called: ReadonlySet<ResourceTask>): Promise<void> {
    const entries = this.tasks.flatMap(({ entry }) => entry ?? [])
    const results = pair(entries, after, (section, stored) => this.owns(section, stored))
    const unknownIn = unknownMentions(after)
    for (const task of this.tasks) {
      if (pace.isDue) await pace.rest()
      const { section, entry, stored } = task
      const result = entry && results.get(entry)
      const change = called.has(task) ? differenceOf(task, result?.values) : undefined
      if (change) this.changes.set(task, change)
      if (!entry) continue
      const refuse = (sentence: string) => this.problems.push(problemOf(entry, sentence, fieldMeantBy(sentence, entry)))
      if (result) this.problems.push(...spelledSecrets(entry, result.values))
      else refuse('It would not exist afterwards: it repeats another entry, or needs something that is pruned')
      for (const title of entry.acceptsUnknown ? [] : unknownIn(section, entry.values))
        refuse(`There is no ${title}. If it comes later, add "unknown: accept"`)
      if (change && !this.mayClaim(task))
        refuse(`It belongs to ${this.claimOn(section, stored)?.owner}. Change it there, or apply with --take-over`)
    }
  }

  /** Handlers remove what depends on a resource, such as the grants of a user. Pruning must not reach that far. */
  #refuseLosses(before: StoredState, after: StoredState): void {
    if (this.tasks.every(({ entry }) => entry)) return
    const planned = new Set(this.tasks.map(({ stored }) => stored))
    for (const [section, resources] of before) {
      const { exported = (values: FieldValues) => values } = section.declared
      const left = new Set(after.get(section)?.map(({ name }) => name))
      for (const { name } of resources.filter(
        (one) => !left.has(one.name) && !planned.has(one) && exported(one.values),
      )) {
        const message = `Pruning would also remove the ${section.title(name)}, which ${this.owner} did not make. Remove that first`
        this.problems.push({ path: [], message })
      }
    }
  }
}

function removalOf(section: BoundSection, stored: StoredResource): ResourceTask {
  return { section, name: stored.name, entry: undefined, stored, fields: [], calls: section.removalOf(stored.values) }
}

async function faultsIn({ sections }: ApplyTarget, entries: readonly FileEntry[]): Promise<ConfigurationProblem[]> {
  const faults: ConfigurationProblem[] = []
  for (const section of sections) {
    const own = entries.filter((entry) => entry.section === section)
    const message = await section.declared.fault?.(own.map(({ values }) => values))
    if (message) faults.push({ document: own[0]?.document, path: [section.declared.name], message })
  }
  return faults
}

/** Handlers name no place, so a problem points to the one field whose name or value its sentence has, or else to the entry. */
function fieldMeantBy(sentence: string, { values, name }: FileEntry): string[] {
  const words = new Set<unknown>(sentence.split(/[\s,;:"]|\. /).filter((word) => word !== name && word !== ''))
  const meant = Object.keys(values).filter((field) => [field, values[field]].flat().some((word) => words.has(word)))
  return meant.length === 1 ? meant : []
}
