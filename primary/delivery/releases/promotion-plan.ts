/**
 * The steps that bring records of one repository into another. They are ordinary publishes that name the same blobs, so no byte is read or
 * copied. A version that the target has with the same bytes is left alone.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from '../../packages/admission/context.js'
import { freeingSteps, isPart } from '../../packages/admission/parts.js'
import { includesFile, isAdmitted, shownAs } from '../../packages/admission/versions.js'
import { undated } from '../../packages/repositories/version-files.js'
import { ownFiles } from './contents.js'
import { groupBy, notesSteps, type RepositoryChange } from './package-change.js'
import type { StageRepository, TaggedRecord } from './stage-repository.js'

export interface PromotionInput {
  target: StageRepository
  admission: AdmissionContext
  records: readonly TaggedRecord[]
  /** The notes that a package had when the release was created. */
  notesOf: (name: string) => string
  /** Why the target does not admit a version with these new files, or else its new tags. */
  objections: (version: TaggedRecord, arrived: RecordedFile[]) => Promise<string[]>
  /** A version that the target serves with other bytes is replaced, as by an upload. Default: it is a problem. */
  replaces?: boolean
}

export interface PromotionPlan extends RepositoryChange {
  /** Why the target does not accept the records, as sentences. */
  problems: string[]
}

export async function planPromotion(input: PromotionInput): Promise<PromotionPlan> {
  const packages = [...groupBy(distinct(input.records), ({ record }) => record.package)]
  const plans = await Promise.all(packages.map(([name, records]) => new PackagePromotion(input, name).plan(records)))
  return {
    target: input.target,
    steps: plans.flatMap(({ steps }) => steps),
    locks: plans.flatMap(({ locks }) => locks),
    problems: plans.flatMap(({ problems }) => problems),
  }
}

/** In order of publication. Versions of a release may share parts. */
function distinct(records: readonly TaggedRecord[]): TaggedRecord[] {
  const merged = [...groupBy(records, ({ record }) => keyText(record)).values()].flatMap(([first, ...others]) =>
    first ? [{ record: first.record, tags: [...new Set([first, ...others].flatMap(({ tags }) => tags))] }] : [],
  )
  return merged.sort((a, b) => a.record.first - b.record.first)
}

class PackagePromotion {
  readonly #input: PromotionInput
  readonly #name: string
  readonly #steps: Step[] = []
  readonly #problems: string[] = []
  /** The records that the target does not have yet. */
  readonly #added: TaggedRecord[] = []

  constructor(input: PromotionInput, name: string) {
    this.#input = input
    this.#name = name
  }

