/** Tells SPDX expressions from licences that a publisher has named in other words. */
import { EXCEPTION_IDS, LICENCE_IDS } from './licence-ids.js'

const LICENCES = byLowercase(LICENCE_IDS)
const EXCEPTIONS = byLowercase(EXCEPTION_IDS)
const LONGEST = 1000

function byLowercase(ids: string): ReadonlyMap<string, string> {
  const all = ids.trim().split(/\s+/)
  return new Map(all.map((id) => [id.toLowerCase(), id]))
}

/** The expression in its canonical spelling; undefined: the text is none. */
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

/** One expression that demands all of them. */
export function allOf(expressions: readonly string[]): string {
  const isAlone = expressions.length === 1
  return expressions.map((one) => (isAlone || !one.includes(' OR ') ? one : `(${one})`)).join(' AND ')
}
