/**
 * Retention rules can name versions by their tags, too: `tag:pr-*` is every version that has such a tag and no other. Images need this,
 * since their versions are digests. A version of Cairn that does not know the notation reads it as a pattern that no version matches.
 */
import { matchesAny } from '../../runtime/glob.js'
import { parseRange, type RangeGrammar } from './range.js'

const TAG_TERM = /(?<=^|[\s,])tag:([^\s,]+)[\s,]*/g

export type TagRange = (version: string, tags: readonly string[]) => boolean

/** The globs over tags, and the rest of the text, which is a range of versions or empty. */
export function splitVersions(text: string): { range: string; tags: string[] } {
  const tags = [...text.matchAll(TAG_TERM)].map(([, glob = '']) => glob)
  return { range: text.replace(TAG_TERM, '').trim(), tags }
}

/** Throws `invalid` if the rest is not a range for versions of this format. */
export function parseTagRange(text: string, grammar: RangeGrammar): TagRange {
  const { range, tags: globs } = splitVersions(text)
  const includes = range === '' && globs.length > 0 ? () => false : parseRange(range, grammar)
  return (version, tags) => includes(version) || (tags.length > 0 && tags.every((tag) => matchesAny(globs, tag)))
}
