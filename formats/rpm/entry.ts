/** Reads the beginning of a package's entry. Its lists of dependencies and of files come last, and can have megabytes. */
import { fieldsIn } from '../text/facts.js'
import type { JsonObject } from '../text/json.js'

/** The fields that come before `list`. The marker cannot be inside a text, where quotes are escaped. */
export function fieldsBefore(meta: string, list: 'dependencies' | 'files'): JsonObject {
  const end = meta.indexOf(`,"${list}":`)
  return fieldsIn(end < 0 ? meta : `${meta.slice(0, end)}}`)
}
