/**
 * Looks for advisories about the packages inside the versions of some repositories, such as the jars in a war. The list of advisories
 * leaves those packages out, and asks here when it has found nothing else.
 */

import { type Advisory, packageKey } from '../../../protocol/contract/records/advisory.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { FindAffectedContents } from '../advisories/list-outcome.js'
import { namesEndingLike } from '../inventory/naming.js'
import { packagesAffectedBy } from './affected-packages.js'
import { containedKeys } from './dependency-table.js'
import { BEHIND, unreadContents } from './gaps.js'
import { type UseReportParts, visibleTo } from './report.js'
import { findContaining } from './uses.js'

/** Postgres reads this many rows in about a second. */
const MOST_ROWS = 1_000_000

const TOO_MANY: Gap = {
  kind: 'unread',
  reason: 'This list leaves out the packages inside other packages; ask for one repository to have them checked',
}

export function affectedContentsIn(parts: UseReportParts): FindAffectedContents {
  return async (principal, repositories, counts) => {
    const scopes = new Set(repositories.map(({ scope }) => scope))
    const visible = visibleTo(parts, principal)
    const visibility = {
      ...visible,
      repositories: visible.repositories.filter(({ record }) => scopes.has(record.scope)),
    }
    const isCurrent = await parts.inventory.catchUpBriefly()
    // Asked first, so that a version whose reading ends meanwhile is in one of the two answers.
    const unread = await unreadContents(parts, visibility)
    const { keys, isWhole } = await containedKeys(parts.pool, [...scopes], MOST_ROWS)
    const advisories = (await advisoriesAbout(parts, keys)).filter(counts)
    const question = { packages: packagesAffectedBy(advisories, parts.formats), advisories }
    const { containing, hasMore } = await findContaining(parts.pool, question, visibility, 1)
    const [use] = containing
    if (!use) return [...(isCurrent ? [] : [BEHIND]), ...(isWhole && !hasMore ? [] : [TOO_MANY]), ...unread.gaps]
    const { repository, details, affected, wanted } = use
    const holder = `${labelOf(details.shown)} in ${repository.key}`
    const reason = `This list leaves out the packages inside other packages, but an advisory may affect ${affected.name}@${wanted} inside ${holder}; the page of that version shows it`
    return [{ kind: 'unread', reason }]
  }
}

/** A key may have only the last part of a name, so every package that ends like it counts. */
async function advisoriesAbout(
  { formats, knownAdvisories }: UseReportParts,
  keys: readonly string[],
): Promise<Advisory[]> {
  const { lists } = knownAdvisories
  const found = new Map<string, Advisory>()
  for (const { name: format } of formats) {
    const prefix = packageKey(format, '')
    for (const key of keys.filter((one) => one.startsWith(prefix)))
      for (const name of await namesEndingLike({ lists }, { format, package: key.slice(prefix.length) }))
        for (const advisory of lists.about(format, name)) found.set(advisory.id, advisory)
  }
  return [...found.values()]
}
