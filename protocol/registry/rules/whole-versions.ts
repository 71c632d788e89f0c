/**
 * Turns the verdicts on the single records of a package into verdicts on whole versions (format/composition.ts):
 *
 * - What an allowed version consists of, and what describes it, is allowed whatever its own age. A refusal for another reason stands.
 * - A part that only refused versions name is refused with them.
 * - A tag whose version is refused stays with the last allowed version that it has named.
 *
 * The result depends only on the records and on their own verdicts, so every machine comes to the same one.
 */

import type { VersionRecord } from '../../contract/records/packages.js'
import type { VersionLinks } from '../../format/composition.js'
import type { VersionRefusal } from '../../format/reason.js'
import { FEW_ROWS, pace } from '../../runtime/reading/pace.js'

/** A recorded version with its own verdict. */
export interface LinkedVersion
  extends Pick<VersionRecord, 'version' | 'first' | 'formerTags'>,
    Pick<VersionLinks, 'contains' | 'uses'> {
  /** The versions that it describes. */
  subjects: readonly string[]
  /** Whether people know it by a tag, which makes it a version in its own right. */
  isTagged: boolean
  /** Why it is refused, whatever its age. */
  barred: VersionRefusal | undefined
  /** Why it is too young. */
  young: VersionRefusal | undefined
}

/** `isInherited`: the refusal is about a version that the record belongs to. */
export type WholeVerdict = 'allowed' | { refusal: VersionRefusal; isInherited: boolean }

export function isRefused(verdict: WholeVerdict | undefined): verdict is Exclude<WholeVerdict, 'allowed'> {
  return typeof verdict === 'object'
}

export interface WholeVerdicts {
  /** The verdicts on the recorded versions. */
  versions: ReadonlyMap<string, WholeVerdict>
  /** The verdicts on everything that a recorded version names as its part. */
  parts: ReadonlyMap<string, WholeVerdict>
  /** The versions that others contain and that are not recorded, with the verdict that they would inherit. Parts of newer versions come first. */
  missing: ReadonlyMap<string, WholeVerdict>
  /** For each tag, the last allowed version that has lost it. */
  formerlyTagged: ReadonlyMap<string, string>
  /** The versions that have no tag and belong to no other one. They may be parts of a version that is not recorded. */
  loose: ReadonlySet<string>
  /** For each refused description, its subjects that are not recorded. */
  missingSubjects: ReadonlyMap<string, readonly string[]>
}

/** `all`: in order of publication. `isRemote`: versions were recorded because clients asked for them. */
export async function judgeAsWholes(all: readonly LinkedVersion[], isRemote: boolean): Promise<WholeVerdicts> {
  const links = new RecordedLinks(all)
  const barred = await barredAmong(all, links, isRemote)
  const allowed = new Set(all.filter((one) => !barred.has(one) && !one.young))
  await allowWith(allowed, (one) => links.contained(one))
  // Anybody who can publish at the upstream can add a description to an old version, so descriptions free nothing that has a tag.
  await allowWith(allowed, (one) => links.below(one).filter(({ isTagged }) => !isTagged))

  const versions = new Map<string, WholeVerdict>()
  const parts = new Map<string, WholeVerdict>()
  const missing = new Map<string, WholeVerdict>()
  const missingSubjects = new Map<string, readonly string[]>()
  for (const one of all.toReversed()) {
    if (pace.isDue) await pace.rest()
    const refusal = allowed.has(one) ? undefined : (barred.get(one) ?? one.young)
    const isInherited = refusal !== one.barred && refusal !== one.young
    versions.set(one.version, refusal ? { refusal, isInherited } : 'allowed')
    const passed: WholeVerdict = refusal ? { refusal, isInherited: true } : 'allowed'
    const absent = one.contains.filter((version) => !links.has(version))
    for (const version of absent) missing.set(version, milder(missing.get(version), passed))
    // The index of a build cache contains layers.
    for (const part of one.uses.concat(absent)) {
      if (one.uses.length > FEW_ROWS && pace.isDue) await pace.rest()
      parts.set(part, milder(parts.get(part), passed))
    }
    const subjects = refusal ? one.subjects.filter((version) => !links.has(version)) : []
    if (subjects.length > 0) missingSubjects.set(one.version, subjects)
  }
  const loose = new Set(all.flatMap(({ version, isTagged }) => (isTagged ? [] : [version])))
  for (const one of all) for (const { version } of links.below(one)) loose.delete(version)
  return { versions, parts, missing, loose, missingSubjects, formerlyTagged: lastTagged(allowed) }
}

