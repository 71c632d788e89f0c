/** The order of conda's versions, as its class `VersionOrder` documents it: `1.1dev1 < 1.1_ < 1.1a1 < 1.1 = 1.1.0 < 1.1.post1 < 1!0.4`. */
import { admits } from '../../protocol/registry/rules/requirement.js'

/** Words come before numbers. `post` is infinite. */
type VersionRun = string | bigint | number

const VERSION = /^(?:(\d+)!)?([a-z\d]+(?:[._][a-z\d]+)*_?)(?:\+([a-z\d]+(?:[._][a-z\d]+)*))?$/

export function isVersion(text: string): boolean {
  return VERSION.test(text.toLowerCase())
}

/** Clients keep the numbers of a version in 64 bits. */
export function hasHugeNumber(version: string): boolean {
  return /\d{20}/.test(version)
}

export function compareVersions(a: string, b: string): number | undefined {
  const [one, other] = [a, b].map(partsOf)
  const byRuns = padded<VersionRun>(0, compareRuns)
  return one && other && padded([], padded([], byRuns))(one, other)
}

/** `|` separates alternatives. */
export function admitsVersion(requirement: string, version: string): boolean | undefined {
  if (requirement.includes('(')) return undefined
  const answers = requirement.split('|').map((one) => admits(one, version, { compare: compareVersions }))
  return answers.includes(true) || (answers.includes(undefined) ? undefined : false)
}

/** The epoch, the release and the local version, each as components that consist of runs. */
function partsOf(text: string): VersionRun[][][] | undefined {
  const [, epoch = '0', release, local = '0'] = VERSION.exec(text.toLowerCase().replaceAll('-', '_')) ?? []
  return release === undefined ? undefined : [epoch, release, local].map((part) => part.split(/[._](?!$)/).map(runsOf))
}

function runsOf(component: string): VersionRun[] {
  return (`0${component}`.match(/\d+|\D+/g) ?? []).map((run) => {
    if (run === 'post') return Number.POSITIVE_INFINITY
    // Capital letters come before all other words.
    if (run === 'dev') return 'DEV'
    return /^\d/.test(run) ? BigInt(run) : run
  })
}

function compareRuns(a: VersionRun, b: VersionRun): number {
  return Number(typeof b === 'string') - Number(typeof a === 'string') || Number(a > b) - Number(a < b)
}

/** Compares lists, of which the shorter one is filled up. */
function padded<T>(filler: NoInfer<T>, compare: (a: T, b: T) => number): (a: T[], b: T[]) => number {
  return (a, b) => {
    let order = 0
    for (let at = 0; order === 0 && at < Math.max(a.length, b.length); at++)
      order = compare(a[at] ?? filler, b[at] ?? filler)
    return order
  }
}
