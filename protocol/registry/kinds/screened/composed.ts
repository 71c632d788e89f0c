/**
 * A screened repository for formats whose versions have parts (format/composition.ts). Rules judge what people call a version, and its
 * parts share that verdict (rules/whole-versions.ts).
 *
 * A part that belongs to no version, even after the missing ones were looked up (completed-verdicts.ts), is judged as if it were a version
 * of its package, by its own date.
 */

import type { FileRecord, Package, VersionKey, VersionRecord } from '../../../contract/records/packages.js'
import type { Composition } from '../../../format/composition.js'
import type { Grammar } from '../../../format/grammar.js'
import { errorOf, type JudgedVersion, labelOf, type ReasonSource, type VersionRefusal } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Screen, WithheldTag } from '../../../format/screen.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import { atAnyAge, withPartsAsVersions } from '../../rules/part-reasons.js'
import { isRefused, type WholeVerdict } from '../../rules/whole-versions.js'
import { UNKNOWN } from '../recorded.js'
import { CompletedVerdicts } from './completed-verdicts.js'
import { fill } from './fill.js'
import { type JudgedPackage, PackageVerdicts, type PackageVerdictsParts } from './package-verdicts.js'
import { ScreenedRepository } from './screened.js'

export interface ComposedParts extends Pick<PackageVerdictsParts, 'metadata' | 'nowMs'> {
  reasons: ReasonSource
  grammar: Grammar
  composition: Composition
  /** The package that a recorded name belongs to. */
  packageOf: (recorded: string) => string
}

export class ComposedRepository extends ScreenedRepository {
  override readonly screen: Screen
  readonly #inner: SingleRepository
  readonly #parts: ComposedParts
  /** Refuses a record only for reasons of its own other than its age. */
  readonly #ageless: ScreenedRepository
  readonly #verdicts: PackageVerdicts
  readonly #completed: CompletedVerdicts

  /** `verdicts`: those of another view of the same records and rules. */
  constructor(inner: SingleRepository, parts: ComposedParts, verdicts?: PackageVerdicts) {
    const { reasons, grammar, nowMs, packageOf } = parts
    super(inner, withPartsAsVersions(reasons, packageOf), grammar, nowMs)
    this.screen = {
      reserves: (name) => this.rules.reserves(name),
      concerns: (name, ageMs) => this.rules.concerns(name, ageMs),
      judge: (version, atMs) => this.rules.judge(version, atMs),
      withLicence: (version, file) => this.rules.withLicence(version, file),
      withPackages: (version, file) => this.rules.withPackages(version, file),
      judgeOf: (name) => this.#judgeOf(name),
      withheldTag: (name, tag) => this.#withheldTag(name, tag),
      blocks: (file) => this.#blocks(file),
    }
    this.#inner = inner
    this.#parts = parts
    this.#ageless = new ScreenedRepository(inner, atAnyAge(reasons), grammar, nowMs)
    this.#verdicts =
      verdicts ??
      new PackageVerdicts({
        ...parts,
        recorded: inner,
        judge: (version) => this.rules.judge(version),
        judgeAtAnyAge: (version) => this.#ageless.screen.judge(version),
      })
    this.#completed = new CompletedVerdicts(inner, this.#verdicts, reasons)
  }

