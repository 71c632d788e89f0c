/**
 * `String` and `Number` throw a TypeError for `{"toString": 1}`, because the field hides the method. Readers call them on values that they
 * are about to refuse, so such an object is given another way to become a text. Its fields stay as they are.
 */

/** Matches the name, also when some of its letters are escaped. */
const MAY_NAME_TO_STRING = /"toString"|\\u00[567]/

/** Returns `document`, which was parsed from the JSON `text`. */
export function printable(document: unknown, text: string): unknown {
  const waiting = MAY_NAME_TO_STRING.test(text) ? [document] : []
  while (waiting.length > 0) {
    const value = waiting.pop()
    if (typeof value !== 'object' || value === null) continue
    if (Object.hasOwn(value, 'toString'))
      Object.defineProperty(value, Symbol.toPrimitive, { value: () => '[object Object]' })
    for (const inner of Object.values(value)) waiting.push(inner)
  }
  return document
}
