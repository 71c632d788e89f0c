/**
 * A client can ask a remote repository for a part before the version that names it is recorded. The versions that could decide about the
 * part are then looked up first: those that recorded ones contain or describe, and those that blocks name. The lookups of one request are
 * limited in number and time.
 */
import type { VersionKey } from '../../../contract/records/packages.js'
import type { AWAY } from '../../../format/freshness.js'
import type { ReasonSource } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { isRefused, type WholeVerdict } from '../../rules/whole-versions.js'
import { ignoreOutage } from '../checks.js'
import type { JudgedPackage, PackageVerdicts } from './package-verdicts.js'

const LOOKUPS_AT_ONCE = 8
const MOST_LOOKUPS = 64

export class CompletedVerdicts {
  readonly #inner: SingleRepository
  readonly #verdicts: PackageVerdicts
  readonly #reasons: ReasonSource
  readonly #isRemote: boolean

  /** `inner`: the repository without its rules. */
  constructor(inner: SingleRepository, verdicts: PackageVerdicts, reasons: ReasonSource) {
    this.#inner = inner
    this.#verdicts = verdicts
    this.#reasons = reasons
    this.#isRemote = inner.record.type === 'remote'
  }

  /** A client may ask for a signature without having asked for what is signed, and for a platform without its blocked index. */
  async onVersion({ package: name, version }: VersionKey): Promise<WholeVerdict | undefined> {
    let judged = await this.#verdicts.of(name)
    if (!this.#isRemote) return judged.versions.get(version)
    if (isTooYoung(judged.versions.get(version))) {
      await this.#askDate(name, version)
      judged = await this.#verdicts.of(name)
    }
    const verdict = judged.versions.get(version)
    const mayBePart = verdict === 'allowed' && judged.loose.has(version)
    const wholes = mayBePart ? this.#unrecordedBlocked(name, judged) : (judged.missingSubjects.get(version) ?? [])
    if (wholes.length === 0) return verdict
    await this.#lookUp(name, wholes.slice(0, LOOKUPS_AT_ONCE))
    return (await this.#verdicts.of(name)).versions.get(version)
  }

  /** undefined: no version names the part. */
  async onPart(name: string, part: string): Promise<WholeVerdict | undefined> {
    const [asked, answered] = [new Set<string>(), new Set<string>()]
    for (;;) {
      const judged = await this.#verdicts.of(name)
      const verdict = judged.parts.get(part)
      if (verdict === 'allowed' || !this.#isRemote) return verdict
      // Only an allowed version can change the verdict on a part that is refused.
      const open = [...judged.missing].filter(([one, passed]) => !answered.has(one) && !(verdict && isRefused(passed)))
      const wanted = [...(verdict ? [] : this.#unrecordedBlocked(name, judged)), ...open.map(([version]) => version)]
      const next = wanted.filter((version) => !asked.has(version)).slice(0, LOOKUPS_AT_ONCE)
      // A refused version that could not be read may name the part.
      if (next.length === 0 || asked.size >= MOST_LOOKUPS)
        return verdict ?? open.map(([, passed]) => passed).find(isRefused)
      for (const version of next) asked.add(version)
      for (const version of await this.#lookUp(name, next)) answered.add(version)
    }
  }

  /** Earlier versions of Cairn recorded manifests without the upstream's date. */
  async #askDate(name: string, version: string): Promise<void> {
    const [file] = (await this.#inner.recorded(name, version))?.files ?? []
    if (file && 'digest' in file && file.upstreamAt === undefined)
      await this.#inner.upstream?.askDates?.(name, file.path)
  }

  /** The newest block comes first. */
  #unrecordedBlocked(name: string, { versions }: JudgedPackage): string[] {
    return (this.#reasons.blockedDigests?.(name) ?? []).filter((digest) => !versions.has(digest)).reverse()
  }

  /** Returns the versions about which the origin has given an answer soon. */
  async #lookUp(name: string, versions: readonly string[]): Promise<string[]> {
    const ask = (version: string) =>
      this.#unlessAway(this.#inner.version(name, version).then(() => version, ignoreOutage))
    return (await Promise.all(versions.map(ask))).filter((answer) => typeof answer === 'string')
  }

  #unlessAway<T>(answer: Promise<T>): Promise<T | typeof AWAY> {
    return this.#inner.upstream?.unlessAway(answer) ?? answer
  }
}

function isTooYoung(verdict: WholeVerdict | undefined): boolean {
  return isRefused(verdict) && verdict.refusal.rule === 'cooldown'
}
