/**
 * Outlines behind rules. Of an upstream's packages, only those that a rule concerns are read, and again only when they change or a version
 * comes of age. A package from which nothing is withheld passes as it is, so what was rendered of it serves all repositories.
 */

import type { VersionRecord } from '../../../contract/records/packages.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import type { ReasonSource, VersionRefusal } from '../../../format/reason.js'
import type { Screen } from '../../../format/screen.js'
import type { Outline, OutlinedPackage } from '../../../format/sections.js'
import { pace } from '../../../runtime/reading/pace.js'
import { SerialQueue } from '../../../runtime/turn.js'
import { ignoreOutage, RETRY_MS } from '../checks.js'
import { withheldFiles } from './joined-files.js'

type OutlineRules = Pick<Screen, 'reserves' | 'concerns' | 'judge'>

interface OutlineVerdict {
  /** The stamp of what was judged. */
  stamp: string
  /** When the first refusal ends. */
  untilMs: number
  /** The number of withheld versions and files. undefined: the package could not be read. */
  withheld: number | undefined
}

interface JudgedOutline {
  stamp: string
  digest: string
  untilMs: number
  verdicts: ReadonlyMap<string, OutlineVerdict>
  screened: Outline
}

const FOR_EVER = Number.POSITIVE_INFINITY

export class ScreenedOutlines {
  readonly #record: RepositoryRecord
  readonly #rules: OutlineRules
  readonly #reasons: Pick<ReasonSource, 'digest'>
  readonly #nowMs: () => number
  readonly #sections = new Map<string, JudgedOutline>()
  readonly #turn = new SerialQueue()

  constructor(
    record: RepositoryRecord,
    rules: OutlineRules,
    reasons: Pick<ReasonSource, 'digest'>,
    nowMs: () => number,
  ) {
    this.#record = record
    this.#rules = rules
    this.#reasons = reasons
    this.#nowMs = nowMs
  }

  async of(section: string, whole: Outline): Promise<Outline> {
    if (this.#record.type !== 'remote') return this.#ofHosted(whole)
    const judge = async () => this.#known(section, whole) ?? this.#judgeAll(section, whole)
    return this.#known(section, whole) ?? this.#turn.run(judge)
  }

  /** No verdict on a hosted version ends by itself, so nothing has to be read in advance. */
  #ofHosted(whole: Outline): Outline {
    const { digest } = this.#reasons
    return {
      ...whole,
      stamp: `${whole.stamp}~${digest}`,
      package: (name) => {
        const found = whole.package(name)
        return found && this.#rules.concerns(name) ? this.#screened(found, digest, this.#nowMs()) : found
      },
    }
  }

  #known(section: string, { stamp }: Outline): Outline | undefined {
    const known = this.#sections.get(section)
    const isCurrent = known?.stamp === stamp && known.digest === this.#reasons.digest && this.#nowMs() < known.untilMs
    return isCurrent ? known.screened : undefined
  }

  async #judgeAll(section: string, whole: Outline): Promise<Outline> {
    const [rules, { digest }, nowMs] = [this.#rules, this.#reasons, this.#nowMs()]
    const before = this.#sections.get(section)
    const verdicts = new Map<string, OutlineVerdict>()
    let untilMs = FOR_EVER
    for (const name of whole.names()) {
      if (pace.isDue) await pace.rest()
      const found = whole.package(name)
      if (!found || !rules.concerns(name, nowMs - (found.offer?.newestMs ?? nowMs))) continue
      const known = before?.digest === digest ? before.verdicts.get(name) : undefined
      const verdict = known?.stamp === found.stamp && nowMs < known.untilMs ? known : await this.#judge(found, nowMs)
      verdicts.set(name, verdict)
      untilMs = Math.min(untilMs, verdict.untilMs)
    }
    const screened = this.#ofRemote(whole, { digest, untilMs, verdicts }, nowMs)
    this.#sections.set(section, { stamp: whole.stamp, digest, untilMs, verdicts, screened })
    return screened
  }

  async #judge(found: OutlinedPackage, nowMs: number): Promise<OutlineVerdict> {
    const { stamp } = found
    const versions = await found.versions().catch(ignoreOutage)
    if (!versions) return { stamp, untilMs: nowMs + RETRY_MS, withheld: undefined }
    const { refusals } = await this.#sift(versions, nowMs)
    const untilMs = refusals.reduce((first, one) => Math.min(first, one.untilMs ?? FOR_EVER), FOR_EVER)
    return { stamp, untilMs, withheld: refusals.length }
  }

  #ofRemote(
    whole: Outline,
    { digest, untilMs, verdicts }: Omit<JudgedOutline, 'stamp' | 'screened'>,
    atMs: number,
  ): Outline {
    return {
      ...whole,
      stamp: `${whole.stamp}~${digest}.${untilMs}`,
      claims: (name) => whole.claims(name) && !this.#rules.reserves(name),
      package: (name) => {
        const found = this.#rules.reserves(name) ? undefined : whole.package(name)
        const { withheld } = verdicts.get(name) ?? { withheld: 0 }
        if (!found || withheld === 0) return found
        if (withheld !== undefined) return this.#screened(found, `${digest}.${withheld}`, atMs)
        // A node that is cut off may lack some packages. They keep their offer, so only requests for their versions fail.
        return { ...found, ...this.#screened(found, `${digest}?${atMs}`, atMs) }
      },
    }
  }

  #screened(found: OutlinedPackage, mark: string, atMs: number): OutlinedPackage {
    return {
      stamp: `${found.stamp}~${mark}`,
      versions: async () => (await this.#sift(await found.versions(), atMs)).usable,
    }
  }

  async #sift(
    versions: readonly VersionRecord[],
    atMs: number,
  ): Promise<{ usable: VersionRecord[]; refusals: VersionRefusal[] }> {
    const [usable, refusals]: [VersionRecord[], VersionRefusal[]] = [[], []]
    for (const version of versions) {
      if (pace.isDue) await pace.rest()
      const refusal = this.#rules.judge(version, atMs)
      if (refusal) refusals.push(refusal)
      else {
        const withheld = withheldFiles(version, (one) => this.#rules.judge(one, atMs))
        for (const one of withheld.values()) refusals.push(one)
        usable.push({ ...version, files: version.files.filter((file) => !withheld.has(file)) })
      }
    }
    return { usable, refusals }
  }
}
