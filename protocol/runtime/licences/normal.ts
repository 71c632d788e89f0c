/**
 * The one reading of a licence, for rules, search, plugins and SBOMs: a package's own words as an SPDX expression. "MIT License" is `MIT`,
 * "GPLv3+" is `GPL-3.0-or-later`, and "MIT/Apache 2.0" is `MIT OR Apache-2.0`. Words that are not recognised give no expression at all.
 */
import { lru } from '../lru.js'
import { spdxExpression } from './spdx.js'
import { licenceNamed } from './spellings.js'

const LONGEST = 1000
const DEEPEST = 6
/** The lowest precedence first. A list with commas does not say that there is a choice. */
const SEPARATORS = [
  [[' or ', '|'], 'OR'],
  [[' and ', ' & ', ';'], 'AND'],
  [['/', ' + '], 'OR'],
  [[','], 'AND'],
] as const
const CLASSPATH = /,? (?:with|w\/) ?(?:the )?(?:gnu )?(?:classpath exception|cpe)$/

/** Rules ask about every version in an index, and few texts differ. '': not recognised. */
const known = lru<string>(5000)

/** undefined: there is no text, or a part of it is not recognised. */
export function normalLicence(text: string | undefined): string | undefined {
  if (text === undefined || text.length > LONGEST) return undefined
  const normal = known.get(text) ?? spdxExpression(text) ?? expressionOf(prepared(text), 0) ?? ''
  known.set(text, normal)
  return normal || undefined
}

/** The expression if the licence is recognised, and otherwise the package's own words. */
export function shownLicence(text: string): string {
  return normalLicence(text) ?? text
}

function prepared(text: string): string {
  return text
    .toLowerCase()
    .replace(/\s+/g, ' ')
    .replace(/,? ?-?\(?or[ -](?:\(at your option\) )?(?:any )?(?:later|newer|greater|higher)(?: version)?\b/g, (all) =>
      all.includes('(or') ? '(+' : '+',
    )
    .replace('library or lesser', 'lesser')
    .replace(/^dual[ -]licen[cs]ed?(?: under|:)? /, '')
}

function expressionOf(given: string, depth: number): string | undefined {
  const text = given.trim()
  const single = licenceNamed(text)
  if (single !== undefined || depth > DEEPEST) return single
  if (/^licenseref-[\w.-]+$/.test(text)) return `LicenseRef-${text.slice('licenseref-'.length)}`
  for (const [separators, operator] of SEPARATORS) {
    const parts = split(text, separators)
    const read = parts.length > 1 ? parts.map((part) => expressionOf(part, depth + 1)) : []
    if (read.length === 0 || read.includes(undefined)) continue
    const all = [...new Set(read)]
    const isGrouped = operator === 'AND' && all.length > 1
    return all.map((one) => (isGrouped && one?.includes(' OR ') ? `(${one})` : one)).join(` ${operator} `)
  }
  if (text.startsWith('(') && text.endsWith(')')) return expressionOf(text.slice(1, -1), depth + 1)
  const base = CLASSPATH.test(text) ? licenceNamed(text.replace(CLASSPATH, '')) : undefined
  return base && `${base} WITH Classpath-exception-2.0`
}

/** Splits outside of parentheses. */
function split(text: string, separators: readonly string[]): string[] {
  const parts: string[] = []
  let [from, depth] = [0, 0]
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '(') depth++
    else if (text[at] === ')') depth--
    const separator = depth === 0 && at >= from && separators.find((one) => text.startsWith(one, at))
    if (!separator) continue
    parts.push(text.slice(from, at))
    from = at + separator.length
  }
  return [...parts, text.slice(from)]
}
