/** The rules that are in use, and that a node is too old to enforce (protocol/contract/wire/capability.ts). */

import { formats } from '../../formats/index.js'
import type { BlockRule, RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { RuleTerms } from '../../protocol/contract/records/rules.js'
import { isSelective, SELECTIVE_SINCE, type SyncPolicy } from '../../protocol/contract/wire/sync-policy.js'
import { siteOf } from '../../protocol/format/download-site.js'
import type { Format } from '../../protocol/format/format.js'
import { isWithinLimits } from '../../protocol/registry/access/rule.js'
import type { GuardRow } from '../../protocol/rest/shapes/protection.js'
import { matches } from '../../protocol/runtime/glob.js'
import { reaches } from '../../protocol/stores/metadata/inherited-rules.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'

export type RuleRecords = Pick<Metadata, 'access' | 'accessAll' | 'repositories'>

export interface UnenforcedRule {
  /** Words that can follow "cannot enforce". */
  what: string
  /** The rows of the overview of protection that it weakens. */
  guards: readonly GuardRow['guard'][]
  /** Keys of the node's repositories where it is in use. */
  repositories: string[]
}

interface NewerRule extends Omit<UnenforcedRule, 'repositories'> {
  /** The capability that a node needs. */
  since: number
  usedIn: (records: RuleRecords) => (repository: RepositoryRecord) => boolean
}

const NEWER_RULES: readonly NewerRule[] = [
  {
    since: 2,
    what: 'grants that deny',
    guards: [],
    usedIn: (records) => everywhereIf(records.accessAll('grant').some(({ effect }) => effect === 'deny')),
  },
  { since: 2, what: 'shared rules for a minimum age', guards: ['minimum_age'], usedIn: shared('minimum_age') },
  { since: 2, what: 'shared rules for advisories', guards: ['vulnerabilities'], usedIn: shared('advisories') },
  {
    since: 2,
    what: 'blocks of an image under other names',
    guards: ['blocks'],
    usedIn: blocking(({ isUnderAnyName }) => isUnderAnyName === true),
  },
  {
    since: 2,
    what: 'blocks of licences',
    guards: ['blocks'],
    usedIn: blocking(({ licence }) => licence !== undefined),
  },
  {
    since: 3,
    what: 'the latest revocations and blocks while catching up, as after a start',
    guards: ['malware', 'vulnerabilities', 'emergency_stop', 'blocks'],
    usedIn: () => everywhereIf(true),
  },
  {
    since: 4,
    what: "the expiry of tokens by the primary's corrected clock",
    guards: [],
    usedIn: (records) => everywhereIf(records.access('clock', 'correction') !== undefined),
  },
  {
    since: 7,
    what: 'the settings of download sites, and the blocks of other repositories there',
    guards: ['malware', 'blocks'],
    usedIn: () => (repository) => siteOf(repository, formatOf(repository)?.upstream) !== undefined,
  },
  {
    since: 7,
    what: "grants that deny in further layouts, such as Ivy's",
    guards: [],
    usedIn: (records) => {
      const denies = records.accessAll('grant').filter(({ effect }) => effect === 'deny')
      return (repository) => denies.some(({ path }) => formatOf(repository)?.grammar?.inOtherLayouts?.(path).length)
    },
  },
  {
    since: 8,
    what: "blocks of versions on their single builds, such as a SNAPSHOT's",
    guards: ['blocks'],
    usedIn: () => (repository) =>
      formatOf(repository)?.grammar?.baseOf !== undefined &&
      repository.rules?.blocked.some(({ versions }) => versions !== undefined) === true,
  },
  {
    since: 9,
    what: 'grants with exceptions (it refuses too much)',
    guards: [],
    usedIn: (records) => {
      const excepting = records.accessAll('grant').filter(({ except }) => except !== undefined)
      return ({ key, snapshot }) =>
        excepting.some(({ repository }) => matches(repository, key) || matches(repository, snapshot?.source.key ?? key))
    },
  },
]

/** `limits`: globs for the repositories that the node may hold. */
export function unenforcedRules(capability: number, limits: string[], records: RuleRecords): UnenforcedRule[] {
  const lacking = NEWER_RULES.filter(({ since }) => since > capability)
  if (lacking.length === 0) return []
  const served = records.repositories().filter((record) => isWithinLimits(limits, record))
  return lacking.flatMap(({ what, guards, usedIn }) => {
    const repositories = served.filter(usedIn(records)).map(({ key }) => key)
    return repositories.length === 0 ? [] : [{ what, guards, repositories }]
  })
}

export function unenforcedPolicies(capability: number, policies: readonly SyncPolicy[]): UnenforcedRule[] {
  if (capability >= SELECTIVE_SINCE || !policies.some(isSelective)) return []
  return [{ what: 'sync policies that choose by version, tag or platform', guards: [], repositories: [] }]
}

function formatOf({ format }: RepositoryRecord): Format | undefined {
  return formats.find(({ name }) => name === format)
}

function everywhereIf(isUsed: boolean): () => boolean {
  return () => isUsed
}

/** Older nodes get copies of shared blocks and reserved names, but of no other shared rule. */
function shared(kind: RuleTerms['kind']): NewerRule['usedIn'] {
  return (records) => {
    const rules = records.accessAll('rule').filter(({ terms, onlyReports }) => terms.kind === kind && !onlyReports)
    return (repository) => rules.some((rule) => reaches(rule, repository))
  }
}

function blocking(isNewer: (block: BlockRule) => boolean): NewerRule['usedIn'] {
  return () => (repository) => repository.rules?.blocked.some(isNewer) === true
}
