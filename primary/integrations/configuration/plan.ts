/** Rehearses a configuration. The result is either its problems, or the calls that bring the registry to the described state. */

import type { FieldValues } from '../../../protocol/rest/resources/section.js'
import type {
  ConfigurationChange,
  ConfigurationProblem,
  ConfigurationRequest,
} from '../../../protocol/rest/shapes/configuration.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { isSameValue, type StoredResource } from './bound-section.js'
import type { Claims, ResourceClaim } from './claims.js'
import { type Consequence, StateDifference } from './difference.js'
import { FileEntries, type FileEntry, MOST_PROBLEMS, problemOf, type StoredState, spelledSecrets } from './entries.js'
import { exportOwners } from './export-owners.js'
import { supersededClaims } from './left-over.js'
import { belongsTo, Ownership } from './ownership.js'
import { pair, unknownMentions, unmatchedAbsences } from './pairing.js'
import { pathOwner } from './path-owner.js'
import { Removals } from './removals.js'
import { type ApplyTarget, readState } from './target.js'
import { isPruning, type RehearsedCall, type ResourceTask, runTasks } from './tasks.js'

const MOST_NAMED = 10

export class ApplyPlan {
  ownership: Ownership
  readonly problems: ConfigurationProblem[] = []
  readonly notes: string[] = []
  /** One for each entry, followed by the removals. */
  readonly tasks: ResourceTask[] = []
  readonly changes = new Map<ResourceTask, ConfigurationChange>()
  consequences: Consequence[] = []
  calls: RehearsedCall[] = []
  /** Resources that the file has not made and does not describe, and for which it has dropped a deny or a rule. */
  spared: ResourceTask[] = []
  leftOver: readonly ResourceTask[] = []
  superseded: ReadonlyMap<StoredResource, ResourceClaim> = new Map()
  absent: readonly FileEntry[] = []
  readonly #request: ConfigurationRequest
  readonly #claims: Claims

  constructor(request: ConfigurationRequest, claims: Claims) {
    this.ownership = new Ownership(request, new Map())
    this.#request = request
    this.#claims = claims
  }

  async rehearse(target: ApplyTarget, by: string): Promise<void> {
    const { notes, problems } = this
    const claimed = await this.#claims.all()
    const before = await readState(target)
    const entries = new FileEntries(this.#request, before)
    await entries.read()
    problems.push(...entries.problems)
    if (problems.length > 0) return
    const listed = [...entries.all, ...entries.absent]
    const path = pathOwner(this.#request.source, claimed, before, listed)
    const ownership = new Ownership(
      this.#request,
      claimed,
      entries.head.owner,
      exportOwners(claimed, before, listed),
      path,
    )
    const superseded = supersededClaims(claimed, before)
    this.superseded = superseded
    this.ownership = ownership
    this.absent = entries.absent
    if (ownership.namesake) {
      const { name, source } = ownership.namesake
      const message = `${source} was applied as ${name} too, and describes other resources. Give this file its own "owner: NAME". If it is the same file, apply with --take-over`
      problems.push({ path: [], message })
      return
    }

    const prunes = this.#request.prune || entries.head.prune === true
    const { lift: lifts, take_over: takesOver } = this.#request
    const removals = new Removals({ entries, ownership, superseded, prunes, lifts, takesOver, notes, problems })
    const pairs = pair(entries.all, before, (section, stored) => ownership.owns({ section, stored }))
    for (const section of target.sections)
      for (const entry of entries.all.filter((one) => one.section === section)) {
        await this.#addEntry(entry, pairs.get(entry), removals)
        if (pace.isDue) await pace.rest()
      }
    removals.plan(before, new Set(pairs.values()))
    for (const task of removals.tasks) this.tasks.push(task)
    this.spared = removals.spared
    this.leftOver = removals.leftOver

    const faults = await faultsIn(target, [])
    let unpruned = before
    const journal = await runTasks(this.tasks, this.spared, target.operations, by, async () => {
      unpruned = await readState(target)
    })
    this.#reportRefusals()
    if (problems.length > 0) return

    const untried = this.tasks.filter(({ isUntried }) => isUntried)
    const after = withUntried(journal.length === 0 ? before : await readState(target), untried)
    const difference = new StateDifference(before, after, this.tasks)
    await this.#compare(difference, after, new Set([...journal.map(({ task }) => task), ...untried]))
    this.consequences = difference.consequences()
    this.#checkConsequences(unpruned)
    const results = new Map([...difference.results].flatMap(([{ entry }, one]) => (entry ? [[one, entry]] : [])))
    removals.checkCompleteness(after, results)
    const tried = entries.all.filter((entry) => !untried.some((task) => task.entry === entry))
    for (const fault of await faultsIn(target, tried))
      if (!faults.some(({ message }) => message === fault.message)) problems.push(fault)
    this.#noteLimits(entries.uncompared)
    if (prunes && entries.head.owner !== undefined)
      this.#noteList('Files without an owner were applied from this path, and keep these', ownership.othersAtPath)
    this.#noteList(
      'Complete grants do not control these, which also give access and are not described',
      removals.uncontrolled(after, results, by),
    )
    this.#noteList(
      'These do not exist, so there is nothing to remove',
      await unmatchedAbsences(entries.absent, before, new Set(pairs.values())),
    )

    // A consequence does not tell which call has caused it, so then even those without a change of their own are repeated.
    const hasConsequences = this.consequences.length > 0 || this.changes.values().some((one) => one.is_consequence)
    this.calls = journal.filter(({ task }) => hasConsequences || this.changes.has(task))
  }

