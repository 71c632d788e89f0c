/**
 * Puts the question "may this version be used?" to the sources of reasons (format/reason.ts), with the facts that they need: the version's
 * name as people know it, the dates of its files, and a licence or packages that only a file tells. It hides nothing itself.
 */
import type { RecordedFile } from '../../../contract/records/files.js'
import { type FileRecord, isIndexSet, type VersionKey, type VersionRecord } from '../../../contract/records/packages.js'
import type { DatedFile, FileDates } from '../../../format/file-dates.js'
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
import type { Screen } from '../../../format/screen.js'
import { isOutage } from '../checks.js'
import { filesOfBuild, type SiftedVersion, siftVersion } from './joined-files.js'
import { packagesInFile } from './packages-in-file.js'

export type JudgedFile = JudgedVersion & FileDates

const AGELESS = '1970-01-01T00:00:00.000Z'
const FOR_EVER = Number.POSITIVE_INFINITY

/** The files that were judged without a licence. A file of another package, such as a parent POM, may still bring one. */
export const unlicensed = new WeakSet<RecordedFile>()

export class RuleScreen implements Screen {
  readonly #inner: SingleRepository
  readonly #reasons: ReasonSource
  readonly #grammar: Grammar
  readonly #nowMs: () => number

  /** `inner`: the repository without its rules. */
  constructor(inner: SingleRepository, reasons: ReasonSource, grammar: Grammar, nowMs: () => number) {
    this.#inner = inner
    this.#reasons = reasons
    this.#grammar = grammar
    this.#nowMs = nowMs
  }

