/**
 * Whether a glob matches the licence in a version's entry, ignoring case. In an SPDX expression, "A OR B" matches only if both licences
 * do, since the user may choose; "A AND B" and "A WITH B" match if either does. Parentheses are ignored.
 */
import { matches } from '../runtime/glob.js'

export function namesLicence(glob: string, licence: string): boolean {
  const wanted = glob.toLowerCase()
  const text = licence.toLowerCase().replace(/[()]/g, ' ').trim()
  if (text === '') return false
  return text
    .split(/(?<!\s)\s+or\s+/)
    .every((choice) => choice.split(/(?<!\s)\s+(?:and|with)\s+/).some((one) => matches(wanted, one)))
}
