/**
 * The package names that the text of a search would reveal to an upstream. People put quotes, wildcards, versions and paths around a name,
 * and searches ignore case. A part of a name, such as `acme` in `acme-tools`, does not count as a name.
 */

/** A name with npm's scope is one word. */
const WORD = /@[\w.~-]+\/[\w.~-]+|[\w.~+-]+/g
/** From the first letter or digit to the last one. */
const CORE = /[@a-z\d](?:.*[a-z\d])?/i
/** The beginning of the version in the name of a file: `leaf-1.0.tgz`, `Leaf.1.0.nupkg`. */
const VERSION = /[-_.]v?\d{1,9}\.\d/i

export function namesIn(text: string): string[] {
  const words = (text.match(WORD) ?? []).flatMap((word) => [word, ...word.split('+')])
  const names = words.flatMap((word) => [word, CORE.exec(word)?.[0] ?? '', word.split(VERSION, 1)[0] ?? ''])
  return [...new Set(names.flatMap((name) => (name === '' ? [] : [name, name.toLowerCase()])))]
}
