/**
 * Reads the beginning of a package's entry. Its lists of dependencies and of files come last, and can have megabytes. They are cut off as
 * text: the markers that are looked for cannot be inside a text of the entry, where quotes are escaped.
 */
import { fieldsIn } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'

const DEPENDENCIES = ',"dependencies":'
const NEXT_KIND = /\],(?="\w+":\[)/
const NEXT_DEPENDENCY = ',{"name":'

/** The fields that come before the lists. */
export function firstFields(meta: string): JsonObject {
  const end = meta.indexOf(DEPENDENCIES)
  return fieldsIn(end < 0 ? meta : `${meta.slice(0, end)}}`)
}

/** The first `most` dependencies of each kind. */
export function firstDependencies(meta: string, most: number): JsonObject {
  const start = meta.indexOf(DEPENDENCIES)
  // The entry of an upstream's package ends with its dependencies.
  const end = meta.endsWith(']}}') ? meta.length - ']}}'.length : meta.indexOf(']},"files":', start)
  if (start < 0 || end < 0) return {}
  const kinds = meta.slice(start + DEPENDENCIES.length, end).split(NEXT_KIND)
  return fieldsIn(`${kinds.map((list) => list.split(NEXT_DEPENDENCY, most).join(NEXT_DEPENDENCY)).join('],')}]}`)
}
