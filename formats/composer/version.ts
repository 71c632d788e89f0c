/**
 * Versions as Composer reads and orders them. A release is recorded under one spelling, so `v1.2` is `1.2.0`. Each build of a branch is a
 * version of its own, in Composer's notation for a commit: `dev-main#3f2a…`.
 */

/** Git allows more, but `#`, `,` and `%` have a meaning in requirements, rules and addresses. */
const NAMED_BRANCH = /^dev-[\p{L}\p{M}\p{N}_.+/=()@&!'-]{1,200}$/iu
const NUMBERED_BRANCH = /^v?(\d+(?:\.(?:\d+|[x*])){0,3})[.-]?dev$/i
const NUMBERS = /^\d{1,5}(?:\.\d+){0,3}$/
const DATE = /^\d{4}(?:[.:-]?\d\d){1,6}(?:[.:-]?\d{1,3}){0,2}$/
const SUFFIX = /^[._-]?(?:(stable|beta|b|rc|alpha|a|patch|pl|p)(?:[.-]?(\d+(?:[.-]\d+)*))?)?([.-]?dev)?$/
const STABILITIES: Readonly<Record<string, string>> = { a: 'alpha', b: 'beta', r: 'RC', p: 'patch' }
/** A number ranks 0. */
const RANKS: Readonly<Record<string, number>> = { dev: -4, alpha: -3, beta: -2, RC: -1, patch: 1 }
/** Stands for the `x` in `2.x-dev`. */
const ANY = '9999999'
const MAX_RELEASE = 80

/** Composer's `version_normalized`. undefined: the text is no version, or a branch with unusual characters. */
export function normalize(text: string): string | undefined {
  if (NAMED_BRANCH.test(text)) return `dev-${text.slice(4)}`
  if (['master', 'trunk', 'default'].includes(text)) return `dev-${text}`
  const [, version] = (text.length <= MAX_RELEASE && /^([^+]+)(?:\+\S+)?$/.exec(text.toLowerCase())) || []
  if (version === undefined) return undefined
  const [head = '', numbers = ''] = /^v?(\d+(?:[.:-]\d+)*)/.exec(version) ?? []
  const release = NUMBERS.test(numbers) ? padded(numbers, '0') : DATE.test(numbers) && numbers.replace(/\D/g, '.')
  const suffix = SUFFIX.exec(version.slice(head.length))
  if (release && suffix) {
    const [, stability = '', count = '', dev] = suffix
    if (stability === 'stable') return release
    return release + (stability && `-${STABILITIES[stability.charAt(0)]}${count}`) + (dev ? '-dev' : '')
  }
  const branch = NUMBERED_BRANCH.exec(version)?.[1]
  return branch && `${padded(branch.replace(/[x*]/g, ANY), ANY)}-dev`
}

export function padded(numbers: string, filler: string): string {
  return [...numbers.split('.'), filler, filler, filler].slice(0, 4).join('.')
}

/** The spelling in records and paths. undefined: the text is no version. */
export function canonicalVersion(text: string): string | undefined {
  const version = normalize(text)
  if (version === undefined || isNamedBranch(version)) return version
  return version.replace(/(?:\.9999999){1,3}-dev$/, '.x-dev').replace(/^(\d+\.\d+\.\d+)\.0(?=-|$)/, '$1')
}

export function withoutReference(version: string): string {
  return version.split('#', 1)[0] ?? ''
}

export function isBranch(version: string): boolean {
  return isNamedBranch(version) || withoutReference(version).endsWith('-dev')
}

export function isNamedBranch(version: string): boolean {
  return version.startsWith('dev-')
}

/** A branch equals each of its builds. Named branches have no order, and neither have two builds of one branch. */
export function compareVersions(a: string, b: string): number | undefined {
  const [one, other] = [normalize(withoutReference(a)), normalize(withoutReference(b))]
  if (one === undefined || other === undefined) return undefined
  if (one === other) return areOtherBuilds(a, b) ? undefined : 0
  return isNamedBranch(one) || isNamedBranch(other) ? undefined : compareNormalized(one, other)
}

/** People abbreviate commits. */
function areOtherBuilds(a: string, b: string): boolean {
  const [one = '', other = ''] = [a.split('#')[1], b.split('#')[1]]
  return !one.startsWith(other) && !other.startsWith(one)
}

/** PHP's `version_compare`, for the words that normalized versions can contain. */
export function compareNormalized(a: string, b: string): number {
  const [left, right] = [a.match(/\d+|[a-z]+/gi) ?? [], b.match(/\d+|[a-z]+/gi) ?? []]
  for (let at = 0; at < Math.max(left.length, right.length); at++) {
    const [one, other] = [left[at] ?? '-1', right[at] ?? '-1']
    const order = (RANKS[one] ?? 0) - (RANKS[other] ?? 0) || Number(one) - Number(other)
    if (order) return Math.sign(order)
  }
  return 0
}
