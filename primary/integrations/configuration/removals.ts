/**
 * Decides what a run removes. A file demands a removal with `absent: true`, or by declaring the grants of a repository complete; one that
 * cannot be made is a problem. Pruning only tries, and leaves a note about what it keeps.
 */
import type { ConfigurationProblem } from '../../../protocol/rest/shapes/configuration.js'
import { isSharedSource } from '../../../protocol/rest/shapes/configuration-source.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { BoundSection, StoredResource } from './bound-section.js'
import type { ResourceClaim } from './claims.js'
import { type FileEntries, type FileEntry, problemOf, type StoredState } from './entries.js'
import { givesAccess, KEEP_OUTSIDE, whyLeftOver } from './left-over.js'
import { belongsTo, type Ownership } from './ownership.js'
import { namedAmong, type ResourceTask } from './tasks.js'

interface RemovalSurroundings {
  entries: FileEntries
  ownership: Ownership
  superseded: ReadonlyMap<StoredResource, ResourceClaim>
  takesOver: boolean
  prunes: boolean
  lifts: boolean
  notes: string[]
  problems: ConfigurationProblem[]
}

export class Removals {
  readonly tasks: ResourceTask[] = []
  /** Resources that the file has not made and does not describe, and for which it has dropped a deny or a rule. */
  spared: ResourceTask[] = []
  /** Resources that still give access, although a file that prunes has dropped them. */
  readonly leftOver: ResourceTask[] = []
  readonly #around: RemovalSurroundings
  /** The entries that declare something complete, by the section that they complete and by their own names. */
  readonly #completing: Map<string, Map<string, FileEntry>>

  constructor(around: RemovalSurroundings) {
    this.#around = around
    const completing = around.entries.all.filter(({ completes }) => completes)
    const bySection = Map.groupBy(completing, ({ completes }) => completes?.declared.name ?? '')
    this.#completing = new Map([...bySection].map(([name, all]) => [name, new Map(all.map((one) => [one.name, one]))]))
  }

  /** The entry that has declared complete what this resource belongs to, by name or by pattern. */
  completerOf({ declared }: BoundSection, { values }: StoredResource): FileEntry | undefined {
    const entries = this.#completing.get(declared.name)
    if (!entries || !declared.completion) return undefined
    const named = String(values[declared.completion.field])
    return named.includes('*') ? entries.values().find(({ name }) => matches(named, name)) : entries.get(named)
  }

