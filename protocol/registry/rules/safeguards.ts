/** Rules of the whole registry: how old versions of upstreams must be, and whether it is recorded who downloads. */

import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { SafeguardsRecord } from '../../contract/records/safeguards.js'
import type { Grammar } from '../../format/grammar.js'
import { firstOf, type ReasonSource } from '../../format/reason.js'
import { RegistryError } from '../../runtime/errors.js'
import { sha256 } from '../../runtime/sha256.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { DAY_MS, exceptionsIn, freezeJudge, minimumAgeJudge } from './minimum-age.js'

export const NO_SAFEGUARDS: SafeguardsRecord = { id: 'registry', minimumAgeDays: 0, exceptions: [], downloaderDays: 0 }

/**
 * The reasons for a remote repository; undefined: there are none. The repository's own minimum age replaces the registry's, and its
 * exceptions lift it, too. Only the registry's exceptions lift a freeze.
 */
export function safeguardReasons(
  { minimumAgeDays, exceptions, frozenAt }: SafeguardsRecord,
  { rules }: RepositoryRecord,
  grammar: Grammar = {},
): ReasonSource | undefined {
  const days = rules?.cooldownDays ? 0 : minimumAgeDays
  if (days === 0 && frozenAt === undefined) return undefined
  const own = rules?.cooldownExceptions ?? []
  // The registry's exceptions apply to all formats, so their versions may be invalid in this format.
  const [excepted, ownExcepted] = [
    exceptionsIn(exceptions, grammar.name ? { name: grammar.name } : {}),
    exceptionsIn(own, grammar),
  ]
  return {
    digest: sha256(JSON.stringify([days, exceptions, own, frozenAt])).slice(0, 8),
    about: (name, ageMs = 0) =>
      firstOf([
        ...(frozenAt === undefined ? [] : [freezeJudge(frozenAt, excepted(name))]),
        ...(ageMs < days * DAY_MS
          ? [minimumAgeJudge('the registry', days, [...excepted(name), ...ownExcepted(name)])]
          : []),
      ]),
  }
}

/** The safeguards as they apply to a repository; undefined: none do. The minimum age was judged when a snapshot was taken. */
export function safeguardsFor(
  record: RepositoryRecord,
  metadata: Pick<Metadata, 'access'>,
): SafeguardsRecord | undefined {
  const safeguards = record.type === 'remote' ? metadata.access('safeguards', 'registry') : undefined
  return safeguards && record.snapshot ? { ...safeguards, minimumAgeDays: 0 } : safeguards
}

/** The exceptions apply to all formats, although each format orders versions differently. */
export function checkedExceptions(exceptions: string[]): string[] {
  const compared = exceptions.find((one) => /[<>]/.test(one))
  if (compared !== undefined)
    throw new RegistryError('invalid', `${compared} compares versions; name them one by one, or with "*"`, {
      code: 'rule_invalid',
    })
  exceptionsIn(exceptions, {})
  return exceptions
}
