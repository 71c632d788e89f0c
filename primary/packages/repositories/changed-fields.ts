/**
 * Finds the fields of a PATCH request that change something. A client can read a document, edit one field and send it back
 * whole: unchanged fields do not count, and need no permission.
 */
import { isDeepStrictEqual } from 'node:util'

/** `shown`: the document as this client would read it. */
export function changedFields<T extends object>(sent: T, shown: object): Partial<T> {
  const before = new Map<string, unknown>(Object.entries(shown))
  const changed = Object.entries(sent).filter(
    ([field, value]) => !before.has(field) || !isDeepStrictEqual(value, before.get(field)),
  )
  return Object.fromEntries(changed) as Partial<T>
}
