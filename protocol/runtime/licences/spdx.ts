/**
 * Tells SPDX expressions from licences that a publisher has named in other words. Validators refuse identifiers that are not on the SPDX
 * License List, so those count as names. The package spdx-expression-parse is not used, because it refuses `mit`, which the standard
 * allows, and reads `MIT ORISC` as two licences.
 */
import LICENCE_IDS from 'spdx-license-ids/index.json' with { type: 'json' }
import { EXCEPTION_IDS } from './exceptions.js'

const LICENCES = byLowercase(LICENCE_IDS)
const EXCEPTIONS = byLowercase(EXCEPTION_IDS.trim().split(/\s+/))
const LONGEST = 1000

function byLowercase(ids: readonly string[]): ReadonlyMap<string, string> {
  return new Map(ids.map((id) => [id.toLowerCase(), id]))
}

/** Returns the expression in its canonical spelling; undefined: the text is not an SPDX expression. */
export function spdxExpression(text: string): string | undefined {
  if (text.length > LONGEST) return undefined
  const written: string[] = []
  let expected: 'licence' | 'exception' | 'operator' = 'licence'
  let depth = 0
  for (const token of text.toLowerCase().match(/[()]|[^\s()]+/g) ?? []) {
    let word: string | undefined
    if (expected === 'operator') {
      const isAfterLicence = LICENCES.has(written.at(-1)?.toLowerCase() ?? '')
      if (token === ')' && depth-- > 0) word = token
      else if (token === 'and' || token === 'or' || (token === 'with' && isAfterLicence)) {
        word = token.toUpperCase()
        expected = token === 'with' ? 'exception' : 'licence'
      }
    } else if (token === '(' && expected === 'licence') {
      word = token
      depth++
    } else {
      word = expected === 'licence' ? LICENCES.get(currentId(token)) : EXCEPTIONS.get(token)
      expected = 'operator'
    }
    if (word === undefined) return undefined
    written.push(word)
  }
  if (expected !== 'operator' || depth > 0) return undefined
  return written.join(' ').replaceAll('( ', '(').replaceAll(' )', ')')
}

/** SPDX has renamed the licences of GNU. */
function currentId(id: string): string {
  const [, gnu, later] = /^((?:[al]?gpl|gfdl)-\d\.\d)(\+?)$/.exec(id) ?? []
  return gnu === undefined ? id : `${gnu}-${later ? 'or-later' : 'only'}`
}

/** Joins the expressions with AND. */
export function allOf(expressions: readonly string[]): string {
  const isAlone = expressions.length === 1
  return expressions.map((one) => (isAlone || !one.includes(' OR ') ? one : `(${one})`)).join(' AND ')
}
