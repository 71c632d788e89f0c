/** Cursors of lists that are sorted by several values. Clients take them as opaque texts. */
import type { z } from 'zod'
import { RegistryError } from './errors.js'

/** The cursor of a list that is sorted by several values: those of the last entry that was shown. */
export function cursorAt(place: readonly (string | number | null)[]): string {
  return Buffer.from(JSON.stringify(place)).toString('base64url')
}

/** Throws `invalid` for a text that is no such cursor. Some lists used to give out the JSON itself. */
export function placeOf<T>(cursor: string, shape: z.ZodType<T>): T {
  try {
    return shape.parse(JSON.parse(cursor.startsWith('[') ? cursor : Buffer.from(cursor, 'base64url').toString('utf8')))
  } catch (cause) {
    throw new RegistryError('invalid', '"after" is not the "next" of an earlier page', { cause })
  }
}