/** The links between the versions that are recorded. */
class RecordedLinks {
  readonly #versions: ReadonlyMap<string, LinkedVersion>
  readonly #descriptions = new Map<string, LinkedVersion[]>()

  constructor(all: readonly LinkedVersion[]) {
    this.#versions = new Map(all.map((one) => [one.version, one]))
    for (const one of all)
      for (const subject of one.subjects) {
        const known = this.#descriptions.get(subject)
        if (known) known.push(one)
        else this.#descriptions.set(subject, [one])
      }
  }

  has(version: string): boolean {
    return this.#versions.has(version)
  }

  contained({ contains }: LinkedVersion): LinkedVersion[] {
    return contains.flatMap((version) => this.#versions.get(version) ?? [])
  }

  /** The versions that it contains, and those that describe it. */
  below(one: LinkedVersion): LinkedVersion[] {
    return [...this.contained(one), ...(this.#descriptions.get(one.version) ?? [])]
  }
}

/** The versions that are refused whatever their age: for a reason of their own, or because all that they belong to is. */
async function barredAmong(
  all: readonly LinkedVersion[],
  links: RecordedLinks,
  isRemote: boolean,
): Promise<Map<LinkedVersion, VersionRefusal>> {
  const barred = new Map<LinkedVersion, VersionRefusal>()
  const wholesLeft = new Map<LinkedVersion, number>()
  for (const one of all) {
    if (pace.isDue) await pace.rest()
    if (one.barred) barred.set(one, one.barred)
    for (const part of links.below(one)) wholesLeft.set(part, (wholesLeft.get(part) ?? 0) + 1)
  }
  // The loop also visits the entries that are added on the way.
  for (const [whole, refusal] of barred) {
    if (pace.isDue) await pace.rest()
    const isWaiting = refusal.rule === 'held'
    // A quarantined version may be waiting for its signatures, so they stay readable.
    for (const part of isWaiting ? links.contained(whole) : links.below(whole)) {
      // A client asked for this version by itself, and it was admitted, before the one under review arrived.
      if ((isWaiting || refusal.rule === 'rejected') && isRemote && part.first < whole.first) continue
      const left = (wholesLeft.get(part) ?? 0) - 1
      wholesLeft.set(part, left)
      if (left === 0 && !part.isTagged && !barred.has(part)) barred.set(part, refusal)
    }
  }
  return barred
}

async function allowWith(allowed: Set<LinkedVersion>, next: (one: LinkedVersion) => LinkedVersion[]): Promise<void> {
  for (const one of allowed) {
    if (pace.isDue) await pace.rest()
    for (const part of next(one)) if (!part.barred) allowed.add(part)
  }
}

/** The verdict that lets a shared part be used sooner. */
function milder(known: WholeVerdict | undefined, other: WholeVerdict): WholeVerdict {
  return known === undefined || usableFromMs(other) < usableFromMs(known) ? other : known
}

function usableFromMs(verdict: WholeVerdict): number {
  return verdict === 'allowed' ? 0 : (verdict.refusal.untilMs ?? Number.POSITIVE_INFINITY)
}

function lastTagged(allowed: Iterable<LinkedVersion>): Map<string, string> {
  const losses = [...allowed].flatMap(({ version, formerTags = [] }) =>
    formerTags.map((lost) => ({ ...lost, version })),
  )
  return new Map(losses.sort((a, b) => a.until - b.until).map(({ tag, version }) => [tag, version]))
}
