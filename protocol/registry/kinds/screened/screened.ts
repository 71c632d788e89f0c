/**
 * A hosted or remote repository without the versions that may not be used: because of its own rules, of those of the virtual repositories on
 * the path to it, or for another reason (format/reason.ts). Such versions are left out of all lists. When one is requested by name, the
 * request is refused (`forbidden`, with the reason), because a refusal stops a client, while "not found" makes it look elsewhere.
 * A file of an upstream is judged by its own date (kinds/dates.ts), and dates that a verdict depends on are asked for first.
 */

import type { RecordedFile } from '../../../contract/records/files.js'
import type { FileRecord, Package, VersionRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { Grammar } from '../../../format/grammar.js'
import { errorOf, type ReasonSource, type VersionRefusal } from '../../../format/reason.js'
import type { RemoteUpstream } from '../../../format/remote-upstream.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Screen } from '../../../format/screen.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import type { PublishTarget } from '../../../stores/publish-target.js'
import { RememberedReasons } from '../../rules/remembering.js'
import { keepFormerMembers } from '../former-members.js'
import { AllowedFiles } from './allowed-files.js'
import { fill } from './fill.js'
import { JudgedFiles } from './judged-files.js'
import { ScreenedOutlines } from './outline.js'
import { RuleScreen, unlicensed } from './rule-screen.js'
import { AllowedVersionCounts } from './version-counts.js'

export class ScreenedRepository implements SingleRepository {
  static {
    keepFormerMembers(ScreenedRepository, 'upstream', 'screen')
  }

  readonly key: string
  readonly record: RepositoryRecord
  readonly upstream: SingleRepository['upstream']
  readonly screen: Screen
  readonly virtual = undefined
  readonly restriction = undefined
  readonly whole = undefined
  readonly isOutdated = false
  readonly licenceOf: SingleRepository['licenceOf']
  /** The verdicts on single records. */
  protected readonly rules: RuleScreen
  readonly #inner: SingleRepository
  readonly #reasons: ReasonSource
  readonly #grammar: Grammar
  readonly #nowMs: () => number
  readonly #counts: AllowedVersionCounts
  readonly #files: JudgedFiles
  readonly #allowed: AllowedFiles
  #outlines: ScreenedOutlines | undefined

  constructor(inner: SingleRepository, reasons: ReasonSource, grammar: Grammar, nowMs: () => number) {
    this.key = inner.key
    this.record = inner.record
    this.#inner = inner
    this.#reasons = new RememberedReasons(reasons)
    this.#grammar = grammar
    this.#nowMs = nowMs
    this.rules = new RuleScreen(inner, this.#reasons, grammar, nowMs)
    this.screen = this.rules
    this.upstream = inner.upstream && this.#screenedUpstream(inner.upstream)
    this.licenceOf = inner.licenceOf
    this.#counts = new AllowedVersionCounts(inner, this.rules, this.#reasons, nowMs)
    this.#files = new JudgedFiles(inner, this.rules, grammar)
    this.#allowed = new AllowedFiles({ repository: this, reasons, nowMs })
  }

  get target(): PublishTarget | undefined {
    return this.#inner.target
  }

  get revision(): number {
    return this.#inner.revision
  }

  stamp(name: string, reference?: string): string | Promise<string> {
    return this.#counts.stamp(name, reference)
  }

  async package(name: string): Promise<Package | undefined> {
    const found = this.rules.reserves(name) ? undefined : await this.#inner.package(name)
    if (!found || !this.rules.concerns(name)) return found
    return { ...found, versions: (await this.#counts.of(name, await this.#inner.stamp(name))).allowed }
  }

  packages(page: PageRequest): Promise<Package[]> {
    return fill(
      page,
      (next) => this.#inner.packages(next),
      ({ name }) => name,
      async ({ name }) => ((await this.package(name))?.versions ?? 0) > 0,
    )
  }

  async outline(section: string): Promise<Outline> {
    this.#outlines ??= new ScreenedOutlines(this.#inner, this.rules, this.#reasons, this.#nowMs)
    return this.#outlines.of(section)
  }

  /** If the package has versions and all of them are refused, throws the reason at the end: for each rule, that of the newest version. */
  async *versions(name: string): AsyncIterable<VersionRecord> {
    if (this.rules.reserves(name)) return
    if (this.#inner.upstream?.askDates && this.rules.concerns(name))
      await this.#counts.of(name, await this.#inner.stamp(name))
    const refusals = new Map<VersionRefusal['rule'], VersionRefusal>()
    let isAnyAllowed = false
    for await (const version of this.#inner.versions(name)) {
      const sifted = this.rules.sift(version)
      const [refusal] = sifted.refusals
      if (sifted.usable) {
        isAnyAllowed = true
        yield sifted.usable
      } else if (refusal) {
        refusals.delete(refusal.rule)
        refusals.set(refusal.rule, refusal)
      }
    }
    const newestFirst = isAnyAllowed ? [] : [...refusals.values()].reverse()
    const reason = newestFirst.map((one) => one.reason).join('. ')
    if (newestFirst[0]) throw errorOf({ ...newestFirst[0], reason }, { package: name, version: '' })
  }

  async version(name: string, version: string): Promise<VersionRecord | undefined> {
    let found = this.rules.reserves(name) ? undefined : await this.#inner.version(name, version)
    const asking = found && this.rules.lacksDate(found) && this.#inner.upstream?.askDates?.(name)
    if (asking) found = await asking.then(() => this.#inner.version(name, version))
    const usable = found && this.rules.sift(found).usable
    if (found && !usable) this.rules.refuse(found)
    // The version may have come of age between the two verdicts.
    return usable ?? (found && this.rules.sift(found).usable)
  }

  async tags(name: string): Promise<Record<string, string>> {
    if (this.rules.reserves(name)) return {}
    const tags = await this.#inner.tags(name)
    if (!this.rules.concerns(name)) return tags
    const allowed: [string, string][] = []
    for (const [tag, version] of Object.entries(tags)) {
      // A version that has not been looked up yet is judged when somebody looks it up.
      const isRefused = version !== '' && (await this.#isRefused(name, version))
      const named = isRefused ? await this.#newest(name, tag, version) : version
      if (named !== undefined) allowed.push([tag, named])
    }
    return Object.fromEntries(allowed)
  }

  async tag(name: string, tag: string): Promise<string | undefined> {
    const version = this.rules.reserves(name) ? undefined : await this.#inner.tag(name, tag)
    if (version === undefined || !(await this.#isRefused(name, version))) return version
    const newest = await this.#newest(name, tag, version)
    if (newest === undefined) this.rules.refuse(await this.rules.judged(name, version))
    return newest
  }

  async file(path: string): Promise<FileRecord | undefined> {
    const found = await this.fileOrArrival(path)
    return found && ('digest' in found ? found : found.whole())
  }

  fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.#allowed.find(path, () => this.judgedFile(path))
  }

  protected judgedFile(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.#files.find(path)
  }

  files(page: PageRequest): Promise<FileRecord[]> {
    return fill(
      page,
      (next) => this.#inner.files(next),
      ({ path }) => path,
      async (file) => !this.rules.reserves(file.package) && !this.rules.judge(await this.rules.judgedOf(file)),
    )
  }

  held(): SingleRepository {
    return this.over(this.#inner.held())
  }

  /** The same rules over another view of the same repository. */
  protected over(inner: SingleRepository): ScreenedRepository {
    return new ScreenedRepository(inner, this.#reasons, this.#grammar, this.#nowMs)
  }

  #screenedUpstream(upstream: RemoteUpstream<SingleRepository>): RemoteUpstream<SingleRepository> {
    let revalidating: SingleRepository | undefined
    return {
      ...upstream,
      renew: async (name, reference) =>
        this.rules.reserves(name) ? { known: false, stale: false } : upstream.renew(name, reference),
      revalidating: () => {
        const inner = upstream.revalidating()
        revalidating ??= inner === this.#inner ? this : this.over(inner)
        return revalidating
      },
    }
  }

  open(file: RecordedFile): Promise<Bytes> {
    return this.#inner.open(file)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.#inner.ready(file)
  }

  /** A version that has reached the minimum age stays usable. */
  fileStamp(file: FileRecord): string | undefined {
    const stamp = this.#inner.fileStamp(file)
    if (!stamp || !unlicensed.has(file)) return stamp && this.#allowed.stampOf(file, stamp)
    // What an upstream has gained shows in no record here.
    return this.record.type === 'remote' ? undefined : this.#allowed.stampOf(file, `${stamp}@${this.revision}`)
  }

  owner(path: string): Promise<Pick<VersionRecord, 'package' | 'version'> | undefined> {
    return this.#inner.owner(path)
  }

  recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    return this.#inner.recorded(name, version)
  }

  async #isRefused(name: string, version: string): Promise<boolean> {
    return this.rules.judge(await this.rules.judged(name, version)) !== undefined
  }

  /**
   * If the ecosystem's tag for the newest version points to a hidden version, returns the best substitute before it, or else the newest
   * allowed version before it, or else the newest allowed version.
   */
  async #newest(name: string, tag: string, hidden: string): Promise<string | undefined> {
    const { newest, compare } = this.#grammar
    if (tag !== newest?.tag) return undefined
    const allowed: string[] = []
    const isBefore = (a: string, b: string): boolean => (compare?.(a, b) ?? 0) < 0
    let substitute: string | undefined
    for await (const record of this.#inner.versions(name)) {
      if (this.rules.judge(record)) continue
      const { version } = record
      allowed.push(version)
      const isCloser = isBefore(version, hidden) && (substitute === undefined || isBefore(substitute, version))
      if (isCloser && newest.canReplace?.(record, hidden)) substitute = version
    }
    return substitute ?? newest.of(allowed.filter((version) => isBefore(version, hidden))) ?? newest.of(allowed)
  }
}
