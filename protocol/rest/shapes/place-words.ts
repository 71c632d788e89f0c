/** Says where a name is in use, in words that the console and the command share. */
import type { z } from 'zod'
import type { usedNameShape } from './who-uses.js'

export function placesInWords({ stored_in, inside, needed_by, locked_in }: z.output<typeof usedNameShape>): string {
  const places = { inside, 'stored in': stored_in, 'needed by': needed_by, 'in the lock file': locked_in }
  return Object.entries(places)
    .flatMap(([words, names]) => (names.length === 0 ? [] : `${words} ${names.join(', ')}`))
    .join('; ')
}
