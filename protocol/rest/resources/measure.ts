/**
 * Emergency measures in configuration files. People block a version or disable a user by hand, and do not wait for a pull request. The next
 * run of a file must not undo that, so a file lifts a measure only through a change of its own.
 */
import { isDeepStrictEqual } from 'node:util'

export interface MeasuredValues {
  /** The value that the file names, or the default if it has stopped naming the field. */
  wanted: unknown
  stored: unknown
  /** What the file said in its last run; `value` is undefined if it did not name the field. undefined: that is not known. */
  applied: { value: unknown } | undefined
}

export interface KeptMeasure {
  /** The value that is applied in place of the wanted one. */
  value: unknown
  /** What stays, such as 'is_disabled: true'. */
  words: string
}

/** undefined: the wanted value lifts no measure, or the file lifts it on purpose. */
export type EmergencyMeasure = (
  field: string,
  values: MeasuredValues,
  resource: Readonly<Record<string, unknown>>,
) => KeptMeasure | undefined | Promise<KeptMeasure | undefined>

const MOST_NAMED = 10

/** For a setting that somebody has tightened. It stays until the file names another value than in its last run. */
export function stricterSetting(isStricter: (stored: unknown, wanted: unknown) => boolean): EmergencyMeasure {
  return (field, { wanted, stored, applied }) =>
    isStricter(stored, wanted) && (!applied || isDeepStrictEqual(applied.value, wanted))
      ? { value: stored, words: typeof stored === 'object' ? field : `${field}: ${stored}` }
      : undefined
}

export function switchedTo(position: boolean): EmergencyMeasure {
  return stricterSetting((stored, wanted) => stored === position && wanted !== position)
}

export const raisedNumber: EmergencyMeasure = stricterSetting((stored, wanted) => Number(stored) > Number(wanted ?? 0))

/** For a switch that is off in every new resource. The first run of a file may switch it on, unless somebody has switched it off. */
export function withdrawnSwitch(
  wasOn: (resource: Readonly<Record<string, unknown>>) => Promise<boolean>,
): EmergencyMeasure {
  const switchedOff = switchedTo(false)
  return async (field, values, resource) => {
    const kept = await switchedOff(field, values, resource)
    return kept && (values.applied || (await wasOn(resource))) ? kept : undefined
  }
}

/** For a list of restrictions. A file removes only the entries that it listed in its last run. */
export function addedEntries(nameOf: (entry: unknown) => string): EmergencyMeasure {
  const entriesOf = (list: unknown): unknown[] => (Array.isArray(list) ? list : [])
  return (field, { wanted, stored, applied }) => {
    const listed = new Map(entriesOf(wanted).map((entry) => [nameOf(entry), entry]))
    const known = new Set([...listed.keys(), ...entriesOf(applied?.value).map(nameOf)])
    const added = entriesOf(stored).filter((entry) => !known.has(nameOf(entry)))
    if (added.length === 0) return undefined
    // The stored order is kept, so that it is no difference.
    const places = new Map(entriesOf(stored).map((entry, place) => [nameOf(entry), place]))
    const placeOf = (entry: unknown) => places.get(nameOf(entry)) ?? places.size
    const named = added.slice(0, MOST_NAMED).map(nameOf).join(', ')
    return {
      value: [...entriesOf(wanted), ...added].sort((a, b) => placeOf(a) - placeOf(b)),
      words: `${field}: ${named}${added.length > MOST_NAMED ? ` and ${added.length - MOST_NAMED} more` : ''}`,
    }
  }
}

/** For a field that people also set up by hand before a file describes it. Only a change since the file's last run counts as a measure. */
export function sinceLastRun(measure: EmergencyMeasure): EmergencyMeasure {
  return (field, values, resource) =>
    values.applied?.value === undefined ? undefined : measure(field, values, resource)
}

/** For a list of exceptions. An entry that somebody has taken out stays out, as long as the file has listed it since its last run. */
export const withdrawnEntries: EmergencyMeasure = (field, { wanted, stored, applied }) => {
  const [listed, present, before] = [wanted, stored, applied?.value].map((list) => (Array.isArray(list) ? list : []))
  const gone = listed?.filter((entry) => before?.includes(entry) && !present?.includes(entry)) ?? []
  if (gone.length === 0) return undefined
  const words = `${field} without ${gone.slice(0, MOST_NAMED).join(', ')}`
  return { value: listed?.filter((entry) => !gone.includes(entry)), words }
}

/** For an object with lists of restrictions. Each of the named lists is treated as by `addedEntries`. */
export function addedWithin(lists: readonly string[]): EmergencyMeasure {
  return async (_, { wanted, stored, applied }, resource) => {
    const value = { ...Object(wanted) }
    const words: string[] = []
    for (const list of lists) {
      const of = (whole: unknown): unknown => Object(whole)[list]
      const values = { wanted: of(wanted), stored: of(stored), applied: applied && { value: of(applied.value) } }
      const kept = await addedEntries(String)(list, values, resource)
      if (!kept) continue
      value[list] = kept.value
      words.push(kept.words)
    }
    return words.length === 0 ? undefined : { value, words: words.join(' and ') }
  }
}
