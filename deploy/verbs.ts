/** A command has one verb for each action, which the help and the manual show. It also answers to the other verbs that people try. */
import type { Command } from 'commander'

/** The verb that is shown, and its synonyms. */
const VERBS: Readonly<Record<string, readonly string[]>> = {
  remove: ['delete', 'rm', 'drop'],
  list: ['ls'],
  // Credentials are revoked, not removed.
  revoke: ['remove', 'delete', 'rm', 'drop'],
}

/** Renames the subcommands that were declared with a synonym, and makes all synonyms their aliases. */
export function unifyVerbs(group: Command): void {
  for (const [verb, synonyms] of Object.entries(VERBS)) {
    const spellings = verb === 'revoke' ? [verb] : [verb, ...synonyms]
    const command = group.commands.find((one) => spellings.includes(one.name()))?.name(verb)
    const taken = group.commands.flatMap((one) => [one.name(), ...one.aliases()])
    command?.aliases(synonyms.filter((synonym) => !taken.includes(synonym)))
  }
}