  /** Whether the task adopts a resource that existed before, so that pruning may remove it later. */
  adopts(task: ResourceTask): boolean {
    const { section, entry, stored } = task
    if (!entry?.adopts || !stored || !section.declared.remove) return false
    return this.ownership.otherOwnerOf(task) === undefined && !this.ownership.claimOn(task)?.isMade
  }

  async #addEntry(entry: FileEntry, stored: StoredResource | undefined, removals: Removals): Promise<void> {
    const { section, name, completes } = entry
    this.ownership.noteDescribed({ section, stored })
    const owner = completes && this.ownership.otherOwnerOf({ section, stored })
    if (owner !== undefined)
      this.problems.push(
        problemOf(
          entry,
          `Only its owner can declare its ${completes?.declared.name} complete, and it ${belongsTo(owner)}`,
        ),
      )
    if (!stored && !section.declared.create) {
      this.notes.push(`The ${section.title(name)} is skipped: it does not exist, and a file cannot create it`)
      return
    }
    try {
      const completed = completes ?? (stored && removals.completerOf(section, stored)?.completes)
      const implied = completed?.declared.completion?.alsoCompared[section.declared.name] ?? []
      const changed = stored ? await this.#changedFields(entry, stored, implied) : entry.values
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

  /** A field that the file has never named stays as it is. One that it has stopped naming returns to its default, like the `implied` ones. */
  async #changedFields(entry: FileEntry, stored: StoredResource, implied: readonly string[]): Promise<FieldValues> {
    const { section, name, values, unset } = entry
    const claim = this.ownership.claimOn({ section, stored })
    const named = claim && this.ownership.owns({ section, stored }) ? claim.fields : []
    const dropped = [...named, ...implied.filter((field) => field in stored.values)].filter(
      (field) => !(field in values) && section.types.has(field),
    )
    const defaults = dropped.map((field): [string, unknown] => [field, section.defaultOf(field, stored.values)])
    const changed: Record<string, unknown> = {}
    for (const [field, wanted] of [...Object.entries(values), ...defaults]) {
      const value = await this.#sparingMeasures(entry, stored, field, wanted)
      const holds = section.declared.fields?.[field]?.holds
      if (holds && section.isConfined) continue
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
    const { ownership } = this
    const recorded = ownership.owns({ section, stored }) ? ownership.claimOn({ section, stored })?.measures : undefined
    const applied = recorded && { value: recorded[field] }
    const kept = await measure(field, { wanted, stored: stored.values[field], applied }, stored.values)
    if (!kept) return wanted
    this.notes.push(
      `The ${section.title(name)} keeps ${kept.words}, which was set outside of this file. Add that to the file, or undo it with --lift`,
    )
    return kept.value
  }

  #reportRefusals(): void {
    for (const { section, name, entry, demandedBy, refusal } of this.tasks) {
      if (!refusal) continue
      if (entry) this.problems.push(problemOf(entry, refusal, fieldMeantBy(refusal, entry)))
      else if (!demandedBy) this.notes.push(`The ${section.title(name)} is kept: ${refusal}`)
      else {
        const subject = demandedBy.section === section ? 'It' : `The ${section.title(name)}`
        this.problems.push(problemOf(demandedBy, `${subject} cannot be removed: ${refusal}`))
      }
    }
  }

