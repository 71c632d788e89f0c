/**
 * Counts the versions of each package that the rules allow, and remembers the count until the package or the rules change, or a refusal ends.
 * The count is part of the package's stamp, so a rendered index is made anew when a version comes of age.
 */
import type { ReasonSource } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { Memo } from '../../../runtime/memo.js'
import { UNKNOWN } from '../recorded.js'
import type { RuleScreen } from './rule-screen.js'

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

const COUNTS_BYTES = 200
const FOR_EVER = Number.POSITIVE_INFINITY

export class AllowedVersionCounts {
  readonly #inner: SingleRepository
  readonly #rules: RuleScreen
  readonly #reasons: Pick<ReasonSource, 'digest'>
  readonly #nowMs: () => number
  readonly #tallies = new Memo<VersionCounts>(COUNTS_BYTES)

  /** `inner`: the repository without its rules. */
  constructor(inner: SingleRepository, rules: RuleScreen, reasons: Pick<ReasonSource, 'digest'>, nowMs: () => number) {
    this.#inner = inner
    this.#rules = rules
    this.#reasons = reasons
    this.#nowMs = nowMs
  }

  /** Equal wherever the same versions are hidden: it includes the digests of the reasons, and the number of versions hidden by them. */
  stamp(name: string, reference?: string): string | Promise<string> {
    const counted = this.#tallies.get(name)
    // A name that was counted under today's reasons is not reserved.
    const isCounted = counted !== undefined && counted.digest === this.#reasons.digest
    if (!isCounted && this.#rules.reserves(name)) return UNKNOWN
    const stamp = this.#inner.stamp(name, reference)
    if (isCounted && counted.stamp === stamp && !counted.lacksDates && this.#lasts(counted)) return counted.mark
    if (stamp === UNKNOWN || !this.#rules.concerns(name)) return stamp
    return typeof stamp === 'string' ? this.#marked(name, stamp) : stamp.then((known) => this.#marked(name, known))
  }

  #marked(name: string, stamp: string): string | Promise<string> {
    if (stamp === UNKNOWN) return stamp
    const tally = this.of(name, stamp)
    return 'then' in tally ? tally.then(({ mark }) => mark) : tally.mark
  }

  /** The result has a newer stamp if dates were recorded meanwhile. */
  of(name: string, stamp: string): VersionCounts | Promise<VersionCounts> {
    const dated = (tally: VersionCounts) =>
      (tally.lacksDates &&
        this.#inner.upstream?.askDates?.(name)?.then(async () => this.#counted(name, await this.#inner.stamp(name)))) ||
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
      const { usable, refusals } = this.#rules.sift(version)
      if (usable) allowed++
      hidden += refusals.length
      for (const one of refusals) untilMs = Math.min(untilMs, one.untilMs ?? FOR_EVER)
      lacksDates ||= this.#rules.lacksDate(version)
    }
    const tally = { stamp, digest, allowed, untilMs, lacksDates, mark: `${stamp}~${digest}.${hidden}` }
    this.#tallies.set(name, tally)
    return tally
  }
}
