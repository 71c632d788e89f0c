/**
 * A property of Artifactory has a list of values, and one of Cairn has a text. The values are joined with commas, as imports do, and a
 * comma inside a value gets a backslash.
 */
import { type Properties, propertyName, readProperties } from '../../../contract/records/properties.js'

export type PropertyLists = [name: string, values: string[]][]

export function propertyListsIn(entry: string): PropertyLists {
  return Object.entries(readProperties(entry)).map(([name, text]) => [name, splitValues(text)])
}

export function splitValues(text: string): string[] {
  return text.split(/(?<!\\),/).map((value) => value.replaceAll('\\,', ','))
}

/** A name that occurs several times gets all its values. */
export function ownProperties(lists: PropertyLists): Properties {
  const joined = new Map<string, Set<string>>()
  for (const [given, values] of lists) {
    const name = propertyName(given)
    const all = joined.get(name) ?? new Set()
    for (const value of values) all.add(value.replaceAll(',', '\\,'))
    joined.set(name, all)
  }
  return Object.fromEntries([...joined].map(([name, values]) => [name, [...values].join(',')]))
}

/** Splits `name=values` at its first equals sign. */
export function splitPair(pair: string): [name: string, values: string] {
  const [name = '', ...values] = pair.split('=')
  return [name, values.join('=')]
}
