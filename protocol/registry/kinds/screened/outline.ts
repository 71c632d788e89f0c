/**
 * Outlines behind rules. Of an upstream's packages, only those that a rule concerns are read, and again only when they change or a version
 * comes of age. A package from which nothing is withheld passes as it is, so what was rendered of it serves all repositories.
 *
 * A section may tell only when a file was built, while its download is judged by when it was uploaded. The upstream is therefore asked about
 * the files that would be too young if they had been uploaded somewhat later (remote/upload-dates.ts).
 */

import type { VersionRecord } from '../../../contract/records/packages.js'
import type { ReasonSource, VersionRefusal } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import type { Outline, OutlinedPackage } from '../../../format/sections.js'
import { pace } from '../../../runtime/reading/pace.js'
import { SerialQueue } from '../../../runtime/turn.js'
import { DAY_MS } from '../../rules/minimum-age.js'
import { ignoreOutage, RETRY_MS } from '../checks.js'
import { dateOf } from './joined-files.js'
import type { RuleScreen } from './rule-screen.js'

type OutlineRules = Pick<RuleScreen, 'reserves' | 'concerns' | 'sift' | 'isTooYoung'>

interface OutlineVerdict {
  /** The stamp of what was judged. */
  stamp: string
  /** When the first refusal ends. */
  untilMs: number
  /** The number of withheld versions and files. undefined: the package could not be read. */
  withheld: number | undefined
  /** The paths of allowed files about whose dates the upstream should be asked. */
  doubtful: readonly string[]
}

interface JudgedOutline {
  stamp: string
  digest: string
  untilMs: number
  /** When the questions about dates that are still open are put again. */
  askAgainMs: number
  verdicts: ReadonlyMap<string, OutlineVerdict>
  screened: Outline
}

const FOR_EVER = Number.POSITIVE_INFINITY
/** Nearly all files are uploaded within this time after they were built. */
const UPLOAD_DELAY_MS = 2 * DAY_MS
const MOST_QUESTIONS = 256

export class ScreenedOutlines {
  readonly #inner: SingleRepository
  readonly #rules: OutlineRules
  readonly #reasons: Pick<ReasonSource, 'digest'>
  readonly #nowMs: () => number
  readonly #sections = new Map<string, JudgedOutline>()
  readonly #turn = new SerialQueue()

  constructor(
    inner: SingleRepository,
    rules: OutlineRules,
    reasons: Pick<ReasonSource, 'digest'>,
    nowMs: () => number,
  ) {
    this.#inner = inner
    this.#rules = rules
    this.#reasons = reasons
    this.#nowMs = nowMs
  }

  async of(section: string): Promise<Outline> {
    const whole = await this.#inner.outline(section)
    if (this.#inner.record.type !== 'remote') return this.#ofHosted(whole)
    const judge = async () => this.#known(section, whole) ?? this.#judgeAndAsk(section, whole)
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
    const isCurrent = known?.stamp === stamp && known.digest === this.#reasons.digest
    return isCurrent && this.#nowMs() < Math.min(known.untilMs, known.askAgainMs) ? known.screened : undefined
  }

  async #judgeAndAsk(section: string, whole: Outline): Promise<Outline> {
    let judged = await this.#judgeAll(whole, this.#sections.get(section))
    const open = [...judged.verdicts].flatMap(([name, { doubtful }]) => doubtful.map((path) => ({ name, path })))
    const answers = open
      .slice(0, MOST_QUESTIONS)
      .flatMap(({ name, path }) => this.#inner.upstream?.askDates?.(name, path) ?? [])
    await Promise.all(answers)
    if (answers.length > 0) judged = await this.#judgeAll(await this.#inner.outline(section), judged)
    this.#sections.set(section, judged)
    return judged.screened
  }

  async #judgeAll(whole: Outline, before: JudgedOutline | undefined): Promise<JudgedOutline> {
    const [rules, { digest }, nowMs] = [this.#rules, this.#reasons, this.#nowMs()]
    const verdicts = new Map<string, OutlineVerdict>()
    let [untilMs, askAgainMs] = [FOR_EVER, FOR_EVER]
    for (const name of whole.names()) {
      if (pace.isDue) await pace.rest()
      const found = whole.package(name)
      if (!found || !rules.concerns(name, nowMs - (found.offer?.newestMs ?? nowMs) - UPLOAD_DELAY_MS)) continue
      const known = before?.digest === digest ? before.verdicts.get(name) : undefined
      const verdict = known?.stamp === found.stamp && nowMs < known.untilMs ? known : await this.#judge(found, nowMs)
      verdicts.set(name, verdict)
      untilMs = Math.min(untilMs, verdict.untilMs)
      if (verdict.doubtful.length > 0) askAgainMs = nowMs + RETRY_MS
    }
    const screened = this.#ofRemote(whole, { digest, untilMs, verdicts }, nowMs)
    return { stamp: whole.stamp, digest, untilMs, askAgainMs, verdicts, screened }
  }

  async #judge(found: OutlinedPackage, nowMs: number): Promise<OutlineVerdict> {
    const { stamp } = found
    const versions = await found.versions().catch(ignoreOutage)
    if (!versions) return { stamp, untilMs: nowMs + RETRY_MS, withheld: undefined, doubtful: [] }
    const { usable, refusals } = await this.#sift(versions, nowMs)
    const untilMs = refusals.reduce((first, one) => Math.min(first, one.untilMs ?? FOR_EVER), FOR_EVER)
    return {
      stamp,
      untilMs,
      withheld: refusals.length,
      doubtful: usable.flatMap((one) => this.#doubtfulIn(one, found)),
    }
  }

  #doubtfulIn(version: VersionRecord, { datedPaths }: OutlinedPackage): string[] {
    const isClose = (builtAt = '') =>
      builtAt !== '' && this.#rules.isTooYoung(version, new Date(Date.parse(builtAt) + UPLOAD_DELAY_MS).toISOString())
    const undated = version.files.filter(({ path }) => !datedPaths?.has(path))
    if (!isClose(undated.map(dateOf).sort().at(-1))) return []
    return undated.filter((file) => isClose(dateOf(file))).map(({ path }) => path)
  }

  #ofRemote(
    whole: Outline,
    { digest, untilMs, verdicts }: Pick<JudgedOutline, 'digest' | 'untilMs' | 'verdicts'>,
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
      const sifted = this.#rules.sift(version, atMs)
      if (sifted.usable) usable.push(sifted.usable)
      for (const one of sifted.refusals) refusals.push(one)
    }
    return { usable, refusals }
  }
}
