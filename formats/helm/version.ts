/**
 * Versions of charts: semantic versions, which may begin with a "v", lack their last numbers and have leading zeros in them (25.08.0), as Helm
 * allows. As a tag, a version has "_" in place of "+", which tags cannot contain.
 */
import semver from 'semver'

/** The length that remains for a tag. */
const MAX_LENGTH = 128
const VERSION =
  /^v?0*(0|[1-9]\d*)(?:\.0*(0|[1-9]\d*))?(?:\.0*(0|[1-9]\d*))?((?:-[0-9A-Za-z.-]+)?(?:\+[0-9A-Za-z.-]+)?)$/

export function isVersion(text: string): boolean {
  return text.length <= MAX_LENGTH && parse(text) !== null
}

/** Undefined when one of the texts is not a version. */
export function compareVersions(a: string, b: string): number | undefined {
  const [one, other] = [parse(a), parse(b)]
  return one && other ? semver.compareBuild(one, other) : undefined
}

/** The newest first. Versions that cannot be compared come last. */
export function newestFirst(a: string, b: string): number {
  const order = compareVersions(b, a)
  if (order !== undefined && order !== 0) return order
  return order === undefined ? Number(parse(b) !== null) - Number(parse(a) !== null) : 0
}

/** Helm takes versions for equal that differ only after the "+". */
export function withoutBuild(version: string): string {
  return version.split('+', 1)[0] ?? ''
}

export function tagOf(version: string): string {
  return version.replaceAll('+', '_')
}

/** Helm sees a tag only if it is a strict semantic version, such as 1.2.0 for v1.2. */
export function strictOf(version: string): string {
  const parsed = parse(version)
  return parsed ? parsed.version + version.slice(withoutBuild(version).length) : version
}

function parse(text: string): semver.SemVer | null {
  const [, major, minor = 0, patch = 0, rest = ''] = VERSION.exec(text) ?? []
  return major === undefined ? null : semver.parse(`${major}.${minor}.${patch}${rest}`)
}
