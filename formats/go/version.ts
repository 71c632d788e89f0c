/**
 * Versions of Go modules (golang.org/x/mod/semver and module): 'v1.2.3', 'v1.2.3-pre', 'v2.0.0+incompatible', and pseudo-versions, which
 * name a commit: 'v0.0.0-20260102150405-abcdef123456'.
 */
export interface GoVersion {
  text: string
  /** Decimal digits without leading zeros. They stay text, so that numbers of any length can be compared. */
  core: [major: string, minor: string, patch: string]
  /** Without the '-'; '' for a release. */
  prerelease: string
  isIncompatible: boolean
}

/** Returns undefined unless the version is in canonical form: with three numbers, and no build metadata except +incompatible. */
export function parseVersion(text: string): GoVersion | undefined {
  const match = VERSION.exec(text)
  if (!match) return undefined
  const [, major = '', minor = '', patch = '', prerelease = '', incompatible] = match
  if (prerelease.split('.').some((part) => /^0\d+$/.test(part))) return undefined
  return { text, core: [major, minor, patch], prerelease, isIncompatible: incompatible !== undefined }
}

export function majorOf({ core }: GoVersion): string {
  return `v${core[0]}`
}

/** The order of semantic versions. Versions that are equal in it (with and without +incompatible) are ordered by their text. */
export function compareVersions(a: GoVersion, b: GoVersion): number {
  for (const i of [0, 1, 2] as const) {
    const order = compareNumbers(a.core[i], b.core[i])
    if (order !== 0) return order
  }
  return comparePrereleases(a.prerelease, b.prerelease) || compareBytes(a.text, b.text)
}

/**
 * Compares versions as people write them in rules: the 'v' and the last numbers are optional. Returns undefined when one of the texts is
 * not a version.
 */
export function compareTexts(a: string, b: string): number | undefined {
  const [one, other] = [parseVersion(completeVersion(a)), parseVersion(completeVersion(b))]
  return one && other && compareVersions(one, other)
}

export interface Pseudo {
  /** 'yyyymmddhhmmss', the time of the commit. */
  time: string
  revision: string
}

export function pseudoOf({ text }: GoVersion): Pseudo | undefined {
  const match = PSEUDO.exec(text)
  return match?.[1] === undefined || match[2] === undefined ? undefined : { time: match[1], revision: match[2] }
}

/** Returns the problem with a version that has the form of a pseudo-version. */
export function faultOfPseudo(version: GoVersion): string | undefined {
  const pseudo = pseudoOf(version)
  if (!pseudo) return undefined
  if (!isTime(isoOf(pseudo.time))) return `${pseudo.time} is not a time`
  const { core, prerelease, isIncompatible } = version
  // v1.2.4-0.time-revision follows v1.2.3. No version comes before v1.2.0, so v1.2.0-0.… is impossible.
  if (prerelease.startsWith('0.') && prerelease.split('.').length === 2 && core[2] === '0')
    return 'no version comes before it'
  if (isIncompatible && !prerelease.includes('.')) return 'without a version before it, it cannot be +incompatible'
  return undefined
}

const VERSION = /^v(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(?:-([0-9A-Za-z-]+(?:\.[0-9A-Za-z-]+)*))?(\+incompatible)?$/
const PSEUDO = /^v\d+\.(?:0\.0-|\d+\.\d+-(?:[^+]*\.)?0\.)(\d{14})-([A-Za-z0-9]+)(?:\+incompatible)?$/

function completeVersion(text: string): string {
  const [, numbers = ''] = /^v?(\d+(?:\.\d+)?)$/.exec(text) ?? []
  if (numbers !== '') return `v${numbers}${numbers.includes('.') ? '' : '.0'}.0`
  return text.startsWith('v') ? text : `v${text}`
}

function isoOf(digits: string): string {
  return digits.replace(/^(....)(..)(..)(..)(..)(..)$/, '$1-$2-$3T$4:$5:$6.000Z')
}

function isTime(iso: string): boolean {
  const time = new Date(iso)
  return !Number.isNaN(time.getTime()) && time.toISOString() === iso
}

/**
 * The order of prereleases in SemVer 2.0.0 (section 11.4): numbers before words, the shorter list before the longer, and any prerelease
 * before the release.
 */
function comparePrereleases(a: string, b: string): number {
  if (a === b) return 0
  if (a === '' || b === '') return a === '' ? 1 : -1
  const [left, right] = [a.split('.'), b.split('.')]
  for (let i = 0; ; i++) {
    const [one, other] = [left[i], right[i]]
    if (one === undefined || other === undefined) return one === undefined ? -1 : 1
    if (one === other) continue
    const [isNumber, isOtherNumber] = [/^\d+$/.test(one), /^\d+$/.test(other)]
    if (isNumber !== isOtherNumber) return isNumber ? -1 : 1
    return isNumber ? compareNumbers(one, other) : compareBytes(one, other)
  }
}

function compareNumbers(a: string, b: string): number {
  return a.length - b.length || compareBytes(a, b)
}

function compareBytes(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1
}
