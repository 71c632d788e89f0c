/** Finds the version that a client will probably choose, so that its dependencies can be guessed. */
import type { Grammar } from '../../protocol/format/grammar.js'
import type { VersionRecord } from '../../protocol/records/packages.js'
import { admits } from '../../protocol/rules/requirement.js'

/** The highest version that meets the requirement, and that `isUsable` accepts. */
export async function chosenVersion(
  versions: AsyncIterable<VersionRecord>,
  requirement: string,
  grammar: Grammar,
  isUsable: (version: VersionRecord) => boolean,
): Promise<VersionRecord | undefined> {
  const all: VersionRecord[] = []
  for await (const version of versions) all.push(version)
  let chosen: VersionRecord | undefined
  // High versions mostly come last, so that few others need a closer look.
  for (const one of all.reverse()) {
    const isHigher = !chosen || (grammar.compare?.(one.version, chosen.version) ?? 0) > 0
    if (isHigher && admits(requirement, one.version, grammar) && isUsable(one)) chosen = one
  }
  return chosen
}
