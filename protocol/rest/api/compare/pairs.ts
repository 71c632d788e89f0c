/** Finds the files of two versions that belong together, although their names may contain the version. */

export interface NamedVersion<T> {
  version: string
  files: readonly T[]
}

export type Pair<T> = readonly [before: T, after: T] | readonly [before: T, after: undefined] | readonly [undefined, T]

/** Files of archives belong together if their paths are equal, at least without the versions in them. */
export const SAME_PATH = [whole, withoutVersion]
/** Files of versions may be in folders that are named after their contents. */
export const SAME_FILE = [...SAME_PATH, lastPart]

/** Names that several files have in common are not compared. */
export function pairsOf<T extends { name: string }>(
  before: NamedVersion<T>,
  after: NamedVersion<T>,
  keys: readonly ((name: string, version: string) => string)[],
): Pair<T>[] {
  const [left, right] = [new Set(before.files), new Set(after.files)]
  const pairs: Pair<T>[] = []
  for (const keyOf of keys) {
    const known = uniqueBy(right, ({ name }) => keyOf(name, after.version))
    for (const [key, one] of uniqueBy(left, ({ name }) => keyOf(name, before.version))) {
      const other = known.get(key)
      if (!other) continue
      pairs.push([one, other])
      left.delete(one)
      right.delete(other)
    }
  }
  return [
    ...pairs,
    ...[...left].map((one) => [one, undefined] as const),
    ...[...right].map((one) => [undefined, one] as const),
  ]
}

function whole(name: string): string {
  return name
}

function withoutVersion(name: string, version: string): string {
  return version === '' ? name : name.replaceAll(version, '\0')
}

function lastPart(name: string, version: string): string {
  return withoutVersion(name.slice(name.lastIndexOf('/') + 1), version)
}

function uniqueBy<T>(values: Iterable<T>, keyOf: (value: T) => string): Map<string, T> {
  const found = new Map<string, T>()
  const repeated = new Set<string>()
  for (const value of values) {
    const key = keyOf(value)
    if (found.has(key)) repeated.add(key)
    found.set(key, value)
  }
  for (const key of repeated) found.delete(key)
  return found
}
