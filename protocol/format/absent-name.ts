/**
 * The name that a client asks for in a trial of `cairn connect --check`. No upstream is asked about it, nor about a path below it. The
 * answer is therefore the same while an upstream fails or a node is cut off, a fleet of laptops spends none of an upstream's allowance, and
 * nobody can answer a trial by publishing a package of that name.
 */
export const ABSENT = 'cairn-connect-check'

/** Maven puts a colon before the name, and go needs a domain. */
const AS_PART = new RegExp(`(?:^|[/:])${ABSENT}(?:\\.invalid)?(?:/|$)`)

/** A longer name, such as that of the file `cairn-connect-check.log`, is an ordinary one. */
export function isOfTrial(nameOrPath: string): boolean {
  return AS_PART.test(nameOrPath)
}
