/** Clients leave it to the server to apply a folder's .gitignore, which often names files with secrets. */
import { Budget, pastLimit } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { foldersOf } from './name.js'

export const MOST_GITIGNORE_BYTES = 32 * 1024
/** For one request: about half a second. A thousand paths against the usual two hundred rules take a quarter of them. */
const MOST_COMPARISONS = 50_000_000
/** A set in brackets, an escaped character, or a plain one. */
const TOKENS = /\[[^\]]{1,64}\]|\\?./gu

/** One character of a glob: a plain one, or a set, to which `?` belongs, too. */
type CharacterTest = string | { isNegated: boolean; ranges: (readonly [from: string, to: string])[] }
type GlobToken = CharacterTest | typeof STAR
type ComparisonBudget = Budget<'comparisons'>

const STAR = Symbol('*')

interface IgnoreRule {
  isException: boolean
  isForFolders: boolean
  /** The tokens of each segment. */
  segments: GlobToken[][]
}

export function gitignore(text: string): (path: string) => Promise<boolean> {
  if (text.length > MOST_GITIGNORE_BYTES) throw pastLimit('.gitignore', MOST_GITIGNORE_BYTES, 'bytes')
  const lines = text.split('\n').map((line) => line.trimEnd())
  const rules = lines.filter((line) => line !== '' && !line.startsWith('#')).map(ruleOf)
  const budget = new Budget('The work for .gitignore', { comparisons: MOST_COMPARISONS })
  const judge = async (path: string, isFolder: boolean): Promise<boolean> => {
    const names = path.split('/').map((name) => Array.from(name))
    let isIgnored = false
    for (const rule of rules) {
      if (pace.isDue) await pace.rest()
      if ((isFolder || !rule.isForFolders) && fitsPath(rule, names, budget)) isIgnored = !rule.isException
    }
    return isIgnored
  }
  const verdicts = new Map<string, boolean>()
  return async (path) => {
    for (const folder of foldersOf(path)) {
      if (!verdicts.has(folder)) verdicts.set(folder, await judge(folder, true))
      if (verdicts.get(folder)) return true
    }
    return judge(path, false)
  }
}

function ruleOf(line: string): IgnoreRule {
  const glob = line.replace(/^!|\/$/g, '').replace(/\/\*\*$/, '/**/*')
  const segments = (glob.includes('/') ? glob.replace(/^\//, '') : `**/${glob}`).split('/')
  return {
    isException: line.startsWith('!'),
    isForFolders: line.endsWith('/'),
    segments: segments.map((segment) => (segment.match(TOKENS) ?? []).map(tokenOf)),
  }
}

function tokenOf(text: string): GlobToken {
  if (text === '*') return STAR
  if (text === '?') return { isNegated: true, ranges: [] }
  if (!text.startsWith('[') || text === '[') return text.replace('\\', '')
  const isNegated = /^\[[!^]/.test(text)
  const ranges = [...text.slice(isNegated ? 2 : 1, -1).matchAll(/(.)(?:-(.))?/gu)]
  return { isNegated, ranges: ranges.map(([, from = '', to = from]) => [from, to]) }
}

function fitsPath({ segments }: IgnoreRule, names: readonly string[][], budget: ComparisonBudget): boolean {
  let comparisons = 0
  const isStar = (token: GlobToken) => {
    comparisons += typeof token === 'object' ? 1 + token.ranges.length : 1
    return token === STAR
  }
  const isAnyDepth = (tokens: GlobToken[]) => {
    budget.spend('comparisons', 1 + comparisons)
    comparisons = 0
    return tokens.length === 2 && tokens[0] === STAR && tokens[1] === STAR
  }
  const isFit = fits(segments, names, isAnyDepth, (tokens, name) => fits(tokens, name, isStar, fitsCharacter))
  budget.spend('comparisons', comparisons)
  return isFit
}

function fitsCharacter(token: GlobToken, character: string): boolean {
  if (typeof token !== 'object') return token === character
  return token.isNegated !== token.ranges.some(([from, to]) => from <= character && character <= to)
}

/** Matches a pattern with wildcards. It only ever returns to the last wildcard, so no pattern takes exponential time. */
function fits<P, T>(
  pattern: readonly P[],
  items: readonly T[],
  isWild: (part: P) => boolean,
  fitsOne: (part: P, item: T) => boolean,
): boolean {
  let [p, i] = [0, 0]
  let retry: { p: number; i: number } | undefined
  for (let item = items[i]; item !== undefined; item = items[i]) {
    const part = pattern[p]
    if (part !== undefined && isWild(part)) retry = { p: ++p, i }
    else if (part !== undefined && fitsOne(part, item)) {
      p++
      i++
    } else if (retry) {
      p = retry.p
      i = ++retry.i
    } else return false
  }
  for (let part = pattern[p]; part !== undefined; part = pattern[++p]) if (!isWild(part)) return false
  return true
}
