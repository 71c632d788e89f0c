/** Formats whose versions are recorded under digests, and that people name by tags, as images are. */
import type { Format } from '../format.js'

export function hasTagsForVersions({
  isPlain,
  grammar,
  parts,
}: Pick<Format, 'isPlain' | 'grammar' | 'parts'>): boolean {
  return !isPlain && parts !== undefined && grammar === undefined
}

/** Whether each term of a range (rules/range.ts) can match a digest. */
export function namesOnlyDigests(range: string): boolean {
  return range.split(/[\s,=]+/).every((term) => /^(?:$|\*$|sha\d+:)/.test(term))
}
