/** Decides whether an item meets the criteria of a query, and where such items can be. */
import { prefixesToSearch, withoutNestedPrefixes } from '../../../runtime/prefixes.js'
import { literalPrefix, matchesWildcards, type StepCounter } from '../wildcards.js'
import type { AqlComparison, AqlCriterion } from './aql.js'

/** The values of a field or a property; undefined: they have not been read. */
export type FieldValues = (field: string) => readonly string[] | undefined

/** The steps that it costs to visit a criterion, or to compare two texts for equality. */
const VISIT_STEPS = 10

/** undefined: it depends on values that have not been read. A negated comparison holds if no value matches. */
export function meets(criterion: AqlCriterion, valuesOf: FieldValues, counter: StepCounter): boolean | undefined {
  counter.spendSteps(VISIT_STEPS)
  if ('field' in criterion) {
    const values = valuesOf(criterion.field)
    return values && values.some((value) => isMatch(criterion, value, counter)) !== criterion.isNegated
  }
  if ('digests' in criterion) {
    const [folder, name, digest] = ['path', 'name', 'sha256'].map(valuesOf)
    if (!folder || !name || !digest) return undefined
    const wanted = criterion.digests.get(folder[0] === '.' ? String(name) : `${folder}/${name}`)
    return digest.some((one) => wanted?.includes(one))
  }
  const decisive = criterion.join === '$or'
  let result: boolean | undefined = !decisive
  for (const part of criterion.of) {
    const met = meets(part, valuesOf, counter)
    if (met === decisive) return met
    if (met === undefined) result = undefined
  }
  return result
}

export function comparisonsIn(criterion: AqlCriterion): AqlComparison[] {
  if ('of' in criterion) return criterion.of.flatMap(comparisonsIn)
  return 'field' in criterion ? [criterion] : []
}

/** False if only the files of builds can match, and the repository has none of them. */
export function mayBeIn(criterion: AqlCriterion, key: string): boolean {
  if ('of' in criterion) return criterion.of[criterion.join === '$or' ? 'some' : 'every']((part) => mayBeIn(part, key))
  return !('holders' in criterion) || criterion.holders.has(key)
}

/** The criteria that `jf` writes for `--exclusions`. */
export function exclusionsIn(criterion: AqlCriterion): AqlCriterion[] {
  const excludes = ({ field, isPattern, isNegated }: AqlComparison) => isPattern && isNegated && !field.startsWith('@')
  const isExclusion = (part: AqlCriterion) =>
    'of' in part && comparisonsIn(part).length > 0 && comparisonsIn(part).every(excludes)
  return 'of' in criterion ? criterion.of.filter(isExclusion) : []
}

/** Prefixes that cover the paths of all matching items, in a repository with these names. */
export function prefixesOf(criterion: AqlCriterion, names: readonly string[], counter: StepCounter): string[] {
  counter.spendSteps(VISIT_STEPS)
  if ('field' in criterion) {
    if (criterion.field === 'repo') return meets(criterion, () => names, counter) ? [''] : []
    const isAnywhere = criterion.field !== 'path' || criterion.isNegated || isMatch(criterion, '.', counter)
    return [isAnywhere ? '' : beginningOf(criterion)]
  }
  if ('digests' in criterion) return withoutNestedPrefixes([...criterion.digests.keys()])
  const parts = criterion.of.map((part) => prefixesOf(part, names, counter))
  if (criterion.join === '$or') return withoutNestedPrefixes(parts.flat())
  const required = criterion.of.filter((part): part is AqlComparison => 'field' in part && !part.isNegated)
  const folder = required.find(({ field, isPattern }) => field === 'path' && !isPattern)
  const name = required.find(({ field }) => field === 'name')
  const inFolder = folder ? (folder.value === '.' ? '' : `${folder.value}/`) + (name ? beginningOf(name) : '') : ''
  let common = [inFolder]
  for (const part of parts) {
    counter.spendSteps(VISIT_STEPS * common.length * part.length)
    common = common.flatMap((one) => prefixesToSearch(part, one, undefined))
  }
  return common
}

function isMatch({ value, isPattern }: AqlComparison, text: string, counter: StepCounter): boolean {
  counter.spendSteps(1)
  return isPattern ? matchesWildcards(value, text, counter) : value === text
}

function beginningOf({ value, isPattern }: AqlComparison): string {
  return isPattern ? literalPrefix(value) : value
}
