/**
 * Requirements as ansible-galaxy reads them: comparisons that are joined by commas, such as `>=1.2,<2.0.0`, or `*`. The client knows no
 * spaces, carets or tildes, and a bare `1.2` means exactly 1.2.0.
 */
import { compareSemver } from '../text/semver.js'
import { isVersion } from './names.js'

interface VersionComparison {
  operator: string
  version: string
}

const MAX_REQUIREMENT = 256
const COMPARISON = /^([<>=!]=|[<>=]|)(?:\*|(\d+)(?:\.(\d+))?(?:\.(\d+))?([-+].+)?)$/

export function isRequirement(text: string): boolean {
  return comparisonsIn(text) !== undefined
}

export function admits(requirement: string, version: string): boolean | undefined {
  if (!isVersion(version)) return undefined
  return comparisonsIn(requirement || '*')?.every(({ operator, version: bound }) => {
    const order = compareSemver(version, bound) ?? 0
    if (operator === '!=') return order !== 0
    return operator.includes(order === 0 ? '=' : order < 0 ? '<' : '>')
  })
}

export function pinned(requirement: string): string | undefined {
  const [only, ...others] = comparisonsIn(requirement) ?? []
  return only?.operator === '==' && others.length === 0 ? only.version : undefined
}

/** Leaves out comparisons with `*`, which every version passes. undefined: the text is no requirement. */
function comparisonsIn(requirement: string): VersionComparison[] | undefined {
  if (requirement.length > MAX_REQUIREMENT) return undefined
  const comparisons: VersionComparison[] = []
  for (const term of requirement.split(',')) {
    const [isValid, operator = '', major, minor = 0, patch = 0, labels = ''] = COMPARISON.exec(term) ?? []
    if (!isValid) return undefined
    if (major === undefined) continue
    const version = `${[major, minor, patch].map(Number).join('.')}${labels}`
    if (!isVersion(version)) return undefined
    comparisons.push({ operator: operator.length === 0 || operator === '=' ? '==' : operator, version })
  }
  return comparisons
}
