/**
 * A hosted or remote repository without the versions that may not be used: because of its own rules, of those of the virtual repositories on
 * the path to it, or for another reason (format/reason.ts). Such versions are left out of all lists. When one is requested by name, the
 * request is refused (`forbidden`, with the reason), because a refusal stops a client, while "not found" makes it look elsewhere.
 * A file of an upstream is judged by its own date (kinds/dates.ts), and dates that a verdict depends on are asked for first.
 */

import type { PackageFile, RecordedFile } from '../../../contract/records/files.js'
import type { FileRecord, Package, VersionKey, VersionRecord } from '../../../contract/records/packages.js'
import { isIndexSet } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { DatedFile, FileDates } from '../../../format/file-dates.js'
import type { AWAY, OriginCheck, UpstreamFreshness } from '../../../format/freshness.js'
import type { Grammar } from '../../../format/grammar.js'
import {
  errorOf,
  type JudgedVersion,
  type ReasonSource,
  UNDECIDED,
  type VersionJudge,
  type VersionRefusal,
} from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Outline } from '../../../format/sections.js'
import type { Bytes } from '../../../runtime/bytes.js'
import { Memo } from '../../../runtime/memo.js'
import type { Arrival } from '../../../stores/arrival.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'
import type { PublishTarget } from '../../../stores/publish-target.js'
import { RememberedReasons } from '../../rules/remembering.js'
import { isOutage } from '../checks.js'
import { UNKNOWN } from '../recorded.js'
import { listsFile } from '../unlisted.js'
import { AllowedFiles } from './allowed-files.js'
import { withheldFiles } from './joined-files.js'
import { ScreenedOutlines } from './outline.js'
import { packagesInFile } from './packages-in-file.js'

/** Counts the versions of a package that may be used. */
interface VersionCounts {
  /** Stamp of the package when its versions were counted. */
  stamp: string
  /** Identifies the reasons. */
  digest: string
  allowed: number
  /** `stamp` and `digest` with the number of hidden versions and files. */
  mark: string
  /** When the first refusal ends. */
  untilMs: number
  /** A verdict depends on a date that the upstream has not been asked for. */
  lacksDates: boolean
}

type JudgedFile = JudgedVersion & FileDates

const COUNTS_BYTES = 200
const AGELESS = '1970-01-01T00:00:00.000Z'
const FOR_EVER = Number.POSITIVE_INFINITY

/** The files that were judged without a licence. A file of another package, such as a parent POM, may still bring one. */
const unlicensed = new WeakSet<RecordedFile>()

export class ScreenedRepository implements SingleRepository {
  readonly key: string
  readonly record: RepositoryRecord
  readonly #inner: SingleRepository
  readonly #reasons: ReasonSource
  readonly #grammar: Grammar
  readonly #nowMs: () => number
  readonly #tallies = new Memo<VersionCounts>(COUNTS_BYTES)
  readonly #allowed: AllowedFiles
  #revalidating: ScreenedRepository | undefined
  #outlines: ScreenedOutlines | undefined

  constructor(inner: SingleRepository, reasons: ReasonSource, grammar: Grammar, nowMs: () => number) {
    this.key = inner.key
    this.record = inner.record
    this.#inner = inner
    this.#reasons = new RememberedReasons(reasons)
    this.#grammar = grammar
    this.#nowMs = nowMs
    this.#allowed = new AllowedFiles({ repository: this, reasons, nowMs })
  }

  get target(): PublishTarget | undefined {
    return this.#inner.target
  }

  get revision(): number | undefined {
    return this.#inner.revision
  }

