/**
 * Finds a file and applies the rules to it, as early as each verdict is possible: before the upstream is asked, while the file arrives, and
 * when it is whole. A client waits for the end of a file only if a verdict depends on its contents.
 */
import type { PackageFile } from '../../../contract/records/files.js'
import type { FileRecord } from '../../../contract/records/packages.js'
import type { Grammar } from '../../../format/grammar.js'
import { type JudgedVersion, UNDECIDED } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { RegistryError } from '../../../runtime/errors.js'
import type { Arrival } from '../../../stores/arrival.js'
import { listsFile } from '../unlisted.js'
import type { JudgedFile, RuleScreen } from './rule-screen.js'

export class JudgedFiles {
  readonly #inner: SingleRepository
  readonly #rules: RuleScreen
  readonly #grammar: Grammar

  /** `inner`: the repository without its rules. */
  constructor(inner: SingleRepository, rules: RuleScreen, grammar: Grammar) {
    this.#inner = inner
    this.#rules = rules
    this.#grammar = grammar
  }

  /** Throws `forbidden` with the reason. undefined: there is no such file, or its name is reserved. */
  async find(path: string): Promise<FileRecord | Arrival | undefined> {
    const expected = await this.#admit(path)
    if (!expected) return undefined
    try {
      return await this.#judged(expected, path)
    } catch (error) {
      // The file is younger than its section says. Once its date is recorded, outlines leave it out.
      const { upstream } = this.#inner
      if (upstream?.readAllSections && error instanceof RegistryError && error.code === 'cooldown')
        await upstream.askDates?.(expected.package, path)
      throw error
    }
  }

  async #judged(expected: JudgedVersion, path: string): Promise<FileRecord | Arrival | undefined> {
    const found = await this.#inner.fileOrArrival(path)
    const version = found && (await this.#judgedAs(expected, path, found))
    if (!version || this.#rules.reserves(version.package)) return undefined
    // After a tag has moved or a build was dropped, the entry describes other files, which may have another licence.
    const isUnlisted = version.files.length > 0 && !listsFile(version.files, path)
    if (!('digest' in found)) {
      const arriving = await this.#rules.forFile(version, path, found)
      this.#rules.refuse(arriving)
      if (
        this.#rules.answer(arriving) !== UNDECIDED &&
        !this.#rules.needsPackages(arriving) &&
        !this.#rules.needsLicence(isUnlisted ? { ...arriving, meta: '' } : arriving)
      )
        return found
    }
    let file = 'digest' in found ? found : await found.whole()
    let judged = await this.#rules.forFile(version, path, file)
    const asking = this.#lacksFileDate(judged, file) && this.#inner.upstream?.askDates?.(file.package, path)
    if (asking) {
      file = (await asking.then(() => this.#inner.file(path))) ?? file
      judged = await this.#rules.forFile(version, path, file)
    }
    // A block may name the digest of any file of the version, or one that is known only now.
    const whole = { ...judged, files: [...judged.files, file] }
    this.#rules.refuse(this.#rules.needsLicence(whole) ? await this.#rules.withLicence(whole, file) : whole)
    if (isUnlisted) {
      const unlisted = { ...whole, meta: '' }
      if (this.#rules.needsLicence(unlisted)) this.#rules.refuse(await this.#rules.withLicence(unlisted, file))
    }
    if (this.#rules.needsPackages(whole)) this.#rules.refuse(await this.#rules.withPackages(whole, file))
    return file
  }

  /** Checks what is known about the version of a path and refuses it if that is enough to decide. undefined: no file can have this path. */
  async #admit(path: string): Promise<JudgedVersion | undefined> {
    const names = [this.#inner.upstream?.packageOf(path), ...(this.#grammar.mentioned?.(path) ?? [])]
    const isReserved = names.some((name) => name !== undefined && this.#rules.reserves(name))
    const owner = isReserved ? undefined : await this.#inner.owner(path)
    if (!owner) return undefined
    const version = await this.#rules.ownerOf(path, owner)
    // Without the promised digest, any block of a digest would make clients wait for the end of every file.
    const { promised } = owner
    const judged: JudgedVersion = promised ? { ...version, files: [{ path, offered: true, promised }] } : version
    if (!this.#inner.upstream?.identify) this.#rules.refuse(await this.#rules.forFile(judged, path))
    return judged
  }

  /** A package that names itself is judged by that, whatever its path looks like. */
  async #judgedAs(expected: JudgedVersion, path: string, file: FileRecord | Arrival): Promise<JudgedVersion> {
    const identity = await this.#inner.upstream?.identify?.(file, path)
    if (identity) return { ...(await this.#rules.judged(identity.package, identity.version)), ...identity }
    // The version may have been published again since it was read.
    const isReplaced =
      this.#inner.record.type !== 'remote' && 'digest' in file && !expected.files.some((one) => isSame(one, file))
    return isReplaced ? this.#rules.judged(file.package, file.version) : expected
  }

  /** Builds read many more descriptions than code, so no other document is read to date a description. */
  #lacksFileDate(judged: JudgedFile, file: FileRecord): boolean {
    if (!judged.canAsk || (judged.isDescription && file.upstreamAt === '')) return false
    return this.#rules.isTooYoung(judged, judged.seenAt ?? file.publishedAt)
  }
}

function isSame(one: PackageFile, file: FileRecord): boolean {
  return 'digest' in one && one.digest === file.digest && one.path === file.path
}
