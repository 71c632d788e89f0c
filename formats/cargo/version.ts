/** Crate versions. Two versions that differ only in build metadata (1.0.0+a and 1.0.0+b) are the same version, so records leave it out. */
import semver from 'semver'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

const MAX_VERSION = 150

/** Throws `invalid` unless the text is a semantic version in canonical spelling. */
export function checkVersion(version: string): void {
  const parsed = version.length > MAX_VERSION ? null : semver.parse(version)
  const spelled = parsed && [parsed.version, ...(parsed.build.length > 0 ? [parsed.build.join('.')] : [])].join('+')
  if (spelled !== version)
    throw new RegistryError('invalid', `${quoted(version, MAX_VERSION)} is not a semantic version`)
}

/** The version as records have it, without build metadata. */
export function keyOf(version: string): string {
  const plus = version.indexOf('+')
  return plus < 0 ? version : version.slice(0, plus)
}

/** Every stable version counts as newer than every prerelease. */
export function isNewer(version: string, than: string): boolean {
  const [a, b] = [isStable(version), isStable(than)]
  return a === b ? semver.compare(version, than) > 0 : a
}

export function isStable(version: string): boolean {
  return !keyOf(version).includes('-')
}
