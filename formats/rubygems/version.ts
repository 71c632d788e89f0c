/** Versions of gems, in the order of RubyGems' own Gem::Version: 1.0.0.rc1 < 1.0 = 1.0.0 < 1.0.1. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'

const VERSION = /^\d+(?:\.[0-9A-Za-z]+)*$/
const MAX_VERSION = 100

/** Throws `invalid`. */
export function checkVersion(version: string): void {
  if (!isVersion(version))
    throw new RegistryError('invalid', `${quoted(version, MAX_VERSION)} is not a version of a gem`)
}

export function isVersion(version: string): boolean {
  return version.length <= MAX_VERSION && VERSION.test(version)
}

export function isPrerelease(version: string): boolean {
  return /[A-Za-z]/.test(version)
}

/** Compares versions as records write them; the platform does not matter. undefined: one of them is not a version. */
export function compareVersions(a: string, b: string): number | undefined {
  const [one, other] = [partsOf(a), partsOf(b)]
  if (!one || !other) return undefined
  for (let i = 0; i < Math.max(one.length, other.length); i++) {
    const order = compareParts(one[i] ?? 0n, other[i] ?? 0n)
    if (order !== 0) return order
  }
  return 0
}

type Part = bigint | string

/** Numbers and words, without the zeros before the first word and at the end. */
function partsOf(key: string): Part[] | undefined {
  const [version = ''] = key.split('-', 1)
  if (!isVersion(version)) return undefined
  const parts = (version.match(/\d+|[A-Za-z]+/g) ?? []).map((part) => (/^\d/.test(part) ? BigInt(part) : part))
  const word = parts.findIndex((part) => typeof part === 'string')
  return word < 0 ? trimmed(parts) : [...trimmed(parts.slice(0, word)), ...trimmed(parts.slice(word))]
}

function trimmed(parts: Part[]): Part[] {
  return parts.slice(0, parts.findLastIndex((part) => part !== 0n) + 1)
}

/** A word comes before any number, since it marks a prerelease. */
function compareParts(a: Part, b: Part): number {
  if (typeof a !== typeof b) return typeof a === 'string' ? -1 : 1
  return a < b ? -1 : a > b ? 1 : 0
}
