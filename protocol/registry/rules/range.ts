/**
 * Version ranges in rules, in one notation for all formats: exact versions (`1.4.5`), patterns with a star (`1.4.*`), and comparisons
 * (`>=1.0 <1.4.2`), separated by spaces or commas. A range includes every version that it names, and every version for which all its
 * comparisons hold. Prereleases are ordered as in their ecosystem. A version with an epoch (`1:2.0`) is compared without it, unless the
 * range has one, too. A version is also named by its base (`Grammar.baseOf`).
 */

import type { Grammar } from '../../format/grammar.js'
import { RegistryError } from '../../runtime/errors.js'
import { matches } from '../../runtime/glob.js'

export type VersionRange = (version: string) => boolean
export type RangeGrammar = Pick<Grammar, 'compare' | 'baseOf'>

const MOST_NUMBERS = 6
const EPOCH = /^\d+:/
const HOLDS: Readonly<Record<string, (order: number) => boolean>> = {
  '<': (order) => order < 0,
  '<=': (order) => order <= 0,
  '>': (order) => order > 0,
  '>=': (order) => order >= 0,
}

/** Throws `invalid` if the text is not a range for versions of this format. */
export function parseRange(text: string, { compare, baseOf }: RangeGrammar): VersionRange {
  const named: VersionRange[] = []
  const compared: VersionRange[] = []
  const terms = text.replace(/([<>=])\s+/g, '$1').split(/[\s,]+/)
  for (const term of terms.filter(Boolean)) {
    const [, sign = '=', operand = ''] = /^([<>]=?|=)?(.*)$/s.exec(term) ?? []
    const holds = HOLDS[sign]
    if (operand === '' || /[<>=]/.test(operand)) throw invalid(`${JSON.stringify(term)} is no version or comparison`)
    const seen = (version: string) => (EPOCH.test(operand) ? version : version.replace(EPOCH, ''))
    if (operand.includes('*') && !holds) named.push((version) => matches(operand, seen(version)))
    else if (compare && compare(operand, operand) === undefined)
      throw invalid(`${operand} is no version of this format`)
    else if (!holds) named.push((version) => version === operand || compare?.(seen(version), operand) === 0)
    else if (compare) compared.push((version) => holdsFor(compare(seen(version), operand), holds))
    else throw invalid('Versions of this format have no order: name them as they are, or with "*"')
  }
  if (named.length + compared.length === 0) throw invalid('A range of versions is empty')
  const isNamed = (version: string | undefined) => version !== undefined && named.some((is) => is(version))
  return (version) =>
    isNamed(version) || isNamed(baseOf?.(version)) || (compared.length > 0 && compared.every((holds) => holds(version)))
}

/**
 * The range of a block. A pattern also names a version that it matches in another spelling, so `1.0.*` names Python's 1.0. Comparisons also
 * include a version if they hold for its base.
 */
export function parseBlockedRange(text: string, grammar: RangeGrammar): VersionRange {
  const includes = parseRange(text, grammar)
  const hasPattern = text.includes('*')
  return (version) => {
    const base = grammar.baseOf?.(version)
    if (includes(version) || (base !== undefined && includes(base))) return true
    return hasPattern && otherSpellings(base ?? version, grammar.compare).some(includes)
  }
}

/** The version with more or fewer zeros at the end of its numbers, where the ecosystem takes that for the same version. */
export function otherSpellings(version: string, compare: Grammar['compare']): string[] {
  const [start = '', epoch = '', written] = /^(\d+!)?(\d+(?:\.\d+)*)/.exec(version) ?? []
  if (written === undefined) return []
  const numbers = written.split('.')
  while (numbers.length > 1 && numbers.at(-1) === '0') numbers.pop()
  const spellings: string[] = []
  for (; numbers.length <= MOST_NUMBERS; numbers.push('0'))
    spellings.push(epoch + numbers.join('.') + version.slice(start.length))
  return spellings.filter((other) => other !== version && compare?.(other, version) === 0)
}

function holdsFor(order: number | undefined, holds: (order: number) => boolean): boolean {
  return order !== undefined && holds(order)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'rule_invalid' })
}
