/**
 * Takes the files out of a version that are withheld by themselves: a build that is blocked by its digest, and a file that an upstream's
 * listing dates later than its version, such as a wheel that was added to an old release.
 */
import type { PackageFile } from '../../../contract/records/files.js'
import type { VersionRecord } from '../../../contract/records/packages.js'
import type { Grammar } from '../../../format/grammar.js'
import type { JudgedVersion, VersionRefusal } from '../../../format/reason.js'

export interface SiftedVersion {
  /** The version without its withheld files. undefined: it is refused as a whole. */
  usable: VersionRecord | undefined
  /** The refusal of the version, or else one for each withheld file. */
  refusals: readonly VersionRefusal[]
}

type JudgeVersion = (version: JudgedVersion) => VersionRefusal | undefined
type WithheldFiles = ReadonlyMap<PackageFile, VersionRefusal>

const NONE: WithheldFiles = new Map()

export function siftVersion(version: VersionRecord, judge: JudgeVersion, grammar: Grammar): SiftedVersion {
  const refusal = judge(version)
  const blocked = refusal ? blockedBuilds(version, judge, grammar) : NONE
  if (refusal && (blocked.size === 0 || blocked.size === version.files.length))
    return { usable: undefined, refusals: [refusal] }
  const rest = without(version, blocked)
  const young = youngFiles(rest, judge)
  return { usable: without(rest, young), refusals: [...blocked.values(), ...young.values()] }
}

/** The files that count when the one at `path` is judged: those of its build, and those of the whole version. */
export function filesOfBuild(
  files: readonly PackageFile[],
  path: string,
  { buildOf }: Grammar,
): readonly PackageFile[] {
  const build = buildOf?.(path)
  return build === undefined ? files : files.filter((file) => (buildOf?.(file.path) ?? build) === build)
}

/** Empty if the version is refused whatever builds it has. */
function blockedBuilds(version: VersionRecord, judge: JudgeVersion, { buildOf }: Grammar): WithheldFiles {
  if (!buildOf || judge({ ...version, files: version.files.filter(({ path }) => !buildOf(path)) })) return NONE
  const builds = version.files.filter(({ path }) => buildOf(path))
  const refusals = new Map(builds.flatMap((file) => entryOf(buildOf(file.path), judge({ ...version, files: [file] }))))
  return new Map(builds.flatMap((file) => entryOf(file, refusals.get(buildOf(file.path)))))
}

function youngFiles(version: VersionRecord, judge: JudgeVersion): WithheldFiles {
  const judgeAt = (publishedAt: string) => judge({ ...version, publishedAt, seenAt: version.seenAt && publishedAt })
  const newest = version.files.map(dateOf).sort().at(-1) ?? ''
  // Most files follow their version within seconds, so one verdict usually covers all of them.
  if (newest === '' || !judgeAt(newest)) return NONE
  return new Map(version.files.flatMap((file) => (dateOf(file) === '' ? [] : entryOf(file, judgeAt(dateOf(file))))))
}

function without(version: VersionRecord, withheld: WithheldFiles): VersionRecord {
  return withheld.size === 0 ? version : { ...version, files: version.files.filter((file) => !withheld.has(file)) }
}

function entryOf<Key>(key: Key, refusal: VersionRefusal | undefined): [Key, VersionRefusal][] {
  return refusal ? [[key, refusal]] : []
}

export function dateOf(file: PackageFile): string {
  return ('offered' in file && file.publishedAt) || ''
}
