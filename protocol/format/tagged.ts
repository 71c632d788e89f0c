/** Formats whose versions are recorded under digests, and that people name by tags, as images are. */
import type { Format } from './format.js'

export function hasTagsForVersions({
  isPlain,
  grammar,
  parts,
}: Pick<Format, 'isPlain' | 'grammar' | 'parts'>): boolean {
  return !isPlain && parts !== undefined && grammar === undefined
}

/** Splits `image:tag`. Any other text, and any text in a format without tags, is only a name. */
export function splitTag(
  format: Parameters<typeof hasTagsForVersions>[0],
  text: string,
): { name: string; tag?: string } {
  const [, name = text, tag] = (hasTagsForVersions(format) && /^([^:]+):([^:/]+)$/.exec(text)) || []
  return tag === undefined ? { name } : { name, tag }
}

/** Whether each term of a range (rules/range.ts) can match a digest. */
export function namesOnlyDigests(range: string): boolean {
  return range.split(/[\s,=]+/).every((term) => /^(?:$|\*$|sha\d+:)/.test(term))
}
