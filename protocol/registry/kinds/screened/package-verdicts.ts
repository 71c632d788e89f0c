/**
 * Reads all versions of a package whose versions have parts, judges them as wholes (rules/whole-versions.ts), and remembers the result
 * until the package or the rules change, or a version comes of age. No upstream is asked.
 */

import type { VersionRecord } from '../../../contract/records/packages.js'
import type { Composition } from '../../../format/composition.js'
import type { JudgedVersion, ReasonSource, VersionRefusal } from '../../../format/reason.js'
import type { SingleRepository } from '../../../format/repository.js'
import { Memo } from '../../../runtime/memo.js'
import { pace } from '../../../runtime/reading/pace.js'
import type { Metadata } from '../../../stores/metadata/metadata.js'
import { judgeAsWholes, type LinkedVersion, type WholeVerdicts } from '../../rules/whole-versions.js'

export interface PackageVerdictsParts {
  /** The repository without its rules. */
  recorded: SingleRepository
  metadata: Pick<Metadata, 'head' | 'stamp' | 'tags'>
  composition: Composition
  reasons: Pick<ReasonSource, 'digest'>
  judge: (version: JudgedVersion) => VersionRefusal | undefined
  /** Like `judge`, but no version is too young. */
  judgeAtAnyAge: (version: JudgedVersion) => VersionRefusal | undefined
  nowMs: () => number
}

export interface JudgedPackage extends WholeVerdicts {
  /** Identifies the records and the rules that were judged. */
  state: string
  /** When they were judged. */
  atMs: number
  /** When the next version comes of age. */
  untilMs: number
  allowed: number
}

/** In bytes: the verdict on a version or a part, with its digest, and what each package needs besides. */
const [VERDICT_BYTES, PACKAGE_BYTES] = [130, 600]
const MOST_BYTES = 4 * 1024 * 1024
/** A report about past downloads moves the clock back. Verdicts are made anew when it has gone back this far. */
const EARLIER_MS = 3_600_000

export class PackageVerdicts {
  readonly #parts: PackageVerdictsParts
  // A package that exceeds the limit of all memos by itself must still be remembered.
  readonly #known = new Memo<JudgedPackage>(({ versions, parts }) =>
    Math.min(MOST_BYTES, PACKAGE_BYTES + VERDICT_BYTES * (versions.size + parts.size)),
  )
  readonly #running = new Map<string, Promise<JudgedPackage>>()

  constructor(parts: PackageVerdictsParts) {
    this.#parts = parts
  }

  /** Does not wait if the result is in memory. */
  of(name: string): JudgedPackage | Promise<JudgedPackage> {
    const { metadata, recorded } = this.#parts
    const last = metadata.stamp(recorded.record.scope, name)
    return typeof last === 'number' ? this.#after(name, last) : last.then((number) => this.#after(name, number))
  }

  #after(name: string, last: number): JudgedPackage | Promise<JudgedPackage> {
    const { metadata, reasons, nowMs } = this.#parts
    const state = `${metadata.head.epoch}.${last}~${reasons.digest}`
    const known = this.#known.get(name)
    const now = nowMs()
    if (known?.state === state && now < known.untilMs && now > known.atMs - EARLIER_MS) return known
    const key = `${name}\0${state}`
    const running = this.#running.get(key) ?? this.#judgeAll(name, state).finally(() => this.#running.delete(key))
    this.#running.set(key, running)
    return running
  }

  async #judgeAll(name: string, state: string): Promise<JudgedPackage> {
    const { metadata, recorded, nowMs } = this.#parts
    const atMs = nowMs()
    const tags = new Map<string, string[]>()
    for (const [tag, version] of Object.entries(await metadata.tags(recorded.record.scope, name))) {
      const known = tags.get(version)
      if (known) known.push(tag)
      else tags.set(version, [tag])
    }
    const all: LinkedVersion[] = []
    let untilMs = Number.POSITIVE_INFINITY
    for await (const record of recorded.versions(name)) {
      if (pace.isDue) await pace.rest()
      const linked = this.#linked(record, tags.get(record.version) ?? [])
      untilMs = Math.min(untilMs, linked.young?.untilMs ?? untilMs)
      all.push(linked)
    }
    const verdicts = await judgeAsWholes(all, recorded.record.type === 'remote')
    const allowed = [...verdicts.versions.values()].filter((verdict) => verdict === 'allowed').length
    const judged = { ...verdicts, state, atMs, untilMs, allowed }
    this.#known.set(name, judged)
    return judged
  }

  #linked(record: VersionRecord, tags: readonly string[]): LinkedVersion {
    const { composition, judgeAtAnyAge } = this.#parts
    const { version, first, formerTags = [] } = record
    const { contains, uses, subject, isUsable } = composition.linksOf(record)
    const isName = (tag: string) => composition.subjectOf(tag) === undefined
    const allTags = [...tags, ...formerTags.map(({ tag }) => tag)]
    const names = allTags.filter(isName)
    const claimed = [subject, ...allTags.map(composition.subjectOf)].filter((one) => one !== undefined)
    const subjects = isUsable || names.length > 0 ? [] : [...new Set(claimed)]
    const barred = judgeAtAnyAge(record)
    const young = barred ? undefined : this.#tooYoung(record, names)
    return { version, first, formerTags, contains, uses, subjects, isTagged: tags.some(isName), barred, young }
  }

  /** An exception from the minimum age can name a version by any tag that it has had. */
  #tooYoung(record: VersionRecord, tags: readonly string[]): VersionRefusal | undefined {
    const { judge } = this.#parts
    let refusal = judge(record)
    for (const tag of tags) {
      if (!refusal) break
      const tagged = judge({ ...record, version: tag })
      if (!tagged || (tagged.untilMs ?? Number.NaN) < (refusal.untilMs ?? Number.POSITIVE_INFINITY)) refusal = tagged
    }
    return refusal
  }
}
