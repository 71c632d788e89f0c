/** Finds the versions that a client will probably choose, so that their dependencies can be guessed. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Grammar } from '../../protocol/format/grammar.js'
import type { NextRequest } from '../../protocol/format/next-requests.js'
import { admits } from '../../protocol/registry/rules/requirement.js'

export interface VersionChoice {
  versions: AsyncIterable<VersionRecord>
  /** undefined: it is not known. */
  requirement: string | undefined
  grammar: Grammar
  isUsable: (version: VersionRecord) => boolean
}

/** Projects often stay with an earlier major version. So many of those are alternatives to the newest one. */
const EARLIER_MAJORS = 3

/** What follows the highest usable version that meets the requirement. Without a requirement, earlier major versions are alternatives. */
export async function requestsAfterChoice(
  choice: VersionChoice,
  requestsAfter: (version: VersionRecord) => NextRequest[],
): Promise<NextRequest[]> {
  const { requirement, grammar, isUsable } = choice
  const fitting: VersionRecord[] = []
  for await (const one of choice.versions) if (admits(requirement ?? '', one.version, grammar)) fitting.push(one)
  const byMajor = new Map<string, VersionRecord>()
  for (const one of fitting.sort((a, b) => grammar.compare?.(b.version, a.version) ?? 0)) {
    const [major = ''] = /^(?:0\.)*\d+/.exec(one.version) ?? []
    if (!byMajor.has(major) && isUsable(one)) byMajor.set(major, one)
    if (byMajor.size > (requirement === undefined ? EARLIER_MAJORS : 0)) break
  }
  return [...byMajor.values()].flatMap((one, at) =>
    requestsAfter(one).map((request) => (at === 0 ? request : { ...request, alternative: one.version })),
  )
}
