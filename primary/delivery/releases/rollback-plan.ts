/**
 * Plans the steps that roll back a promotion in one repository. The log says what the promotion did, and the past rows say what was there
 * before. The rollback leaves alone anything that has been changed since, and anything that other versions or releases need.
 */

import type { Change, Step } from '../../../protocol/contract/records/changes.js'
import {
  isIndexSet,
  keyText,
  type VersionKey,
  type VersionRecord,
} from '../../../protocol/contract/records/packages.js'
import { type RowKey, rowKey } from '../../../protocol/contract/records/rows.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { matchesWithExceptions } from '../../../protocol/runtime/glob.js'
import { includesFile, isAdmitted, shownAs } from '../../packages/admission/versions.js'
import { currentScope, type LoggedEntry, type PastRows, type ReleaseHistory } from './history.js'
import { notesSteps, type RepositoryChange } from './package-change.js'
import type { StageRepository } from './stage-repository.js'

/** What a promotion did. Rows are named by the scopes that their repositories have now. */
export interface PastPromotion {
  /** The versions, tags and notes that it changed. */
  rows: readonly RowKey[]
  before: PastRows
  after: PastRows
}

export interface RollbackInput {
  target: StageRepository
  /** The promotion itself, then earlier ones whose rollbacks had to leave records that it needed, newest first. */
  promotions: readonly PastPromotion[]
  /** Records of other releases that are in the stage. */
  needed: readonly VersionKey[]
}

export interface RollbackPlan extends RepositoryChange {
  /** One sentence for each thing that is not restored to its earlier state, with the reason. */
  remarks: string[]
  /** The files that are removed, alone or with their versions. */
  removedPaths: string[]
  /** The versions that clients get instead: those that tags return to, or else the last one that was published. */
  returning: VersionRecord[]
}

/** A package as it is, and as the rollback leaves it so far. */
interface PackageState {
  name: string
  last: number
  versions: VersionRecord[]
  tags: { present: ReadonlyMap<string, string>; wanted: Map<string, string> }
  notes: { present: string; wanted: string }
}

export async function readPromotion(history: ReleaseHistory, entry: LoggedEntry): Promise<PastPromotion> {
  const changes = await history.changesOf(entry)
  const touched = changes
    .flatMap((change) => rowOf(change, currentScope(entry, change.scope)) ?? [])
    .filter(({ name }) => !isIndexSet(name))
  const rows = [...new Map(touched.map((key) => [key.text, key])).values()]
  const before = await history.rowsAt(entry, rows, entry.number)
  return { rows, before, after: await history.rowsAt(entry, rows, entry.number + changes.length - 1) }
}

export function planRollback(input: RollbackInput): Promise<RollbackPlan> {
  return new Rollback(input).plan()
}

/** The row that a change of a promotion is about. */
function rowOf(change: Change, scope: string): RowKey | undefined {
  if (change.kind === 'publish') return rowKey('version', scope, change.manifest.package, change.manifest.version)
  if (change.kind === 'tag') return rowKey('tag', scope, change.package, change.tag)
  if (change.kind !== 'add' && change.kind !== 'amend') return undefined
  if (change.version === null) return rowKey('package', scope, change.package)
  return rowKey('version', scope, change.package, change.version)
}

class Rollback {
  readonly #input: RollbackInput
  readonly #packages = new Map<string, PackageState>()
  /** Each entry is the `keyText` of a version. */
  readonly #staying = new Set<string>()
  readonly #going = new Set<string>()
  readonly #steps: Step[] = []
  readonly #remarks = new Set<string>()
  readonly #returning: VersionRecord[] = []

  constructor(input: RollbackInput) {
    this.#input = input
  }

