/**
 * Decides whether a version may be used, and if not, why and until when. The answers come from sources of reasons, such as the rules of a
 * repository (rules/rule-set.ts) and reviews (rules/review.ts). Only a repository's screen asks them (screen.ts), and everything that lists, sends
 * or explains versions asks the screen.
 */
import type { PackageFile } from '../contract/records/files.js'
import type { UpstreamDates, VersionKey, VersionReview } from '../contract/records/packages.js'
import type { UndatedChoice } from '../contract/records/safeguards.js'
import { type RefusedVersion, RegistryError } from '../runtime/errors.js'

/** The kinds of rules that can refuse a version. */
export const REFUSING = [
  'reserved',
  'blocked',
  'cooldown',
  'withdrawn',
  'held',
  'rejected',
  'malware',
  'vulnerable',
] as const

export interface VersionRefusal {
  /** `access`: grants deny the version's files to this caller. */
  rule: (typeof REFUSING)[number] | 'access'
  /** One sentence. */
  reason: string
  /** When the version may be used. Absent: the refusal does not end by itself. */
  untilMs?: number
  /** The emergency stop refuses it. */
  isFrozen?: true
}

export type PackagesInFile = readonly VersionKey[] | 'unreadable'

/** The facts about a version that rules can examine. */
export interface JudgedVersion extends VersionKey, UpstreamDates {
  /** The request is for a description of the version and not for its code (`Grammar.roleOf`). */
  isDescription?: boolean
  /** The name of the file that the dates are about, if they are not those of the version. */
  datedFile?: string | undefined
  /** The administrator's choice for a version with `seenAt`. Default: `wait`. */
  undated?: UndatedChoice
  /** The licence that the requested file names. Blocks ask for it only if they need it and `meta` has none. */
  licenceInFile?: () => string
  /** The packages of another ecosystem that the requested file installs. A judge asks for them only if it needs them. */
  packagesInFile?: () => PackagesInFile
  files: readonly PackageFile[]
  meta: string
  review?: VersionReview
}

/** The answer depends on the version's age or files, and is known when a file has arrived. Until then, the version is listed. */
export const UNDECIDED = 'undecided'

/** The version is passed under the name and number that rules are written for. */
export type VersionJudge = (version: JudgedVersion, nowMs: number) => VersionRefusal | typeof UNDECIDED | undefined

/** A source answers from memory, without any I/O. */
export interface ReasonSource {
  /**
   * A fingerprint that is equal on all machines that give equal answers. It is read for each request. It changes whenever an answer
   * changes, unless the answer follows from the package's own records, or a refusal ended at its announced time.
   */
  readonly digest: string
  /** undefined: no version of the package is refused, so none is judged. `ageMs`: they are all at least that old. */
  about(name: string, ageMs?: number): VersionJudge | undefined
  /** The versions of the package that blocks name by their digests. Default: none. */
  blockedDigests?(name: string): readonly string[]
  /** Whether the name must not be looked up at an upstream. Default: it may be. */
  reserves?(name: string): boolean
}

/** Gives the first refusal; undefined: there are no judges. */
export function firstOf(judges: readonly VersionJudge[]): VersionJudge | undefined {
  if (judges.length < 2) return judges[0]
  return (version, nowMs) => {
    let answer: ReturnType<VersionJudge>
    for (const judge of judges) {
      const found = judge(version, nowMs)
      if (found && found !== UNDECIDED) return found
      answer ??= found
    }
    return answer
  }
}

export function labelOf({ package: name, version }: VersionKey): string {
  return version === '' ? name : `${name}@${version}`
}

export function errorOf(
  { rule, reason, isFrozen }: VersionRefusal,
  { package: name, version }: RefusedVersion,
): RegistryError {
  return new RegistryError('forbidden', reason, {
    code: rule,
    about: { package: name, version, ...(isFrozen && { isFrozen }) },
  })
}
