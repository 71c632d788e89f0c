/**
 * Maven's order of versions, as described in the "Version Order Specification" of its POM reference and computed by Maven 3: numbers by
 * value, known qualifiers before or after the release, and unknown qualifiers after those in alphabetical order.
 */

/** Returns a negative number, zero or a positive number. Versions that Maven considers equal ("1" and "1.0") give zero. */
export function compareVersions(one: string, other: string): number {
  return compareLists(parse(one), parse(other))
}

/** Parses each version only once. Equal versions have a fixed order. */
export function sortVersions(versions: Iterable<string>): string[] {
  const parsed = [...versions].map((version) => ({ version, items: parse(version) }))
  parsed.sort((a, b) => compareLists(a.items, b.items) || (a.version < b.version ? -1 : a.version > b.version ? 1 : 0))
  return parsed.map(({ version }) => version)
}

/** A number, a qualifier, or a nested list. A hyphen begins a nested list, and so does a change between digits and letters. */
type Item = { kind: 'number'; value: bigint } | { kind: 'word'; value: string } | List
interface List {
  kind: 'list'
  items: Item[]
}

/** The rank of a release among the known qualifiers. */
const RELEASE = 5
const QUALIFIERS: Readonly<Record<string, number>> = {
  alpha: 0,
  beta: 1,
  milestone: 2,
  rc: 3,
  cr: 3,
  snapshot: 4,
  '': RELEASE,
  ga: RELEASE,
  final: RELEASE,
  release: RELEASE,
  sp: 6,
}
const UNKNOWN = 7
/** Abbreviations that only count directly before a number. */
const SHORT: Readonly<Record<string, string>> = { a: 'alpha', b: 'beta', m: 'milestone' }

/** Lists are compared recursively. No version that fits into a file name has more of them. */
const MAX_DEPTH = 256

/** Each item goes into the newest list. A list that is begun is the last item of the previous one. */
function parse(version: string): List {
  const lists: [List, ...List[]] = [{ kind: 'list', items: [] }]
  const newest = (): Item[] => (lists.at(-1) ?? lists[0]).items
  const begin = (): void => {
    if (lists.length === MAX_DEPTH) return
    const begun: List = { kind: 'list', items: [] }
    newest().push(begun)
    lists.push(begun)
  }
  const tokens = version.toLowerCase().match(/[.-]|[0-9]+|[^.\-0-9]+/g) ?? []
  for (const [i, token] of tokens.entries()) {
    const next = tokens[i + 1]
    if (isSeparator(token)) {
      // An empty item counts as zero: "1..2" is 1.0.2.
      if (i === 0 || isSeparator(tokens[i - 1])) newest().push(ZERO)
      if (token === '-') begin()
    } else if (isNumber(token)) {
      newest().push({ kind: 'number', value: BigInt(token) })
      if (next !== undefined && !isSeparator(next)) begin()
    } else {
      // A word after a dot begins a new list if it is at the end or before a digit, as if it followed a hyphen: ".x" is "-x".
      const isNumbered = next !== undefined && isNumber(next)
      if ((isNumbered || next === undefined) && newest().length > 0) begin()
      newest().push({
        kind: 'word',
        value: isNumbered && Object.hasOwn(SHORT, token) ? (SHORT[token] ?? token) : token,
      })
      if (isNumbered) begin()
    }
  }
  for (const each of lists.reverse()) normalise(each)
  return lists.at(-1) ?? lists[0]
}

const ZERO: Item = { kind: 'number', value: 0n }

function isSeparator(token: string | undefined): boolean {
  return token === '.' || token === '-'
}

function isNumber(token: string): boolean {
  return /^[0-9]/.test(token)
}

/**
 * Removes zeros and release qualifiers at the end of a list or before a nested list, because they mean nothing: 1.0.0 is 1, and 1.0-rc is
 * 1-rc.
 */
function normalise({ items }: List): void {
  for (let i = items.length - 1; i >= 0; i--) {
    const item = items[i]
    if (item && isNothing(item)) items.splice(i, 1)
    else if (item?.kind !== 'list') break
  }
}

function isNothing(item: Item): boolean {
  if (item.kind === 'number') return item.value === 0n
  return item.kind === 'word' ? place(item.value) === RELEASE : item.items.length === 0
}

function compareLists(one: List, other: List): number {
  for (let i = 0; i < Math.max(one.items.length, other.items.length); i++) {
    const [a, b] = [one.items[i], other.items[i]]
    const result = a ? compareItems(a, b) : b ? -compareItems(b, undefined) : 0
    if (result !== 0) return result
  }
  return 0
}

function compareItems(one: Item, other: Item | undefined): number {
  if (!other) return compareWithNothing(one)
  if (one.kind === 'number' && other.kind === 'number')
    return Number(one.value > other.value) - Number(one.value < other.value)
  if (one.kind === 'list' && other.kind === 'list') return compareLists(one, other)
  if (one.kind === 'word' && other.kind === 'word') return compareWords(one.value, other.value)
  return RANK[one.kind] - RANK[other.kind]
}

/** 1-sp < 1-1 < 1.1 */
const RANK: Readonly<Record<Item['kind'], number>> = { word: 0, list: 1, number: 2 }

function compareWithNothing(item: Item): number {
  if (item.kind === 'number') return item.value === 0n ? 0 : 1
  if (item.kind === 'word') return compareWords(item.value, '')
  for (const each of item.items) {
    const result = compareWithNothing(each)
    if (result !== 0) return result
  }
  return 0
}

function compareWords(one: string, other: string): number {
  const [a, b] = [place(one), place(other)]
  if (a !== b || a !== UNKNOWN) return a - b
  return one < other ? -1 : one > other ? 1 : 0
}

function place(word: string): number {
  return Object.hasOwn(QUALIFIERS, word) ? (QUALIFIERS[word] ?? UNKNOWN) : UNKNOWN
}
