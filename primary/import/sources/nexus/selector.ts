/**
 * Reduces a content selector of Nexus to the prefixes of the paths that it selects. The language has no negation, so a comparison that is
 * not understood may count as false: the result is then narrower, and says so.
 */
import { intersectPrefixes } from '../../../../protocol/runtime/prefixes.js'

export interface Selection {
  /** With a leading slash, or empty for all paths. */
  prefixes: string[]
  isNarrowed: boolean
}

const TOKEN = /"[^"]*"|'[^']*'|&&|\|\||==|!=|=~|=\^|[\w.]+|\S/g
const LITERAL = String.raw`(?:[\w@/.-]|\\+[./-])`
/** A literal, at most one choice of literals, another literal, and then anything. */
const PREFIX_PATTERN = new RegExp(
  String.raw`^\^?(${LITERAL}*?)(?:\((?:\?:)?(${LITERAL}+(?:\|${LITERAL}+)*)\)(${LITERAL}*?))?(?<!\\)\.\*\$?$`,
)
const MAX_TOKENS = 2000

/** `format`: as Nexus calls it. */
export function select(expression: string, format: string): Selection {
  const tokens = expression.match(TOKEN) ?? []
  let [isNarrowed, isBroken] = [false, tokens.length > MAX_TOKENS]
  const take = (...wanted: string[]) => wanted.includes(tokens[0] ?? '') && tokens.shift() !== undefined
  const anyOf = (): string[] => {
    const prefixes = allOf()
    while (take('or', '||')) prefixes.push(...allOf())
    return prefixes
  }
  const allOf = (): string[] => {
    let prefixes = term()
    while (take('and', '&&')) {
      const others = term()
      prefixes = [...new Set(prefixes.flatMap((one) => others.flatMap((other) => intersectPrefixes(one, other) ?? [])))]
    }
    return prefixes
  }
  const term = (): string[] => {
    if (take('(')) {
      const inner = anyOf()
      isBroken ||= !take(')')
      return inner
    }
    const [name = '', operator = '', quoted = ''] = tokens.splice(0, 3)
    isBroken ||= !/^["']./s.test(quoted)
    const prefixes = compare(name, operator, quoted.slice(1, -1), format)
    isNarrowed ||= prefixes === undefined
    return prefixes ?? []
  }
  const prefixes = isBroken ? [] : anyOf()
  return isBroken || tokens.length > 0 ? { prefixes: [], isNarrowed: true } : { prefixes, isNarrowed }
}

/** undefined: the comparison cannot be expressed as prefixes. */
function compare(name: string, operator: string, value: string, format: string): string[] | undefined {
  if (name === 'format' && (operator === '==' || operator === '!='))
    return (value === format) === (operator === '==') ? [''] : []
  if (name !== 'path') return undefined
  // Folders and Docker's ping are named so that clients may browse or log in, which needs no right here.
  if (operator === '==' && value.endsWith('/')) return []
  const prefixes =
    operator === '=^' && !value.includes('*') ? [value] : operator === '=~' ? prefixesOf(value) : undefined
  return prefixes?.every((prefix) => /^(?:\/|$)/.test(prefix)) ? prefixes : undefined
}

function prefixesOf(pattern: string): string[] | undefined {
  const [, head, choices = '', tail = ''] = PREFIX_PATTERN.exec(pattern) ?? []
  return head === undefined
    ? undefined
    : choices.split('|').map((choice) => (head + choice + tail).replaceAll('\\', ''))
}
