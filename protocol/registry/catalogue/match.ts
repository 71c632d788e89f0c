/** Decides whether a package matches a search, and how well. */

import type { SearchedTexts } from '../../format/client-search.js'
import { namesLicence } from '../rules/licence.js'
import { type EntryQuery, lowercase } from './query.js'

export const REASONS = [
  'name',
  'keyword',
  'description',
  'licence',
  'dependency',
  'property',
  'file',
  'checksum',
] as const
export type MatchReason = (typeof REASONS)[number]

export interface CatalogueMatch {
  /** Lower is better. */
  rank: number
  reason: MatchReason
}

/** Shorter texts are not looked for in other spellings. */
export const LEAST_RESPELT = 4
/** Ranks of a word: the whole name, its beginning, the beginning of a word in it, a part of it, a keyword, the description. */
const [EXACT, BEGINNING, WORD, PART, KEYWORD, DESCRIPTION] = [0, 1, 2, 3, 4, 5]

/** Judges the texts of an entry. undefined: it does not match. */
export function matchEntry(entry: SearchedTexts, query: EntryQuery): CatalogueMatch | undefined {
  const { words, licences, keywords, properties, depends, labelled = [], accepts } = query
  if (accepts?.(entry) === false) return undefined
  const own = keywords.length > 0 || words.length > 0 ? entry.keywords.map(lowercase) : []
  if (!keywords.every((one) => own.includes(one))) return undefined
  if (!licences.every((one) => namesLicence(one, entry.licence))) return undefined
  if (!properties.every((one) => hasProperty(entry.properties, one))) return undefined
  let rank = 0
  let worst = EXACT
  const name = lowercase(entry.name)
  for (const word of words) {
    const one =
      rankOf(word, name, own, entry) ??
      (labelled.some((label) => hasLabel(entry, label, word)) ? DESCRIPTION : undefined)
    if (one === undefined) return undefined
    rank += one
    worst = Math.max(worst, one)
  }
  const reasons: [boolean, MatchReason][] = [
    [words.length > 0, worst === DESCRIPTION ? 'description' : worst === KEYWORD ? 'keyword' : 'name'],
    [depends.length > 0, 'dependency'],
    [properties.length > 0, 'property'],
    [keywords.length > 0, 'keyword'],
    [licences.length > 0, 'licence'],
  ]
  return { rank, reason: reasons.find(([isAsked]) => isAsked)?.[1] ?? 'name' }
}

/** The rank of a package whose name contains all words; both in lowercase. undefined: some word is missing. */
export function rankInName(name: string, words: readonly string[]): number | undefined {
  let sum = 0
  for (const word of words) {
    const rank = rankOfWord(word, name)
    if (rank === undefined) return undefined
    sum += rank
  }
  return sum
}

/**
 * How texts are compared: in lowercase, with hyphens for underscores, because the names of crates and Python projects may be written with
 * either. Every character keeps its position.
 */
export function fold(text: string): string {
  return lowercase(text).replaceAll('_', '-')
}

const SEPARATORS = /[-_./:@\s]+/g

/** Without the marks that people leave out, add or confuse: `date-picker` and `datePicker` are `datepicker`. */
export function plainName(name: string): string {
  return lowercase(name).replace(SEPARATORS, '')
}

/** The rank of a name that contains the text in another spelling. `plain`: made by `plainName`. */
export function rankRespelt(name: string, plain: string): number | undefined {
  if (plain.length < LEAST_RESPELT) return undefined
  const at = plainName(name).indexOf(plain)
  if (at < 0) return undefined
  return plainName(lastPart(name)) === plain ? EXACT : at === 0 ? BEGINNING : PART
}

/** Number of wrong letters that are forgiven in a text. */
export function mostSlips(plain: string): 0 | 1 | 2 {
  return plain.length < 5 ? 0 : plain.length < 9 ? 1 : 2
}

/**
 * Finds where a similar name may be, in lowercase text. Of a text with two slips that is cut into three pieces, one piece is right, so that
 * few names have to be compared.
 */
export function likelyPlaces(plain: string, isMistyped: boolean): RegExp {
  const length = Math.max(1, Math.floor([...plain].length / (isMistyped ? mostSlips(plain) + 1 : 1)))
  const pieces = plain.match(new RegExp(`.{${length}}`, 'gsu')) ?? []
  const letters = (piece: string) => [...piece].map((one) => one.replace(/[\\^$.*+?()[\]{}|]/, '\\$&'))
  return new RegExp(pieces.map((piece) => letters(piece).join(SEPARATORS.source.replace('+', '*'))).join('|'), 'g')
}

/**
 * The number of letters that must change so that a part of the name is the text, if that is likely a slip. `plain`: made by `plainName`.
 */
export function rankMistyped(name: string, plain: string): number | undefined {
  const most = mostSlips(plain)
  const letters = plainName(name)
  if (most === 0 || letters.length < plain.length - most) return undefined
  // The distances between the first letters of the text and what ends at the current letter of the name (Sellers' algorithm).
  // Distances beyond `reach` are too large to matter, and are not worked out (Ukkonen's cut-off).
  const distances: number[] = []
  for (let i = 0; i <= most; i++) distances.push(i)
  let reach = most
  let best = most + 1
  for (let at = 0; at < letters.length; at++) {
    const letter = letters.codePointAt(at) ?? 0
    if (letter > 0xffff) at++
    if (reach < plain.length) distances[++reach] = most + 1
    let diagonal = 0
    let left = 0
    for (let i = 1; i <= reach; i++) {
      const above = distances[i] ?? 0
      left = Math.min(diagonal + (plain.charCodeAt(i - 1) === letter ? 0 : 1), above + 1, left + 1)
      distances[i] = left
      diagonal = above
    }
    if (reach === plain.length) best = Math.min(best, left)
    while ((distances[reach] ?? 0) > most) reach--
  }
  return best <= most ? best : undefined
}

function rankOfWord(word: string, name: string): number | undefined {
  const at = name.indexOf(word)
  if (at < 0) return undefined
  const last = lastPart(name)
  if (name === word || last === word) return EXACT
  if (at === (name.startsWith('@') && !word.startsWith('@') ? 1 : 0) || last.startsWith(word)) return BEGINNING
  return startsWord(name, word) ? WORD : PART
}

function rankOf(word: string, name: string, keywords: readonly string[], entry: SearchedTexts): number | undefined {
  const rank = rankOfWord(word, name)
  if (rank !== undefined) return rank
  if (keywords.includes(word)) return KEYWORD
  return lowercase(entry.description).includes(word) ? DESCRIPTION : undefined
}

/** The short name: `name` in `@scope/name`, `artifact` in `group:artifact`, `image` in `team/image`. */
function lastPart(name: string): string {
  return name.slice(Math.max(name.lastIndexOf('/'), name.lastIndexOf(':')) + 1)
}

function startsWord(name: string, word: string): boolean {
  for (let at = name.indexOf(word); at >= 0; at = name.indexOf(word, at + 1))
    if (at === 0 || !/[a-z0-9]/.test(name[at - 1] ?? '')) return true
  return false
}

/** Whether some label with this name contains a text. */
export function hasLabel({ labels }: SearchedTexts, name: string, text: string): boolean {
  return labels.some((label) => label.startsWith(`${name}=`) && label.includes(text, name.length + 1))
}

function hasProperty(properties: readonly string[], wanted: string): boolean {
  return properties.some((one) => {
    const property = lowercase(one)
    return property === wanted || property.startsWith(`${wanted}=`)
  })
}
