/** The rows of the overview for the guards that administrators write as rules: minimum age, emergency stop, blocks and reserved names. */
import type { GuardRow } from '../../../protocol/api/shapes/protection.js'
import type { RuleInForce } from '../../../protocol/api/shapes/rules.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { tellsDates } from '../../../protocol/rules/undated.js'
import type { PrimarySettings } from '../../../protocol/settings.js'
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
  formats: readonly Format[]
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
      gaps: ageGaps(parts, remotes, ofKind('minimum_age')),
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
    }),
  ]
}

function ageGaps(
  { metadata, formats }: RuleGuardParts,
  remotes: readonly RepositoryRecord[],
  rules: readonly RuleInForce[],
): GuardGap[] {
  if (rules.length === 0) return []
  const guarded = new Set(keysOf(rules.filter(({ only_reports }) => !only_reports)))
  const isUndated = ({ format }: RepositoryRecord) => formats.some((one) => one.name === format && !tellsDates(one))
  const open = guarded.size === 0 ? [] : remotes.filter(({ key }) => !guarded.has(key))
  const undated = remotes.filter((one) => guarded.has(one.key) && isUndated(one))
  // Where undated versions are allowed, the rule itself has that gap.
  const isAllowed = metadata.access('safeguards', 'registry')?.undated === 'allow'
  const keys = (records: readonly RepositoryRecord[]) => records.map(({ key }) => key)
  return [
    ...gapAbout(keys(open), page, (names) => `Clients that read ${names} directly get new versions at once.`),
    ...gapAbout(
      isAllowed ? [] : keys(undated),
      page,
      (names) =>
        `Upstreams like those of ${names} seldom give dates, so even old versions wait when they are first asked for.`,
    ),
  ]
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
