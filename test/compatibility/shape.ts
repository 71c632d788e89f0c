/**
 * One notation for everything that programs rely on: types, JSON schemas, commands and settings. `breaksOf` compares two releases in it.
 * It compares structure, so a type may be renamed or moved.
 */

/** A word (a primitive type, a value, or the name of a shape), a list of alternatives, or members. `?` after a member makes it optional. */
export type Shape = string | Shape[] | ShapeMembers
export interface ShapeMembers {
  [member: string]: Shape
}

/** The side that makes a value. Cairn may add anything to what it gives, and only optional members to what it takes. */
export type Direction = 'given' | 'taken' | 'either'

/** The named shapes of two releases. */
export interface ComparedNames {
  before: ShapeMembers
  now: ShapeMembers
  /** The direction of shapes that only one side ever makes, by their earlier names. The other side merely hands them back. */
  makers?: Readonly<Record<string, Direction>>
}

const OPPOSITE = { given: 'taken', taken: 'given', either: 'either' } as const
/** Parameters of functions, such as `(0)`, and the parts of a request, such as `(body)`, go the opposite way. */
const INPUT = /^\(/
const ABSENT = ['undefined', 'null']

/** Describes what a program that was written for `before` would miss in `now`. */
export function breaksOf(
  before: Shape,
  now: Shape,
  direction: Direction,
  names: ComparedNames,
  path: string,
): string[] {
  /** Results by pair of names. A pair that is still being compared counts as unbroken, since types refer to themselves. */
  const known = new Map<string, string[]>()

  function compare(before: Shape, now: Shape, direction: Direction, path: string): string[] {
    const [old, current] = [named(before, names.before), named(now, names.now)]
    if (old === undefined && current === undefined) return compareShapes(before, now, direction, path)
    const key = JSON.stringify([before, now, direction])
    const found = known.get(key)
    if (found) return found
    known.set(key, [])
    const way = names.makers?.[String(before).replace(/\d+$/, '')] ?? direction
    const breaks = compare(old ?? before, current ?? now, way, old === undefined ? path : String(before))
    known.set(key, breaks)
    return breaks
  }

  function compareShapes(before: Shape, now: Shape, direction: Direction, path: string): string[] {
    if (Array.isArray(before) || Array.isArray(now))
      return compareAlternatives([before].flat(), [now].flat(), direction, path)
    if (typeof before !== 'string' && typeof now !== 'string') return compareMembers(before, now, direction, path)
    return before === now || covers(now, before) ? [] : [`${path} is no longer ${brief(before)}`]
  }

  function compareAlternatives(before: Shape[], now: Shape[], direction: Direction, path: string): string[] {
    const mayLack =
      direction === 'given' && now.some((one) => ABSENT.some((word) => word === one && !before.includes(word)))
    const lost = before.flatMap((old) => {
      const results = now
        .filter((current) => isWord(current, names.now) === isWord(old, names.before))
        .map((current) => compare(old, current, direction, path))
      // The closest alternative explains best what is wrong.
      return results.sort((one, other) => one.length - other.length)[0] ?? [`${path} is no longer ${brief(old)}`]
    })
    return mayLack ? [`${path} may be absent now`, ...lost] : lost
  }

  function compareMembers(before: ShapeMembers, now: ShapeMembers, direction: Direction, path: string): string[] {
    const [old, current] = [membersOf(before), membersOf(now)]
    const wayOf = (name: string) => (INPUT.test(name) ? OPPOSITE[direction] : direction)
    const changed = [...old].flatMap(([name, { shape, isOptional }]) => {
      const [member, way, at] = [current.get(name), wayOf(name), `${path}.${name}`]
      if (!member) return [`${at} is gone`]
      if (way === 'taken' && isOptional && !member.isOptional) return [`${at} is required now`]
      if (way === 'given' && !isOptional && member.isOptional) return [`${at} may be absent now`]
      // A member that could be left out could be undefined all along.
      const isExplicit = isOptional && !member.isOptional && Array.isArray(member.shape)
      return compare(shape, isExplicit ? anyOf([member.shape].flat().filter(isDefined)) : member.shape, way, at)
    })
    const demanded = [...current].filter(([name, one]) => !old.has(name) && !one.isOptional && wayOf(name) === 'taken')
    return [...changed, ...demanded.map(([name]) => `${path}.${name} is new and required`)]
  }

  return [...new Set(compare(before, now, direction, path))]
}

/** Merges alternatives: lists are flattened, repetitions dropped, and a single one stands alone. */
export function anyOf(alternatives: readonly Shape[]): Shape {
  const distinct = [...new Map(alternatives.flat().map((one) => [JSON.stringify(one), one])).values()]
  return distinct.length === 1 && distinct[0] !== undefined ? distinct[0] : distinct
}

function named(shape: Shape, names: ShapeMembers): Shape | undefined {
  return typeof shape === 'string' && Object.hasOwn(names, shape) ? names[shape] : undefined
}

function isDefined(shape: Shape): boolean {
  return shape !== 'undefined'
}

function isWord(shape: Shape, names: ShapeMembers): boolean {
  return typeof (named(shape, names) ?? shape) === 'string'
}

/** Texts are written with `=` before them. */
function covers(now: Shape, before: Shape): boolean {
  return now === 'string' && typeof before === 'string' && before.startsWith('=')
}

function membersOf(members: ShapeMembers): Map<string, { shape: Shape; isOptional: boolean }> {
  return new Map(
    Object.entries(members).map(([name, shape]) => [
      name.replace(/\?$/, ''),
      { shape, isOptional: name.endsWith('?') },
    ]),
  )
}

function brief(shape: Shape): string {
  return typeof shape === 'string' ? shape : `{${Object.keys(shape).slice(0, 4).join(', ')}}`
}