  async plan(): Promise<RollbackPlan> {
    const { target, promotions, needed } = this.#input
    const rowsOf = ({ rows }: PastPromotion) => rows.filter(({ scope }) => scope === target.record.scope)
    const names = new Set(promotions.flatMap(rowsOf).map(({ name }) => name))
    for (const state of await Promise.all([...names].map((name) => this.#read(name))))
      this.#packages.set(state.name, state)
    const own = needed.filter((key) => names.has(key.package))
    for (const key of await target.closure(own, ['needs', 'describedBy'])) this.#staying.add(keyText(key))
    for (const promotion of promotions) for (const key of rowsOf(promotion)) this.#undo(key, promotion)
    await this.#keepWhatIsNeeded()
    for (const state of this.#packages.values()) this.#finish(state)
    const locks = [...this.#packages.values()].map(({ name, last }) => ({ package: name, last }))
    const going = [...this.#packages.values()]
      .flatMap(({ versions }) => versions)
      .filter((one) => this.#going.has(keyText(one)))
    const withdrawn = this.#steps.filter((step) => step.kind === 'withdraw')
    const removedPaths = [...going.flatMap(({ files }) => files), ...withdrawn].map(({ path }) => path)
    return { target, steps: this.#steps, locks, remarks: [...this.#remarks], removedPaths, returning: this.#returning }
  }

  async #read(name: string): Promise<PackageState> {
    const { target } = this.#input
    const { last = 0, meta = '' } = (await target.recorded.package(name)) ?? {}
    const tags = new Map(Object.entries(await target.tags(name)))
    const versions = await target.versions(name)
    return {
      name,
      last,
      versions,
      tags: { present: tags, wanted: new Map(tags) },
      notes: { present: meta, wanted: meta },
    }
  }

  #undo({ table, scope, name, sub }: RowKey, { before, after }: PastPromotion): void {
    const state = this.#packages.get(name)
    if (!state) return
    if (table === 'package') {
      const key = rowKey(table, scope, name)
      if (state.notes.wanted === after(key)?.meta && before(key)?.versions) state.notes.wanted = before(key)?.meta ?? ''
    } else if (table === 'tag') {
      const key = rowKey(table, scope, name, sub)
      this.#undoTag(state, sub, before(key)?.version, after(key)?.version)
    } else {
      const key = rowKey('version', scope, name, sub)
      const earlier = before(key)
      this.#undoVersion(state, earlier?.removedAt ? undefined : earlier, after(key))
    }
  }

  #undoTag({ name, tags }: PackageState, tag: string, before: string | undefined, after: string | undefined): void {
    if (after === undefined || tags.wanted.get(tag) !== after || this.#isImmutable(tag)) return
    if (this.#staying.has(keyText({ package: name, version: after }))) return
    if (before === undefined) tags.wanted.delete(tag)
    else tags.wanted.set(tag, before)
  }

  #undoVersion(state: PackageState, before: VersionRecord | undefined, after: VersionRecord | undefined): void {
    // A version that was restored from a backup has a new place in the log, and keeps its time.
    const present = state.versions.find(
      ({ version, first, publishedAt }) =>
        version === after?.version && (first === after.first || publishedAt === after.publishedAt),
    )
    if (!present || !after) return
    const { package: name, version } = present
    if (this.#staying.has(keyText(present))) this.#remark(present, 'another release has it, too')
    else if (!before) this.#going.add(keyText(present))
    else {
      const added = recordedFiles(present).filter(
        (file) => includesFile(after.files, file) && !includesFile(before.files, file),
      )
      for (const { path } of added) this.#steps.push({ kind: 'withdraw', package: name, version, path })
      if (present.meta === after.meta && present.meta !== before.meta)
        this.#steps.push({ kind: 'amend', package: name, version, meta: before.meta })
    }
  }

  /** A version with an immutable tag stays with everything that belongs to it. Every version that stays keeps what it needs. */
  async #keepWhatIsNeeded(): Promise<void> {
    const { target } = this.#input
    const pinned: VersionRecord[] = []
    for (const { versions, tags } of this.#packages.values())
      for (const [tag, version] of tags.present) {
        const record = this.#isImmutable(tag) ? versions.find((one) => one.version === version) : undefined
        if (!record || !this.#going.has(keyText(record))) continue
        this.#remark(record, `its tag ${tag} is immutable`)
        pinned.push(record)
      }
    for (const key of await target.closure(pinned, ['needs', 'includes', 'describedBy']))
      this.#going.delete(keyText(key))
    const remaining = [...this.#packages.values()].flatMap((state) => this.#remaining(state))
    for (const key of await target.closure(remaining, ['needs'])) this.#going.delete(keyText(key))
  }

  #finish(state: PackageState): void {
    const { target } = this.#input
    const { name, tags, notes } = state
    const versions = this.#remaining(state)
    const left = new Set(versions.map(({ version }) => version))
    for (const [tag, version] of tags.wanted) {
      if (left.has(version)) continue
      tags.wanted.delete(tag)
      if (!state.versions.some((one) => one.version === version))
        this.#remarks.add(
          `The tag ${tag} of ${name} cannot return to ${version}, which is no longer in ${target.record.key}`,
        )
    }
    const { newest } = target.format.grammar ?? {}
    const highest = newest && !tags.wanted.has(newest.tag) ? newest.of(left) : undefined
    if (newest && highest !== undefined) tags.wanted.set(newest.tag, highest)
    for (const tag of new Set([...tags.present.keys(), ...tags.wanted.keys()]))
      if (tags.wanted.get(tag) !== tags.present.get(tag))
        this.#steps.push({ kind: 'tag', package: name, tag, version: tags.wanted.get(tag) ?? null })
    for (const { version } of state.versions)
      if (!left.has(version)) this.#steps.push({ kind: 'remove', package: name, version })
    this.#steps.push(...notesSteps(target, name, versions, notes))
    const usable = versions.filter((record) => record.files.length > 0 && isAdmitted(target.format, record))
    const moved = new Set(
      [...tags.wanted].flatMap(([tag, version]) => (tags.present.get(tag) === version ? [] : version)),
    )
    if (moved.size > 0) this.#returning.push(...usable.filter(({ version }) => moved.has(version)))
    else if (versions.length < state.versions.length) this.#returning.push(...usable.slice(-1))
  }

  #remaining({ versions }: PackageState): VersionRecord[] {
    return versions.filter((record) => !this.#going.has(keyText(record)))
  }

  #isImmutable(tag: string): boolean {
    return matchesWithExceptions(this.#input.target.record.immutableTags ?? [], tag)
  }

  #remark(version: VersionRecord, reason: string): void {
    const { format, record } = this.#input.target
    if (format.isVersion?.(version) !== false)
      this.#remarks.add(`${labelOf(shownAs(format, version))} stays in ${record.key}: ${reason}`)
  }
}