  reserves(name: string): boolean {
    if (!this.#isRemote) return false
    const isReserved = (one: string) => this.#reasons.reserves?.(one) === true
    return isReserved(this.#released(name)) || this.#grammar.enclosing?.(name).some(isReserved) === true
  }

  concerns(name: string, ageMs?: number): boolean {
    return this.#judgeAbout(name, ageMs) !== undefined
  }

  judge(recorded: JudgedVersion, atMs?: number): VersionRefusal | undefined {
    const answer = this.answer(recorded, atMs)
    return answer === UNDECIDED ? undefined : answer
  }

  sift(version: VersionRecord, atMs?: number): SiftedVersion {
    return siftVersion(version, (one) => this.judge(one, atMs), this.#grammar)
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
    if (!repackaging || !this.needsPackages(judged)) return judged
    const found = await packagesInFile(repackaging, this.#inner, file)
    return { ...judged, packagesInFile: () => found }
  }

  async judgeOf(): Promise<(version: JudgedVersion) => VersionRefusal | undefined> {
    return (version) => this.judge(version)
  }

  /** Only a tag of a version with parts stays behind (composed.ts). */
  async withheldTag(): Promise<undefined> {
    return undefined
  }

  async blocks(file: FileRecord): Promise<boolean> {
    const judged = { ...(await this.judgedOf(file)), ...(await this.#inner.upstream?.identify?.(file, file.path)) }
    return typeof this.answer(judged, FOR_EVER) === 'object'
  }

  /** Throws the reason, if there is one. */
  refuse(judged: JudgedVersion): void {
    const refusal = this.judge(judged)
    if (refusal) throw errorOf(refusal, this.#named(judged))
  }

  /** Like `judge`, but tells an open verdict from an allowed version. */
  answer(recorded: JudgedVersion, nowMs = this.#nowMs()): ReturnType<VersionJudge> {
    const judge = this.#judgeAbout(recorded.package)
    if (!judge) return undefined
    const released = this.#grammar.release?.(recorded.package)
    const named = this.#named(recorded)
    return judge(released ? { ...named, ...released } : named, nowMs)
  }

  /** Whether a verdict asks for the packages that a file installs, and nothing else refuses the version. */
  needsPackages(judged: JudgedVersion): boolean {
    if (!this.#grammar.repackaging) return false
    let isAsked = false
    const packagesInFile = () => {
      isAsked = true
      return []
    }
    return !this.judge({ ...judged, packagesInFile }) && isAsked
  }

  /** Whether a block asks for a licence that only the files of the version tell, and nothing else refuses it. */
  needsLicence(judged: JudgedVersion): boolean {
    return this.#inner.licenceOf !== undefined && this.#lacksLicence(judged)
  }

  /** Whether the upstream has not been asked for the date, and the first sighting alone does not prove that the version is old enough. */
  lacksDate(judged: JudgedVersion): boolean {
    return judged.seenAt !== undefined && judged.dateLookup === undefined && this.isTooYoung(judged, judged.seenAt)
  }

  /** Whether the version would have to wait if it had this date. */
  isTooYoung(judged: JudgedVersion, publishedAt: string): boolean {
    return this.judge({ ...judged, publishedAt, seenAt: undefined })?.rule === 'cooldown'
  }

  /** The recorded version, or a blank one if it has no record. */
  async judged(name: string, version: string): Promise<JudgedVersion> {
    const recorded = await this.#inner.recorded(name, version)
    return recorded ?? { package: name, version, publishedAt: '', files: [], meta: '' }
  }

  /**
   * A node that is cut off may lack the newest listing. A stored file is then judged by its own record, unless a block needs what only
   * the listing tells: the licence, or the digests of the version's other files.
   */
  ownerOf(path: string, { package: name, version }: VersionKey): Promise<JudgedVersion> {
    return this.judged(name, version).catch(async (error: unknown) => {
      const judged = isOutage(error) ? await this.#inner.upstream?.withoutListing(path) : undefined
      if (!judged || (!this.#inner.licenceOf && this.#lacksLicence(judged))) throw error
      if (!this.#grammar.listsNoSiblingDigests && this.#lacksDigests(judged)) throw error
      return judged
    })
  }

  /** A version as it is judged for one of its files. `file` is absent before the file has been requested. */
  async forFile(version: JudgedVersion, path: string, file?: DatedFile): Promise<JudgedFile> {
    if (!this.concerns(version.package)) return version
    const role = this.#grammar.roleOf?.(path)
    const dates =
      role === 'pointer' ? { publishedAt: AGELESS } : await this.#inner.upstream?.datesOf(version, path, file)
    const files = filesOfBuild(version.files, path, this.#grammar)
    const judged = { ...version, files, isDescription: role !== undefined }
    if (judged.review && (await this.#inner.upstream?.isExemptFrom(judged.review, path))) delete judged.review
    if (!dates) return { ...judged, publishedAt: version.publishedAt || (file?.publishedAt ?? '') }
    const isOwnDate = version.version !== '' && dates.publishedAt !== version.publishedAt
    const datedFile = isOwnDate ? path.slice(path.lastIndexOf('/') + 1) : undefined
    return { ...judged, seenAt: undefined, dateLookup: undefined, datedFile, ...dates }
  }

  /** The version of a recorded file, as it is judged for that file. */
  async judgedOf(file: FileRecord): Promise<JudgedVersion> {
    const judged = await this.forFile(await this.ownerOf(file.path, file), file.path, file)
    return { ...judged, files: [...judged.files, file] }
  }

  #lacksLicence(judged: JudgedVersion): boolean {
    let isAsked = false
    const licenceInFile = () => {
      isAsked = true
      return ''
    }
    return !this.judge({ ...judged, licenceInFile }) && isAsked
  }

  /** Whether the verdict stays open at any age, as it does under a block by digest while the version's files are not known. */
  #lacksDigests(judged: JudgedVersion): boolean {
    return this.answer({ ...judged, publishedAt: AGELESS }) === UNDECIDED
  }

  #judgeAbout(name: string, ageMs = 0): VersionJudge | undefined {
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
    return this.#inner.record.type === 'remote'
  }
}