  async #compare(difference: StateDifference, after: StoredState, called: ReadonlySet<ResourceTask>): Promise<void> {
    const unknownIn = unknownMentions(after)
    for (const task of this.tasks) {
      if (pace.isDue) await pace.rest()
      if (this.problems.length > MOST_PROBLEMS) return
      const { section, entry, demandedBy } = task
      const result = difference.results.get(task)
      const change = called.size === 0 ? undefined : difference.changeOf(task)
      if (change) this.changes.set(task, called.has(task) ? change : { ...change, is_consequence: true })
      if (demandedBy && result) this.problems.push(problemOf(demandedBy, 'It would still exist, because it is in use'))
      if (!entry) continue
      const refuse = (sentence: string, advice = '') =>
        this.problems.push(problemOf(entry, sentence + advice, fieldMeantBy(sentence, entry)))
      if (result) this.problems.push(...spelledSecrets(entry, result.values))
      else refuse('It would not exist afterwards: it repeats another entry, or needs something that is removed')
      for (const { title, meant } of entry.acceptsUnknown ? [] : unknownIn(section, entry.values)) {
        const similar = meant()
        const suggestion = similar === undefined ? '' : ` Did you mean ${similar}?`
        refuse(`There is no ${title}`, `.${suggestion} If it comes later, add "unknown: accept"`)
      }
      const owner = change && this.ownership.otherOwnerOf(task)
      if (owner !== undefined) refuse(`It ${belongsTo(owner)}`)
    }
  }

  /**
   * A consequence must not reach the resource of another owner. Pruning, which names nothing, must not even take along what has no owner, such
   * as a grant that somebody gave to a pruned user. `unpruned`: the state after the removals that the files demand.
   */
  #checkConsequences(unpruned: StoredState): void {
    const prunes = this.tasks.some(isPruning)
    for (const consequence of this.consequences) {
      const { section, stored, change } = consequence
      const title = section.title(change.name)
      const owner = this.ownership.otherOwnerOf(consequence)
      const isSame = ({ name, instance }: StoredResource) => name === stored?.name && instance === stored.instance
      const refuse = (message: string) => this.problems.push({ path: [], message })
      if (prunes && change.action === 'remove' && unpruned.get(section)?.some(isSame))
        refuse(`Pruning would also remove the ${title}, which ${this.ownership.owner} did not make. Remove that first`)
      else if (owner !== undefined) {
        const fields = change.fields.map(({ field }) => field).join(', ')
        const what = change.action === 'remove' ? 'remove' : `change ${fields} of`
        refuse(`Applying would also ${what} the ${title}, which ${belongsTo(owner)}`)
      }
    }
  }

  /** Adds the notes on what the difference does not show. */
  #noteLimits(uncompared: readonly string[]): void {
    const adopted = this.tasks.filter((task) => this.adopts(task)).map(({ section, name }) => section.title(name))
    this.#noteList('The files adopt these, so pruning may remove them later', adopted)
    for (const { name } of this.ownership.unreplaced)
      this.notes.push(
        `An earlier export was applied from this path as ${name}, and keeps its other resources. To replace it, apply with --owner ${name}`,
      )
    for (const { name, source } of this.ownership.overlapped)
      this.notes.push(
        `An earlier export was applied from ${source} as ${name}, and keeps its resources. To replace it, apply with --owner ${name}`,
      )
    const foreign = this.tasks.flatMap((task) => {
      const owner = task.entry?.adopts ? this.ownership.otherOwnerOf(task) : undefined
      return owner === undefined ? [] : `${task.section.title(task.name)} (${owner})`
    })
    this.#noteList('These have other owners, so only --take-over would adopt them', foreign)
    this.#noteList('This token cannot compare secrets, so a change of these is not shown', uncompared)
    for (const { section, name } of this.tasks.filter(({ isUntried }) => isUntried))
      this.notes.push(`The ${section.title(name)} was not checked, because this token cannot have it fetched`)
  }

  #noteList(sentence: string, names: readonly string[]): void {
    const more = names.length - MOST_NAMED
    if (names.length > 0)
      this.notes.push(`${sentence}: ${names.slice(0, MOST_NAMED).join(', ')}${more > 0 ? ` and ${more} more` : ''}`)
  }
}

/** Assumes that the tasks which were not tried would do what their entries say. */
function withUntried(state: StoredState, untried: readonly ResourceTask[]): StoredState {
  const assumed = new Map(state)
  for (const { section, name, entry, stored } of untried) {
    const others = assumed.get(section)?.filter((one) => one.name !== name) ?? []
    const values = { ...stored?.values, ...entry?.values }
    assumed.set(section, [...others, { name, instance: stored?.instance ?? '', values }])
  }
  return assumed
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
