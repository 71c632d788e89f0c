/**
 * Searches the sections of the manual. A term matches at the beginning of a word, whatever its ending, and keeps its punctuation, so that
 * `--data` and `CAIRN_PORT` are found as written. The manual is small enough to be scanned: a query costs a few passes for each of a few terms.
 */
import { type Html, html } from '../html.js'
import type { ManualEntry } from './contents.js'
import type { ManualSection } from './render.js'

export interface SearchablePage extends ManualEntry {
  sections: readonly ManualSection[]
}

export interface ManualHit {
  page: ManualEntry
  section: ManualSection
  snippet: Html
}

export const LONGEST_QUERY = 200
const MOST = { terms: 8, hits: 30, hitsOfPage: 3, countedMatches: 5 }
const WEIGHT = { title: 20, heading: 10, titleAbove: 2, phrase: 5 }
/** In characters, around the first match. */
const SNIPPET = { before: 70, after: 170 }
const FILLERS = new Set('a an and can do does for how i in is it my of on or the to what why with'.split(' '))

/** Returns the sections that have the most terms of the query, the best first. */
export function searchManual(pages: readonly SearchablePage[], query: string): ManualHit[] {
  const terms = termsOf(query)
  const rated = pages.flatMap((page) =>
    page.sections
      .map((section) => {
        const lower = { ...section, heading: section.heading.toLowerCase(), text: section.text.toLowerCase() }
        const scores = terms.map((term) => scoreOf(term, page.title.toLowerCase(), lower)).filter((score) => score > 0)
        const score = scores.reduce((sum, one) => sum + one, 0) + WEIGHT.phrase * phrasesIn(lower.text, terms)
        return { page, section, found: scores.length, score }
      })
      .sort((a, b) => b.found - a.found || b.score - a.score)
      .slice(0, MOST.hitsOfPage),
  )
  const most = Math.max(1, ...rated.map(({ found }) => found))
  return rated
    .filter(({ found }) => found === most)
    .sort((a, b) => b.score - a.score)
    .slice(0, MOST.hits)
    .map(({ page, section }) => ({ page, section, snippet: snippetOf(section.text, terms) }))
}

function termsOf(query: string): string[] {
  const words = query
    .slice(0, LONGEST_QUERY)
    .toLowerCase()
    .split(/[\s"'`,;?!()]+/)
    .filter((word) => /[\p{L}\p{N}]/u.test(word))
  const telling = words.filter((word) => !FILLERS.has(word))
  return [...new Set((telling.length > 0 ? telling : words).map(stemOf))].slice(0, MOST.terms)
}

/** Removes the ending of an English word: "policy" and "policies" both become "polic". Flags and variables stay as they are. */
function stemOf(word: string): string {
  const bare = word.replace(/[.:]$/, '')
  if (!/^[a-z]+$/.test(bare)) return bare
  const stem = bare.replace(/(?:ies|ing|ed|es|e|s|y)$/, '')
  return stem.length >= 4 ? stem : bare.replace(/(?<=\w{3})s$/, '')
}

/** The title and the section are in lower case. */
function scoreOf(term: string, title: string, { heading, anchor, text }: ManualSection): number {
  const has = (where: string) => matchesOf(term, where).length > 0
  const above = anchor === '' ? WEIGHT.title : WEIGHT.titleAbove
  return (has(title) ? above : 0) + (anchor !== '' && has(heading) ? WEIGHT.heading : 0) + matchesOf(term, text).length
}

/** How often a term is directly followed by the next one, as in "join token". */
function phrasesIn(lower: string, terms: readonly string[]): number {
  return terms
    .slice(1)
    .flatMap((next, at) =>
      matchesOf(terms[at] ?? '', lower).filter((start) => lower.startsWith(` ${next}`, lower.indexOf(' ', start))),
    ).length
}

/** The positions of the first few matches in a text that is in lower case. */
function matchesOf(term: string, lower: string): number[] {
  const found: number[] = []
  for (let at = lower.indexOf(term); at >= 0 && found.length < MOST.countedMatches; at = lower.indexOf(term, at + 1))
    if (!/[a-z0-9]/.test(lower[at - 1] ?? '')) found.push(at)
  return found
}

function snippetOf(text: string, terms: readonly string[]): Html {
  const lower = text.toLowerCase()
  const first = Math.min(...terms.flatMap((term) => matchesOf(term, lower)))
  const start = Number.isFinite(first) ? text.lastIndexOf(' ', first - SNIPPET.before) + 1 : 0
  const space = text.indexOf(' ', start + SNIPPET.before + SNIPPET.after)
  const words = text.slice(start, space < 0 ? undefined : space).split(' ')
  const marked = words.map((word) =>
    terms.some((term) => matchesOf(term, word.toLowerCase()).length > 0) ? html`<mark>${word}</mark> ` : `${word} `,
  )
  return html`${start > 0 && '… '}${marked}${space >= 0 && '…'}`
}
