/** The rows of the overview for the guards that administrators write as rules: minimum age, emergency stop, blocks and reserved names. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import {
  type GuardedRepositories,
  type GuardGap,
  gapAbout,
  keysOf,
  SAFEGUARDS_PAGE as page,
  rowOfRules,
} from './guard-row.js'

export interface RuleGuardParts {
  metadata: Pick<Metadata, 'access'>
  settings: Pick<PrimarySettings, 'strictMirror'>
}

export function ruleGuards(parts: RuleGuardParts, { repositories, rules }: GuardedRepositories): GuardRow[] {
  const ofKind = (...kinds: RuleInForce['kind'][]) => rules.filter(({ kind }) => kinds.includes(kind))
  const remotes = repositories.filter(({ type, snapshot }) => type === 'remote' && !snapshot)
  return [
    rowOfRules({
      guard: 'minimum_age',
      title: 'Minimum age',
      page,
      rules: ofKind('minimum_age', 'minimum_age_exception'),
      whenOff: 'New versions from other registries can be used at once.',
      gaps: ageGaps(remotes, ofKind('minimum_age')),
    }),
    rowOfRules({
      guard: 'emergency_stop',
      title: 'Emergency stop',
      page,
      rules: ofKind('freeze'),
      whenOff: 'During an attack, it keeps out everything that other registries publish after a certain time.',
    }),
    rowOfRules({
      guard: 'blocks',
      title: 'Blocks',
      page,
      rules: ofKind('block'),
      whenOff: 'Nobody has blocked a version, a file or a licence by hand.',
      gaps: mirrorGaps(parts, repositories),
    }),
    rowOfRules({
      guard: 'reserved_names',
      title: 'Reserved names',
      page,
      rules: ofKind('reserved_name'),
      whenOff: 'Other registries are asked for every name that no local repository has.',
      gaps: ownNameGaps(parts, remotes, ofKind('reserved_name')),
    }),
  ]
}

function ageGaps(remotes: readonly RepositoryRecord[], rules: readonly RuleInForce[]): GuardGap[] {
  const guarded = new Set(keysOf(rules.filter(({ only_reports }) => !only_reports)))
  const open = guarded.size === 0 ? [] : remotes.map(({ key }) => key).filter((key) => !guarded.has(key))
  return gapAbout(open, page, (names) => `Clients that read ${names} directly get new versions at once.`)
}

/** Own names need not wait, and notices of malware do not block them, so a package that is planted under such a name passes both guards. */
function ownNameGaps(
  { metadata }: RuleGuardParts,
  remotes: readonly RepositoryRecord[],
  rules: readonly RuleInForce[],
): GuardGap[] {
  const reserved = rules.flatMap(({ name, only_reports }) => (only_reports ? [] : (name ?? [])))
  const own = remotes.length === 0 ? [] : (metadata.access('advisoryPolicy', 'policy')?.ownNames ?? [])
  return gapAbout(
    own.filter((name) => !matchesAny(reserved, name)),
    page,
    (names) =>
      `Your own names ${names} are not reserved, so somebody else can plant a package under them in another registry.`,
  )
}

/** A container runtime that is refused by its mirror asks the original registry next. */
function mirrorGaps({ settings }: RuleGuardParts, repositories: readonly RepositoryRecord[]): GuardGap[] {
  const mirrors = settings.strictMirror ? [] : repositories.filter(({ mirrorOf }) => mirrorOf?.length)
  return gapAbout(
    mirrors.map(({ key }) => key),
    '/docs/protection/blocking-images',
    (names) =>
      `The mirror is not strict, so a cluster takes an image that ${names} refuses from its original registry.`,
  )
}
