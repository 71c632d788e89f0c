/** Compares semantic versions as people write them in rules: `1.4` means 1.4.0. */
import semver from 'semver'

/** Returns undefined when one of the texts is not a version. */
export function compareSemver(a: string, b: string): number | undefined {
  const [one, other] = [completeVersion(a), completeVersion(b)]
  return one && other ? semver.compare(one, other) : undefined
}

/** The library needs more than linear time for a range. */
const MAX_RANGE = 1024

/** Ranges as npm and Helm write them. undefined: it is none, such as a tag or a URL, or it is too long to tell. */
export function admitsSemver(range: string, version: string): boolean | undefined {
  if (range.length > MAX_RANGE) return undefined
  const spaced = range.replaceAll(',', ' ')
  return semver.validRange(spaced) !== null && semver.valid(version) ? semver.satisfies(version, spaced) : undefined
}

function completeVersion(text: string): semver.SemVer | null {
  return semver.parse(/^\d+(?:\.\d+)?$/.test(text) ? `${text}${text.includes('.') ? '' : '.0'}.0` : text)
}