  /** Equal wherever the same versions are hidden: it includes the digests of the reasons, and the number of versions hidden by them. */
  stamp(name: string, reference?: string): string | Promise<string> {
    const counted = this.#tallies.get(name)
    // A name that was counted under today's reasons is not reserved.
    const isCounted = counted !== undefined && counted.digest === this.#reasons.digest
    if (!isCounted && this.reserves(name)) return UNKNOWN
    const stamp = this.#inner.stamp(name, reference)
    if (isCounted && counted.stamp === stamp && !counted.lacksDates && this.#lasts(counted)) return counted.mark
    if (stamp === UNKNOWN || !this.concerns(name)) return stamp
    return typeof stamp === 'string' ? this.#marked(name, stamp) : stamp.then((known) => this.#marked(name, known))
  }

  async package(name: string): Promise<Package | undefined> {
    const found = this.reserves(name) ? undefined : await this.#inner.package(name)
    if (!found || !this.concerns(name)) return found
    return { ...found, versions: (await this.#tally(name, await this.#inner.stamp(name))).allowed }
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
    this.#outlines ??= new ScreenedOutlines(this, this.#reasons, this.#nowMs)
    return this.#outlines.of(section, await this.#inner.outline(section))
  }

  /** If the package has versions and all of them are refused, throws the reason at the end: for each rule, that of the newest version. */
  async *versions(name: string): AsyncIterable<VersionRecord> {
    if (this.reserves(name)) return
    if (this.#inner.askDates && this.concerns(name)) await this.#tally(name, await this.#inner.stamp(name))
    const refusals = new Map<VersionRefusal['rule'], VersionRefusal>()
    let isAnyAllowed = false
    for await (const version of this.#inner.versions(name)) {
      const refusal = this.judge(version)
      if (refusal) {
        refusals.delete(refusal.rule)
        refusals.set(refusal.rule, refusal)
        continue
      }
      isAnyAllowed = true
      yield this.#withAllowedFiles(version)
    }
    const newestFirst = isAnyAllowed ? [] : [...refusals.values()].reverse()
    const reason = newestFirst.map((one) => one.reason).join('. ')
    if (newestFirst[0]) throw errorOf({ ...newestFirst[0], reason }, { package: name, version: '' })
  }

  async version(name: string, version: string): Promise<VersionRecord | undefined> {
    let found = this.reserves(name) ? undefined : await this.#inner.version(name, version)
    const asking = found && this.#lacksDate(found) && this.#inner.askDates?.(name)
    if (asking) found = await asking.then(() => this.#inner.version(name, version))
    if (found) this.#refuse(found)
    return found && this.#withAllowedFiles(found)
  }

  async tags(name: string): Promise<Record<string, string>> {
    if (this.reserves(name)) return {}
    const tags = await this.#inner.tags(name)
    if (!this.concerns(name)) return tags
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
    const version = this.reserves(name) ? undefined : await this.#inner.tag(name, tag)
    if (version === undefined || !(await this.#isRefused(name, version))) return version
    const newest = await this.#newest(name, tag, version)
    if (newest === undefined) this.#refuse(await this.#judged(name, version))
    return newest
  }

  async file(path: string): Promise<FileRecord | undefined> {
    const found = await this.fileOrArrival(path)
    return found && ('digest' in found ? found : found.whole())
  }

  fileOrArrival(path: string): Promise<FileRecord | Arrival | undefined> {
    return this.#allowed.find(path, () => this.judgedFile(path))
  }

  protected async judgedFile(path: string): Promise<FileRecord | Arrival | undefined> {
    const expected = await this.#admit(path)
    const found = expected && (await (this.#inner.fileOrArrival?.(path) ?? this.#inner.file(path)))
    const version = found && (await this.#judgedAs(expected, path, found))
    if (!version || this.reserves(version.package)) return undefined
    // After a tag has moved or a build was dropped, the entry describes other files, which may have another licence.
    const isUnlisted = version.files.length > 0 && !listsFile(version.files, path)
    if (!('digest' in found)) {
      const arriving = await this.#forFile(version, path, found)
      this.#refuse(arriving)
      if (
        this.#answer(arriving) !== UNDECIDED &&
        !this.#needsPackages(arriving) &&
        !this.#needsLicence(isUnlisted ? { ...arriving, meta: '' } : arriving)
      )
        return found
    }
    let file = 'digest' in found ? found : await found.whole()
    let judged = await this.#forFile(version, path, file)
    const asking = this.#lacksFileDate(judged, file) && this.askDates?.(file.package, path)
    if (asking) {
      file = (await asking.then(() => this.#inner.file(path))) ?? file
      judged = await this.#forFile(version, path, file)
    }
    // A block may name the digest of any file of the version, or one that is known only now.
    const whole = { ...judged, files: [...judged.files, file] }
    this.#refuse(this.#needsLicence(whole) ? await this.withLicence(whole, file) : whole)
    if (isUnlisted) {
      const unlisted = { ...whole, meta: '' }
      if (this.#needsLicence(unlisted)) this.#refuse(await this.withLicence(unlisted, file))
    }
    if (this.#needsPackages(whole)) this.#refuse(await this.withPackages(whole, file))
    return file
  }

  freshness(name: string, reference?: string): UpstreamFreshness | undefined {
    return this.#inner.freshness?.(name, reference)
  }

  unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY> {
    return this.#inner.unlessAway?.(answer) ?? answer
  }

  async isSilent(name: string): Promise<boolean> {
    return (await this.#inner.isSilent?.(name)) === true
  }

  async renew(name: string, reference?: string): Promise<OriginCheck> {
    const check = this.reserves(name) ? undefined : await this.#inner.renew?.(name, reference)
    return check ?? { known: false, stale: false }
  }

  revalidating(): ScreenedRepository {
    const inner = this.#inner.revalidating?.() ?? this.#inner
    if (inner === this.#inner) return this
    this.#revalidating ??= new ScreenedRepository(inner, this.#reasons, this.#grammar, this.#nowMs)
    return this.#revalidating
  }

  packageOf(path: string): string | undefined {
    return this.#inner.packageOf?.(path)
  }

  files(page: PageRequest): Promise<FileRecord[]> {
    return fill(
      page,
      (next) => this.#inner.files(next),
      ({ path }) => path,
      async (file) => !this.reserves(file.package) && !this.judge(await this.#judgedOf(file)),
    )
  }

  get identify(): SingleRepository['identify'] {
    return this.#inner.identify
  }

  get readAllSections(): SingleRepository['readAllSections'] {
    return this.#inner.readAllSections
  }

  get askDates(): SingleRepository['askDates'] {
    return this.#inner.askDates
  }

  held(): SingleRepository {
    return new ScreenedRepository(this.#inner.held(), this.#reasons, this.#grammar, this.#nowMs)
  }

  open(file: RecordedFile): Promise<Bytes> {
    return this.#inner.open(file)
  }

  ready(file: RecordedFile): Bytes | undefined {
    return this.#inner.ready?.(file)
  }

  /** A version that has reached the minimum age stays usable. */
  fileStamp(file: FileRecord): string | undefined {
    const stamp = this.#inner.fileStamp?.(file)
    if (!stamp || !unlicensed.has(file)) return stamp && this.#allowed.stampOf(file, stamp)
    // What an upstream has gained shows in no record here.
    return this.#isRemote ? undefined : this.#allowed.stampOf(file, `${stamp}@${this.revision}`)
  }

  owner(path: string): Promise<Pick<VersionRecord, 'package' | 'version'> | undefined> {
    return this.#inner.owner(path)
  }

  recorded(name: string, version: string): Promise<VersionRecord | undefined> {
    return this.#inner.recorded(name, version)
  }

  async refuseWithdrawn(name: string): Promise<void> {
    await this.#inner.refuseWithdrawn?.(name)
  }

  reserves(name: string): boolean {
    if (!this.#isRemote) return false
    const isReserved = (one: string) => this.#reasons.reserves?.(one) === true
    return isReserved(this.#released(name)) || this.#grammar.enclosing?.(name).some(isReserved) === true
  }

  /** `ageMs`: no version of the package is younger. */
  concerns(name: string, ageMs?: number): boolean {
    return this.#judgeOf(name, ageMs) !== undefined
  }

  judge(recorded: JudgedVersion, atMs?: number): VersionRefusal | undefined {
    const answer = this.#answer(recorded, atMs)
    return answer === UNDECIDED ? undefined : answer
  }

  /** The version with the licence that one of its files names, where the upstream's listing names none. */
  async withLicence(judged: JudgedVersion, file: RecordedFile): Promise<JudgedVersion> {
    const licence = await this.#inner.licenceOf?.(file, (name) => this.reserves(name))
    if (licence === '') unlicensed.add(file)
    return licence === undefined ? judged : { ...judged, licenceInFile: () => licence }
  }

  /** The version with the packages of another ecosystem that one of its files installs. It reads the file only if a verdict needs that. */
  async withPackages(judged: JudgedVersion, file: RecordedFile): Promise<JudgedVersion> {
    const { repackaging } = this.#grammar
    if (!repackaging || !this.#needsPackages(judged)) return judged
    const found = await packagesInFile(repackaging, this.#inner, file)
    return { ...judged, packagesInFile: () => found }
  }

  #needsPackages(judged: JudgedVersion): boolean {
    if (!this.#grammar.repackaging) return false
    let isAsked = false
    const packagesInFile = () => {
      isAsked = true
      return []
    }
    return !this.judge({ ...judged, packagesInFile }) && isAsked
  }

  /** Whether a block asks for a licence that only the files of the version tell, and nothing else refuses it. */
  #needsLicence(judged: JudgedVersion): boolean {
    return this.#inner.licenceOf !== undefined && this.#lacksLicence(judged)
  }

  #lacksLicence(judged: JudgedVersion): boolean {
    let isAsked = false
    const licenceInFile = () => {
      isAsked = true
      return ''
    }
    return !this.judge({ ...judged, licenceInFile }) && isAsked
  }

  /** Whether a recorded file is refused for good. */
  async blocks(file: FileRecord): Promise<boolean> {
    const judged = { ...(await this.#judgedOf(file)), ...(await this.identify?.(file, file.path)) }
    return typeof this.#answer(judged, FOR_EVER) === 'object'
  }

  #answer(recorded: JudgedVersion, nowMs = this.#nowMs()): ReturnType<VersionJudge> {
    const judge = this.#judgeOf(recorded.package)
    if (!judge) return undefined
    const released = this.#grammar.release?.(recorded.package)
    const named = this.#named(recorded)
    return judge(released ? { ...named, ...released } : named, nowMs)
  }

  #judgeOf(name: string, ageMs = 0): VersionJudge | undefined {
    // An index is as old as its newest package.
    if (isIndexSet(name)) return undefined
    // What was published here need not wait.
    return this.#reasons.about(this.#released(name), this.#isRemote ? ageMs : FOR_EVER)
  }

  /** The version as people know it. */
  #named(judged: JudgedVersion): JudgedVersion {
    const version = this.#grammar.version?.(judged.meta)
    return version === undefined ? judged : { ...judged, version }
  }

  #released(name: string): string {
    return this.#grammar.release?.(name)?.package ?? name
  }

  get #isRemote(): boolean {
    return this.record.type === 'remote'
  }

  #refuse(judged: JudgedVersion): void {
    const refusal = this.judge(judged)
    if (refusal) throw errorOf(refusal, this.#named(judged))
  }

  async #isRefused(name: string, version: string): Promise<boolean> {
    return this.judge(await this.#judged(name, version)) !== undefined
  }

  /** Checks what is known about the version of a path and refuses it if that is enough to decide. undefined: no file can have this path. */
  async #admit(path: string): Promise<JudgedVersion | undefined> {
    const names = [this.packageOf(path), ...(this.#grammar.mentioned?.(path) ?? [])]
    const isReserved = names.some((name) => name !== undefined && this.reserves(name))
    const owner = isReserved ? undefined : await this.#inner.owner(path)
    if (!owner) return undefined
    const version = await this.#ownerOf(path, owner)
    // Without the promised digest, any block of a digest would make clients wait for the end of every file.
    const { promised } = owner
    const judged: JudgedVersion = promised ? { ...version, files: [{ path, offered: true, promised }] } : version
    if (!this.identify) this.#refuse(await this.#forFile(judged, path))
    return judged
  }

  /** A version as it is judged for one of its files. `file` is absent before the file has been requested. */
  async #forFile(version: JudgedVersion, path: string, file?: DatedFile): Promise<JudgedFile> {
    if (!this.concerns(version.package)) return version
    const role = this.#grammar.roleOf?.(path)
    const dates = role === 'pointer' ? { publishedAt: AGELESS } : await this.#inner.datesOf?.(version, path, file)
    const judged = { ...version, isDescription: role !== undefined }
    if (judged.review && (await this.#inner.isExemptFrom?.(judged.review, path))) delete judged.review
    if (!dates) return { ...judged, publishedAt: version.publishedAt || (file?.publishedAt ?? '') }
    const isOwnDate = version.version !== '' && dates.publishedAt !== version.publishedAt
    const datedFile = isOwnDate ? path.slice(path.lastIndexOf('/') + 1) : undefined
    return { ...judged, seenAt: undefined, dateLookup: undefined, datedFile, ...dates }
  }

  #withAllowedFiles(version: VersionRecord): VersionRecord {
    const withheld = withheldFiles(version, (one) => this.judge(one))
    return withheld.size === 0 ? version : { ...version, files: version.files.filter((file) => !withheld.has(file)) }
  }

  /** Whether the upstream has not been asked for the date, and the first sighting alone does not prove that the version is old enough. */
  #lacksDate(judged: JudgedVersion): boolean {
    return judged.seenAt !== undefined && judged.dateLookup === undefined && this.#isTooYoung(judged, judged.seenAt)
  }

  /** Builds read many more descriptions than code, so no other document is read to date a description. */
  #lacksFileDate(judged: JudgedFile, file: FileRecord): boolean {
    if (!judged.canAsk || (judged.isDescription && file.upstreamAt === '')) return false
    return this.#isTooYoung(judged, judged.seenAt ?? file.publishedAt)
  }

  #isTooYoung(judged: JudgedVersion, publishedAt: string): boolean {
    return this.judge({ ...judged, publishedAt, seenAt: undefined })?.rule === 'cooldown'
  }

  /** A package that names itself is judged by that, whatever its path looks like. */
  async #judgedAs(expected: JudgedVersion, path: string, file: FileRecord | Arrival): Promise<JudgedVersion> {
    const identity = await this.identify?.(file, path)
    if (identity) return { ...(await this.#judged(identity.package, identity.version)), ...identity }
    // The version may have been published again since it was read.
    const isReplaced = !this.#isRemote && 'digest' in file && !expected.files.some((one) => isSame(one, file))
    return isReplaced ? this.#judged(file.package, file.version) : expected
  }

  async #judged(name: string, version: string): Promise<JudgedVersion> {
    const recorded = await this.#inner.recorded(name, version)
    return recorded ?? { package: name, version, publishedAt: '', files: [], meta: '' }
  }

  /**
   * A node that is cut off may lack the newest listing. A stored file is then judged by its own record, unless a block needs what only
   * the listing tells: the licence, or the digests of the version's other files.
   */
  #ownerOf(path: string, { package: name, version }: VersionKey): Promise<JudgedVersion> {
    return this.#judged(name, version).catch(async (error: unknown) => {
      const judged = isOutage(error) ? await this.#inner.withoutListing?.(path) : undefined
      if (!judged || (!this.#inner.licenceOf && this.#lacksLicence(judged))) throw error
      if (!this.#grammar.listsNoSiblingDigests && this.#lacksDigests(judged)) throw error
      return judged
    })
  }

  /** Whether the verdict stays open at any age, as it does under a block by digest while the version's files are not known. */
  #lacksDigests(judged: JudgedVersion): boolean {
    return this.#answer({ ...judged, publishedAt: AGELESS }) === UNDECIDED
  }

  async #judgedOf(file: FileRecord): Promise<JudgedVersion> {
    const judged = await this.#forFile(await this.#ownerOf(file.path, file), file.path, file)
    return { ...judged, files: [...judged.files, file] }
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
      if (this.judge(record)) continue
      const { version } = record
      allowed.push(version)
      const isCloser = isBefore(version, hidden) && (substitute === undefined || isBefore(substitute, version))
      if (isCloser && newest.canReplace?.(record, hidden)) substitute = version
    }
    return substitute ?? newest.of(allowed.filter((version) => isBefore(version, hidden))) ?? newest.of(allowed)
  }

  #marked(name: string, stamp: string): string | Promise<string> {
    if (stamp === UNKNOWN) return stamp
    const tally = this.#tally(name, stamp)
    return 'then' in tally ? tally.then(({ mark }) => mark) : tally.mark
  }

  /** The result has a newer stamp if dates were recorded meanwhile. */
  #tally(name: string, stamp: string): VersionCounts | Promise<VersionCounts> {
    const dated = (tally: VersionCounts) =>
      (tally.lacksDates &&
        this.#inner.askDates?.(name)?.then(async () => this.#counted(name, await this.#inner.stamp(name)))) ||
      tally
    const tally = this.#counted(name, stamp)
    return 'then' in tally ? tally.then(dated) : dated(tally)
  }

  #counted(name: string, stamp: string): VersionCounts | Promise<VersionCounts> {
    const known = this.#tallies.get(name)
    const isCurrent = known?.stamp === stamp && known.digest === this.#reasons.digest && this.#lasts(known)
    return isCurrent ? known : this.#count(name, stamp)
  }

  #lasts({ untilMs }: VersionCounts): boolean {
    return untilMs === FOR_EVER || this.#nowMs() < untilMs
  }

  async #count(name: string, stamp: string): Promise<VersionCounts> {
    const { digest } = this.#reasons
    let [allowed, hidden, untilMs, lacksDates] = [0, 0, FOR_EVER, false]
    for await (const version of this.#inner.versions(name)) {
      const refusal = this.judge(version)
      const refusals = refusal ? [refusal] : [...withheldFiles(version, (one) => this.judge(one)).values()]
      if (!refusal) allowed++
      hidden += refusals.length
      for (const one of refusals) untilMs = Math.min(untilMs, one.untilMs ?? FOR_EVER)
      lacksDates ||= this.#lacksDate(version)
    }
    const tally = { stamp, digest, allowed, untilMs, lacksDates, mark: `${stamp}~${digest}.${hidden}` }
    this.#tallies.set(name, tally)
    return tally
  }
}

function isSame(one: PackageFile, file: FileRecord): boolean {
  return 'digest' in one && one.digest === file.digest && one.path === file.path
}

/** Reads until a page of visible entries is full or there are no more. */
export async function fill<T>(
  page: PageRequest,
  read: (page: PageRequest) => Promise<T[]>,
  name: (entry: T) => string,
  keep: (entry: T) => Promise<boolean>,
): Promise<T[]> {
  const kept: T[] = []
  let next = page
  for (;;) {
    const found = await read(next)
    for (const entry of found) {
      if (!(await keep(entry))) continue
      kept.push(entry)
      if (kept.length === page.limit) return kept
    }
    const last = found.at(-1)
    if (last === undefined || found.length < next.limit) return kept
    next = { ...page, after: name(last) }
  }
}