  override stamp(name: string, reference?: string): string | Promise<string> {
    if (!this.#isJudged(name)) return super.stamp(name, reference)
    const stamp = this.#inner.stamp(name, reference)
    return typeof stamp === 'string' ? this.#marked(name, stamp) : stamp.then((known) => this.#marked(name, known))
  }

  override async package(name: string): Promise<Package | undefined> {
    if (!this.#isJudged(name)) return super.package(name)
    const found = await this.#inner.package(name)
    return found && { ...found, versions: (await this.#verdicts.of(name)).allowed }
  }

  override versions(name: string): AsyncIterable<VersionRecord> {
    return this.rules.reserves(name) || !this.rules.concerns(name) ? super.versions(name) : this.#allowedVersions(name)
  }

  override async version(name: string, version: string): Promise<VersionRecord | undefined> {
    const found = await this.#ageless.version(name, version)
    if (found) await this.#requireAllowed(found)
    return found
  }

  override async tags(name: string): Promise<Record<string, string>> {
    if (!this.#isJudged(name)) return super.tags(name)
    const tags = Object.entries(await this.#inner.tags(name))
    const judged = await this.#verdicts.of(name)
    return Object.fromEntries(
      tags.flatMap(([tag, version]) => {
        const named = isRefused(judged.versions.get(version)) ? this.#lastAllowed(judged, tag) : version
        return named === undefined ? [] : [[tag, named]]
      }),
    )
  }

  override async tag(name: string, tag: string): Promise<string | undefined> {
    if (!this.#isJudged(name)) return super.tag(name, tag)
    const version = await this.#inner.tag(name, tag)
    const withheld = version === undefined ? undefined : await this.#withheld({ package: name, version }, tag)
    if (withheld && withheld.staysWith === undefined)
      throw errorOf(withheld.refusal, { package: name, version: withheld.version })
    return withheld?.staysWith ?? version
  }

  async #withheldTag(name: string, tag: string): Promise<WithheldTag | undefined> {
    const version = this.#isJudged(name) ? await this.#inner.tag(name, tag) : undefined
    return version === undefined ? undefined : this.#withheld({ package: name, version }, tag)
  }

  protected override async judgedFile(path: string): Promise<FileRecord | Arrival | undefined> {
    const owner = await this.#inner.owner(path)
    const name = owner && this.#parts.packageOf(owner.package)
    if (!owner || name === undefined || !this.#isJudged(name)) return this.#ageless.fileOrArrival(path)
    if (name === owner.package) {
      const found = await this.#ageless.fileOrArrival(path)
      if (found) await this.#requireAllowed(owner)
      return found
    }
    const verdict = await this.#completed.onPart(name, owner.version)
    if (isRefused(verdict)) throw errorOf(this.#refusalOf(owner, verdict), owner)
    if (verdict) return this.#ageless.fileOrArrival(path)
    const found = await super.judgedFile(path)
    const refusal = found && this.#unreviewed(owner)
    if (refusal) throw errorOf(refusal, owner)
    return found
  }

  override files(page: PageRequest): Promise<FileRecord[]> {
    return fill(
      page,
      (next) => this.#ageless.files(next),
      ({ path }) => path,
      async (file) => !(await this.#refusalOfFile(file)),
    )
  }

  /** The verdict on a part changes with the package that it belongs to. */
  override fileStamp(file: FileRecord): string | undefined {
    const own = super.fileStamp(file)
    const whole = this.#parts.metadata.stamp(this.record.scope, this.#parts.packageOf(file.package))
    return own !== undefined && typeof whole === 'number' ? `${own}:${whole}` : undefined
  }

  async #blocks(file: FileRecord): Promise<boolean> {
    if (await this.#ageless.screen.blocks(file)) return true
    const refusal = await this.#refusalOfFile(file)
    return refusal !== undefined && refusal.rule !== 'cooldown'
  }

  protected override over(inner: SingleRepository): ComposedRepository {
    return new ComposedRepository(inner, this.#parts, this.#verdicts)
  }

  async #judgeOf(recorded: string): Promise<(version: JudgedVersion) => VersionRefusal | undefined> {
    const name = this.#parts.packageOf(recorded)
    if (!this.rules.concerns(name)) return (version) => this.#ageless.screen.judge(version)
    const { versions, parts } = await this.#verdicts.of(name)
    return (version) => {
      const verdict = (name === recorded ? versions : parts).get(version.version)
      if (!verdict) return this.rules.judge(version) ?? (name === recorded ? undefined : this.#unreviewed(version))
      return this.#ageless.screen.judge(version) ?? (isRefused(verdict) ? this.#refusalOf(version, verdict) : undefined)
    }
  }

  /** Whether the name is that of versions, not of parts, and rules may refuse one of them. */
  #isJudged(name: string): boolean {
    return this.#parts.packageOf(name) === name && this.rules.concerns(name) && !this.rules.reserves(name)
  }

  #marked(name: string, stamp: string): string | Promise<string> {
    if (stamp === UNKNOWN) return stamp
    const mark = ({ untilMs }: JudgedPackage) => `${stamp}~${this.#parts.reasons.digest}.${untilMs}`
    const judged = this.#verdicts.of(name)
    return 'then' in judged ? judged.then(mark) : mark(judged)
  }

  async *#allowedVersions(name: string): AsyncIterable<VersionRecord> {
    const judge = await this.#judgeOf(name)
    let first: VersionRefusal | undefined
    let isAnyAllowed = false
    for await (const version of this.#inner.versions(name)) {
      const refusal = judge(version)
      first ??= refusal
      isAnyAllowed ||= !refusal
      if (!refusal) yield version
    }
    if (first && !isAnyAllowed) throw errorOf(first, { package: name, version: '' })
  }

  async #requireAllowed(key: VersionKey): Promise<void> {
    const name = this.#parts.packageOf(key.package)
    if (!this.#isJudged(name)) return
    const verdict = await (name === key.package
      ? this.#completed.onVersion(key)
      : this.#completed.onPart(name, key.version))
    if (isRefused(verdict)) throw errorOf(this.#refusalOf(key, verdict), key)
  }

  async #withheld(key: VersionKey, tag: string): Promise<WithheldTag | undefined> {
    const verdict = await this.#completed.onVersion(key)
    if (!isRefused(verdict)) return undefined
    const staysWith = this.#lastAllowed(await this.#verdicts.of(key.package), tag)
    return { version: key.version, refusal: this.#refusalOf(key, verdict), staysWith }
  }

  /** Where a tag is the number of a version, as that of a chart is, other contents must not take its place. */
  #lastAllowed({ formerlyTagged }: JudgedPackage, tag: string): string | undefined {
    return this.#parts.grammar.version ? undefined : formerlyTagged.get(tag)
  }

  async #refusalOfFile(file: FileRecord): Promise<VersionRefusal | undefined> {
    const recorded = await this.#inner.recorded(file.package, file.version)
    return (await this.#judgeOf(file.package))(recorded ?? { ...file, files: [file], meta: '' })
  }

  #refusalOf(key: VersionKey, { refusal, isInherited }: Exclude<WholeVerdict, 'allowed'>): VersionRefusal {
    if (!isInherited) return refusal
    return { ...refusal, reason: `${this.#labelOf(key)} belongs to no version that may be used: ${refusal.reason}` }
  }

  /** Reviewers see versions, so a part without one would pass by them. */
  #unreviewed(part: VersionKey): VersionRefusal | undefined {
    if (!this.#isRemote || !this.record.rules?.holdsNew) return undefined
    const reason = `${this.#labelOf(part)} belongs to no approved version, and ${this.key} quarantines every new one`
    return { rule: 'held', reason }
  }

  #labelOf({ package: name, version }: VersionKey): string {
    return labelOf({ package: this.#parts.packageOf(name), version })
  }

  get #isRemote(): boolean {
    return this.record.type === 'remote'
  }
}
