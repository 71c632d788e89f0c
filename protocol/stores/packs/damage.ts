/**
 * What a start can find wrong with a pack. A damaged pack is read as far as possible, but neither sealed nor compacted, so every start finds
 * the damage again. That ends when the pack is put back, or when the store's owner has compared its records with the store and accepts it.
 */

const PROBLEMS = {
  missing: 'is missing',
  short: 'is shorter than it was',
  unreadable: 'cannot be read, or only in part',
  table: 'has a damaged table',
  marks: 'has damaged marks',
} as const

export type PackProblem = keyof typeof PROBLEMS

export interface PackDamage {
  /** Name of the file. */
  pack: string
  problem: PackProblem
}

export function damageSentence({ pack, problem }: PackDamage): string {
  return `The pack ${pack} ${PROBLEMS[problem]}`
}
