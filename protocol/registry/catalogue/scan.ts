/**
 * Reads the catalogue's lines for a search. Only lines in which the rarest word occurs are looked at, and their fields are taken apart as
 * far as the search needs them, because common words occur in every line.
 */
import { readNeeds, readTexts } from './entry.js'
import {
  type CatalogueMatch,
  fold,
  LEAST_RESPELT,
  likelyPlaces,
  matchEntry,
  mostSlips,
  plainName,
  rankInName,
  rankMistyped,
  rankRespelt,
} from './match.js'
import type { CatalogueQuery, EntryQuery } from './query.js'
import type { Blocks } from './seen-lines.js'
import { type IndexedLine, TRIGRAM, type TrigramIndex } from './trigram-index.js'

type Lines = Record<'texts' | 'needs', Blocks>
type IsSearched = (scope: string) => boolean

/** Calls `found` for each package that matches; `line`: its entry. */
export async function findEntries(
  lines: Lines,
  scope: string,
  query: EntryQuery,
  found: (name: string, line: string, match: CatalogueMatch) => void,
): Promise<void> {
  const { words, keywords, properties, licences, depends, accepts } = query
  const dependents = depends.length === 0 ? undefined : await dependentsOn(lines, scope, depends)
  if (dependents?.size === 0) return
  const others = [
    ...keywords,
    ...properties,
    ...licences.map((one) => one.split('*', 1)[0] ?? ''),
    ...(query.texts ?? []),
  ]
  const texts = [...words, ...others]
  // The longest text is the rarest.
  const rarest = texts.reduce((best, text) => (text.length > best.length ? text : best), '')
  const isPlain = words.length > 0 && others.length === 0 && !dependents && !accepts
  const isEmpty = texts.length === 0 && !dependents && !accepts
  for await (const block of lines.texts.blocks(scope)) {
    const lower = isEmpty ? block : fold(block)
    for (let at = rarest === '' ? 0 : lower.indexOf(rarest); at >= 0 && at < block.length;) {
      const start = block.lastIndexOf('\n', at - 1) + 1
      const end = block.indexOf('\n', at)
      at = rarest === '' ? end + 1 : lower.indexOf(rarest, end)
      const nameEnd = block.indexOf('\t', start)
      const name = block.slice(start, nameEnd)
      if (dependents?.has(name) === false) continue
      const rank = isPlain || isEmpty ? rankInName(lower.slice(start, nameEnd), words) : undefined
      const line = block.slice(start, end)
      // Matching uses the lowercase line, and the reply is made from the original one.
      const match =
        rank === undefined ? matchEntry(readTexts(lower.slice(start, end)), query) : { rank, reason: 'name' as const }
      if (match) found(name, line, match)
    }
  }
}

/** Calls `found` for each package that does not match, but has a name like the words: in another spelling, or with slips. */
export async function findSimilar(
  texts: Blocks,
  scope: string,
  query: CatalogueQuery,
  isMistyped: boolean,
  found: (name: string, line: string, match: CatalogueMatch) => void,
): Promise<void> {
  const { plain, respelt, mistyped } = similarityOf(query)
  if (plain === '') return
  const rankOf = isMistyped ? rankMistyped : rankRespelt
  const likely = isMistyped ? mistyped : respelt
  for await (const block of texts.blocks(scope)) {
    const lower = fold(block)
    likely.lastIndex = 0
    for (let hit = likely.exec(lower); hit; hit = likely.exec(lower)) {
      const start = block.lastIndexOf('\n', hit.index - 1) + 1
      const [nameEnd, end] = [block.indexOf('\t', start), block.indexOf('\n', hit.index)]
      likely.lastIndex = end
      const name = block.slice(start, nameEnd)
      const rank = hit.index < nameEnd ? rankOf(name, plain) : undefined
      if (rank === undefined || matchEntry(readTexts(lower.slice(start, end)), query)) continue
      found(name, block.slice(start, end), { rank, reason: 'name' })
    }
  }
}

/** The indexed lines that `findEntries` may find. */
export function likelyEntries(index: TrigramIndex, query: EntryQuery, isSearched: IsSearched): IndexedLine[] {
  return index.containing(requiredTexts(query)).filter(({ scope }) => isSearched(scope))
}

/** Whether an index can tell lines that `findEntries` will not find. */
export function isSelective(query: EntryQuery): boolean {
  return requiredTexts(query).some((text) => plainName(text).length >= TRIGRAM)
}

function requiredTexts({ words, keywords, properties }: EntryQuery): string[] {
  return [...words, ...keywords, ...properties]
}

/** The indexed lines that `findSimilar` may find. */
export function likelySimilar(
  index: TrigramIndex,
  { words }: CatalogueQuery,
  isMistyped: boolean,
  isSearched: IsSearched,
): IndexedLine[] {
  const plain = plainName(words.join(''))
  const rankOf = isMistyped ? rankMistyped : rankRespelt
  if (isMistyped ? mostSlips(plain) === 0 : plain.length < LEAST_RESPELT) return []
  return index
    .resembling(plain, isMistyped ? mostSlips(plain) : 0)
    .filter(({ scope, name }) => isSearched(scope) && rankOf(name, plain) !== undefined)
    .filter(({ name }) => rankInName(fold(name), words) === undefined)
}

/** A search asks about each repository with the same query. */
const similarities = new WeakMap<CatalogueQuery, { plain: string; respelt: RegExp; mistyped: RegExp }>()

function similarityOf(query: CatalogueQuery) {
  const known = similarities.get(query)
  if (known) return known
  const plain = plainName(query.words.join(''))
  const made = { plain, respelt: likelyPlaces(plain, false), mistyped: likelyPlaces(plain, true) }
  similarities.set(query, made)
  return made
}

/** Matches a package that was described again. */
export function matchDescribed(
  { texts, needs }: { texts: string; needs: string | undefined },
  query: CatalogueQuery,
): CatalogueMatch | undefined {
  const needed = needs === undefined ? [] : readNeeds(needs).needs.map(([name]) => name)
  if (!query.depends.every((name) => needed.includes(name))) return undefined
  return matchEntry(readTexts(fold(texts)), query)
}

export interface FoundDependent {
  name: string
  version: string
  range: string
}

/** Calls `found` for each package whose newest version needs a package with this name. */
export async function findDependents(
  needs: Blocks,
  scope: string,
  name: string,
  found: (dependent: FoundDependent, line: string) => void,
): Promise<void> {
  const mark = `\t${name}\t`
  for await (const block of needs.blocks(scope)) {
    for (let at = block.indexOf(mark); at >= 0;) {
      const [start, end] = [block.lastIndexOf('\n', at) + 1, block.indexOf('\n', at)]
      const line = block.slice(start, end)
      const [by = '', version = ''] = line.split('\t', 2)
      const tab = block.indexOf('\t', at + mark.length)
      const range = block.slice(at + mark.length, tab < 0 ? end : Math.min(tab, end))
      found({ name: by, version, range }, line)
      at = block.indexOf(mark, end)
    }
  }
}

async function dependentsOn(lines: Lines, scope: string, names: readonly string[]): Promise<Set<string>> {
  const [first = '', ...others] = names
  const all = new Set<string>()
  await findDependents(lines.needs, scope, first, ({ name }, line) => {
    const { needs } = others.length === 0 ? { needs: [] } : readNeeds(line)
    if (others.every((other) => needs.some(([one]) => one === other))) all.add(name)
  })
  return all
}
