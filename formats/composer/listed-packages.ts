/** Finds the entries of each package in a document of an upstream, in all the forms that Composer 2 reads. */

import { isObject, type JsonObject, stringIn } from '../text/json.js'
import { MINIFIED } from './minified.js'

/**
 * The entries by their package's name in lowercase. An entry's own name counts, whatever key it is listed under, unless it is minified. The
 * oldest form has no field `packages`, and each package has its entries under `versions`.
 */
export function listedPackages(document: JsonObject): Map<string, JsonObject[]> {
  const { packages, includes, minified } = document
  const isOldest = !packages && !includes
  const found = new Map<string, JsonObject[]>()
  for (const [key, value] of pairsIn(isOldest ? document : packages))
    for (const [, entry] of pairsIn(isOldest ? isObject(value) && value.versions : value)) {
      if (!isObject(entry)) continue
      const name = ((minified !== MINIFIED && stringIn(entry.name)) || key).toLowerCase()
      if (!found.get(name)?.push(entry)) found.set(name, [entry])
    }
  return found
}

/** PHP reads lists and objects alike. */
function pairsIn(value: unknown): [string, unknown][] {
  return typeof value === 'object' ? Object.entries(value ?? []) : []
}
