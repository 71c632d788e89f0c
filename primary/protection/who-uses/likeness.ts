/** Says how closely the name of a package resembles what somebody typed. Case and the choice of separators never matter. */

/**
 * From the closest to the loosest. `name`: the whole name, or its last part, as `log4j-core` is of `org.apache.logging.log4j:log4j-core`.
 * `word`: whole words of the last part. `part`: any other part of the name. `typo`: the name or one of its words, after a small correction.
 */
export const LIKENESSES = ['name', 'word', 'part', 'typo'] as const
export type Likeness = (typeof LIKENESSES)[number]

/** Shorter texts occur in too many names by chance, so they must match whole words. */
const SHORTEST_PART = 4
/** From these lengths on, a text may have one typo, and two. */
const [ONE_TYPO, TWO_TYPOS] = [5, 10]

/** Returns a function that gives undefined for a name without any likeness. */
export function likenessTo(typed: string): (name: string) => Likeness | undefined {
  const wanted = spelled(typed)
  const typos = typosIn(wanted)
  if (wanted.replaceAll('-', '') === '') return () => undefined
  return (name) => {
    const whole = spelled(name)
    const last = spelled(name.slice(Math.max(name.lastIndexOf(':'), name.lastIndexOf('/')) + 1))
    if (whole === wanted || last === wanted) return 'name'
    if (`-${last}-`.includes(`-${wanted}-`)) return 'word'
    if (wanted.length >= SHORTEST_PART && whole.includes(wanted)) return 'part'
    return typos > 0 && [whole, last, ...last.split('-')].some((one) => isWithin(one, wanted, typos))
      ? 'typo'
      : undefined
  }
}

/** The letters and digits that occur in a text, as bits. Several digits share a bit. */
export function charactersOf(text: string): number {
  let bits = 0
  for (const character of text.toLowerCase()) {
    const digit = Number.parseInt(character, 36)
    if (!Number.isNaN(digit)) bits |= 1 << (digit < 10 ? 26 + (digit % 4) : digit - 10)
  }
  return bits
}

/** Returns a quick test that rules most names out by their `charactersOf`: each typed character that a name lacks takes a typo. */
export function mayResemble(typed: string): (characters: number) => boolean {
  const [wanted, typos] = [charactersOf(typed), typosIn(spelled(typed))]
  return (characters) => {
    let lacking = wanted & ~characters
    for (let forgiven = 0; forgiven < typos; forgiven++) lacking &= lacking - 1
    return lacking === 0
  }
}

function typosIn({ length }: string): number {
  return Number(length >= ONE_TYPO) + Number(length >= TWO_TYPOS)
}

function spelled(name: string): string {
  return name
    .toLowerCase()
    .replace(/^@/, '')
    .replace(/[_.:/]/g, '-')
}

/** Whether at most `edits` insertions, deletions, replacements or swaps of neighbours turn one text into the other. */
function isWithin(a: string, b: string, edits: number): boolean {
  if (Math.abs(a.length - b.length) > edits) return false
  if (a === b || edits === 0) return a === b
  let at = 0
  while (a[at] === b[at]) at++
  const skipping = (inA: number, inB: number) => isWithin(a.slice(at + inA), b.slice(at + inB), edits - 1)
  const isSwap = a[at] === b[at + 1] && a[at + 1] === b[at]
  return skipping(1, 1) || skipping(1, 0) || skipping(0, 1) || (isSwap && skipping(2, 2))
}