  async plan(records: readonly TaggedRecord[]): Promise<Omit<PromotionPlan, 'target'>> {
    const present = await this.#input.target.recorded.package(this.#name)
    const known = await Promise.all(records.map(({ record }) => this.#input.target.version(record)))
    for (const [i, record] of records.entries()) await this.#bring(record, known[i])
    if (this.#added.length > 0) await this.#describe(present?.meta ?? '', (present?.versions ?? 0) > 0)
    this.#noteTags((present?.versions ?? 0) > 0 ? (present?.meta ?? '') : '')
    return { steps: this.#steps, problems: this.#problems, locks: [{ package: this.#name, last: present?.last ?? 0 }] }
  }

  async #bring({ record, tags }: TaggedRecord, present: VersionRecord | undefined): Promise<void> {
    const { target, admission } = this.#input
    const { package: name, version, meta } = record
    const files = recordedFiles(record).map(undated)
    const arrived = ownFiles(record).filter((file) => !includesFile(present?.files ?? [], file))
    const isReplaced = present && this.#input.replaces && arrived.length > 0 && !target.refusalOf(present)
    if (!present || isReplaced) {
      const manifest = { package: name, version, files, meta, publishedAt: admission.now() }
      this.#steps.push({ kind: 'publish', manifest })
      this.#added.push({ record, tags })
    } else if (arrived.length > 0 && !ownFiles(present).every((file) => includesFile(files, file))) {
      this.#problems.push(`${this.#label(record)} is in ${target.record.key} with other bytes: ${arrived[0]?.path}`)
      return
    } else await this.#complete(present, record, arrived.length > 0)
    const named = present ? await target.tagsOf(present) : []
    const moved = tags.filter((tag) => !named.includes(tag))
    for (const tag of moved) this.#steps.push({ kind: 'tag', package: name, tag, version })
    // A layer that is withheld in the target is freed by this promotion.
    const held = present && !isPart(target.format, name) ? target.refusalOf(present) : undefined
    const refusal = held ?? target.refusalOf(record)
    if (refusal) this.#problems.push(refusal)
    else if (isAdmitted(target.format, record) && arrived.length + moved.length > 0)
      this.#problems.push(...(await this.#input.objections({ record, tags }, arrived)))
  }

  /** The target has the version, but maybe not all its files, such as the package for another architecture. */
  async #complete(present: VersionRecord, record: VersionRecord, isGrowing: boolean): Promise<void> {
    const { target, admission } = this.#input
    const { package: name, version, meta } = record
    if (isPart(target.format, name) && withholds(present.review))
      this.#steps.push(...(await freeingSteps(admission, [present])))
    const files = recordedFiles(record)
      .filter((file) => !includesFile(present.files, file))
      .map(undated)
    if (files.length > 0) this.#steps.push({ kind: 'add', package: name, version, files })
    // A record without files only describes others, so it follows them.
    if (meta !== present.meta && (isGrowing || record.files.length === 0))
      this.#steps.push({ kind: 'amend', package: name, version, meta })
  }

  /** The notes on the package, and the tag for its newest version, follow the release if it brings the newest version. */
  async #describe(present: string, hasVersions: boolean): Promise<void> {
    const { target, notesOf } = this.#input
    const [offered, { newest, compare }] = [notesOf(this.#name), target.format.grammar ?? {}]
    if (offered === '' && !newest && !target.format.promotion?.notes) return
    const before = hasVersions ? await target.versions(this.#name) : []
    const versions = [...before, ...this.#added.map(({ record }) => record)]
    const isNewest = ({ record }: TaggedRecord) =>
      before.every(({ version }) => (compare?.(record.version, version) ?? 0) >= 0)
    let leads = this.#added.some(isNewest)
    if (newest) leads = await this.#tagNewest(newest.tag, newest.of(versions.map(({ version }) => version)))
    if (target.format.merging?.notes) return
    const wanted = present === '' || (leads && offered !== '') ? offered : present
    this.#steps.push(...notesSteps(target, this.#name, versions, { present, wanted }))
  }

  /** Notes that describe tags follow the tags that arrive, whichever version is the newest. */
  #noteTags(present: string): void {
    const { target, notesOf } = this.#input
    const tags = this.#steps.flatMap((step) => (step.kind === 'tag' ? step.tag : []))
    const meta = target.format.merging?.notes?.(present, notesOf(this.#name), tags) ?? present
    if (meta !== present) this.#steps.push({ kind: 'amend', package: this.#name, version: null, meta })
  }

  /**
   * A version without tags has often lost this tag to a newer version in the first stage. It gets the tag back in a stage where it is the
   * highest version. Returns whether the promotion moves the tag.
   */
  async #tagNewest(tag: string, highest: string | undefined): Promise<boolean> {
    if (this.#steps.some((step) => step.kind === 'tag' && step.tag === tag)) return true
    const isUntagged = this.#added.some(({ record, tags }) => record.version === highest && tags.length === 0)
    if (highest === undefined || (!isUntagged && Object.hasOwn(await this.#input.target.tags(this.#name), tag)))
      return false
    this.#steps.push({ kind: 'tag', package: this.#name, tag, version: highest })
    return true
  }

  #label(record: VersionRecord): string {
    return labelOf(shownAs(this.#input.target.format, record))
  }
}