  plan(before: StoredState, described: ReadonlySet<StoredResource>): void {
    const { entries, ownership, superseded, prunes, lifts, takesOver, notes, problems } = this.#around
    if (prunes && isSharedSource(ownership.owner)) {
      const message = `Pruning needs a named owner, because other files can be applied as ${ownership.owner}, too. Add "owner: NAME" to the file`
      problems.push({ path: [], message })
      return
    }
    const [other, ...more] = ownership.othersAtPath
    if (prunes && other && entries.head.owner === undefined && entries.all.length > 0 && !takesOver) {
      const message = `Pruning needs a named owner, because these files describe nothing of what was applied from this path before: the ${other} and ${more.length} more. Add "owner: NAME" to the file. If it is the same file, apply with --take-over`
      problems.push({ path: [], message })
      return
    }
    const absent = new Map(entries.absent.map((entry) => [entry.section.title(entry.name), entry]))
    const dropped: Record<'made' | 'found', ResourceTask[]> = { made: [], found: [] }
    const foreign: ResourceTask[] = []
    for (const [section, resources] of [...before].reverse())
      for (const stored of resources.filter((one) => !described.has(one))) {
        const removal: ResourceTask = { section, name: stored.name, entry: undefined, stored, fields: [], calls: [] }
        const listed = absent.get(section.title(stored.name))
        if (listed ? this.#removeAbsent(removal, listed) : this.#removeSurplus(removal, stored)) continue
        if (!ownership.owns(removal)) foreign.push(removal)
        else if (section.declared.remove) dropped[ownership.claimOn(removal)?.isMade ? 'made' : 'found'].push(removal)
      }
    const stays = ({ section, name }: ResourceTask, why: string) =>
      notes.push(`The ${section.title(name)} is no longer described, and stays ${why}`)
    for (const one of dropped.found) {
      const isLeftOver = prunes && givesAccess(one) && !ownership.claimOn(one)?.mayStay
      const toKeep = isLeftOver ? `. ${KEEP_OUTSIDE}` : ''
      stays(one, `because the file neither made nor adopted it. To remove it, describe it with "absent: true"${toKeep}`)
      if (isLeftOver) this.leftOver.push(one)
    }
    for (const one of prunes ? foreign : []) {
      const why = whyLeftOver(one, ownership, one.stored && superseded.get(one.stored))
      if (why === undefined) continue
      stays(one, why)
      this.leftOver.push(one)
    }
    for (const one of dropped.made)
      if (prunes) this.tasks.push(withCalls(one))
      else stays(one, 'until it is pruned')
    if (prunes && dropped.made.length > 0 && entries.head.owner === undefined)
      notes.push(`These files prune as ${ownership.owner}. Add "owner: NAME", so that no other file at that path can`)
    if (!lifts)
      this.spared = [
        ...namedAmong(dropped.found, dropped.made, 'restricts'),
        ...namedAmong(foreign, dropped.made, 'protects'),
      ].map(withCalls)
  }

  /** Reports what is left, after the rehearsal, of the things that were declared complete. `described`: the results of the entries. */
  checkCompleteness(after: StoredState, described: ReadonlyMap<StoredResource, FileEntry>): void {
    const { notes, problems } = this.#around
    for (const [section, resources] of after)
      for (const stored of section.declared.completion ? resources : []) {
        const entry = described.has(stored) ? undefined : this.completerOf(section, stored)
        if (!entry) continue
        const title = section.title(stored.name)
        if (isRestriction(section, stored))
          notes.push(
            `The ${title} restricts the ${entry.section.title(entry.name)}, and stays although it is not described. Add it to the file, with "absent: true" to remove it`,
          )
        else {
          const sentence = `Its ${section.declared.name} are not complete: the ${title} covers it. Add that to the file, with "absent: true" to remove it everywhere`
          problems.push(problemOf(entry, sentence))
        }
      }
  }

  /** Names what has the same effect as the things that were declared complete, and is not described. `by`: the user who applies. */
  uncontrolled(after: StoredState, described: ReadonlyMap<StoredResource, FileEntry>, by: string): string[] {
    const byName = new Map([...after].map(([section, all]) => [section.declared.name, all]))
    const resources = (name: string) =>
      (byName.get(name) ?? []).map((one) => ({ stored: one.values, entry: described.get(one)?.values }))
    return [...after].flatMap(([section, all]) => {
      const { name, completion } = section.declared
      if (!completion || !this.#completing.has(name)) return []
      const completed = [...described].filter(([, entry]) => entry.completes === section).map(([one]) => one.values)
      const covering = all.filter((one) => this.completerOf(section, one)).map(({ values }) => values)
      return completion.uncontrolled({ completed, covering, resources, by })
    })
  }

  /** A restriction that has returned since the file first listed it as absent is an emergency measure. */
  #removeAbsent(removal: ResourceTask, entry: FileEntry): true {
    const { ownership, lifts, notes } = this.#around
    const { section, name, stored } = removal
    if (!lifts && stored && isRestriction(section, stored) && ownership.knowsAsAbsent(section, name))
      notes.push(
        `The ${section.title(name)} was made again outside of this file, and stays. Take it out of the file, or undo it with --lift`,
      )
    else this.#demand(removal, entry, 'It')
    return true
  }

  /** What has a pattern also concerns other resources, so it is never removed for the sake of one. */
  #removeSurplus(removal: ResourceTask, stored: StoredResource): boolean {
    const { section, name } = removal
    const entry = this.completerOf(section, stored)
    if (!entry || stored.values[section.declared.completion?.field ?? ''] !== entry.name) return false
    if (isRestriction(section, stored) && !this.#around.lifts) return false
    this.#demand(removal, entry, `Its ${section.declared.name} are not complete: the ${section.title(name)}`)
    return true
  }

  #demand(removal: ResourceTask, entry: FileEntry, subject: string): void {
    const owner = this.#around.ownership.otherOwnerOf(removal)
    if (owner === undefined) this.tasks.push({ ...withCalls(removal), demandedBy: entry })
    else this.#around.problems.push(problemOf(entry, `${subject} ${belongsTo(owner)}`))
  }
}

function withCalls(removal: ResourceTask): ResourceTask {
  return { ...removal, calls: removal.section.removalOf(removal.stored?.values ?? {}) }
}

export function isRestriction({ declared }: BoundSection, { values }: Pick<StoredResource, 'values'>): boolean {
  return declared.restricts?.(values) !== undefined
}
