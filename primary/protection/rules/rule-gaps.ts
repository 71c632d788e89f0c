/** Says what a rule in force cannot examine. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { tellsDates } from '../../../protocol/registry/rules/undated.js'
import { whyUnfit, whyUnfitName } from '../../../protocol/registry/rules/unfit.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface RuleGapParts {
  metadata: Pick<Metadata, 'access'>
  formats: readonly Format[]
  knownAdvisories: KnownAdvisories
}

/** The kinds of rules that concern only what comes from upstreams. */
const FOR_UPSTREAMS: ReadonlySet<RuleInForce['kind']> = new Set(['minimum_age', 'reserved_name'])

/** `stores`: the local and remote repositories whose versions the rule judges. */
export function gapsOf(parts: RuleGapParts, rule: RuleInForce, stores: readonly RepositoryRecord[]): Gap[] {
  const judged = stores.filter(({ type }) => type === 'remote' || !FOR_UPSTREAMS.has(rule.kind))
  const gaps = judged.flatMap((store) => gapsIn(parts, rule, store))
  return [...new Map(gaps.map((gap) => [gap.reason, gap])).values()]
}

function gapsIn(parts: RuleGapParts, rule: RuleInForce, record: RepositoryRecord): Gap[] {
  const format = parts.formats.find(({ name }) => name === record.format)
  if (!format) return []
  if (rule.kind === 'advisories') return advisoryGaps(parts, rule, record)
  if (rule.kind === 'minimum_age') return [...ageGaps(parts, format), ...signedListGaps(format)]
  const unfit =
    (rule.block && whyUnfit(rule.block, format, record.type)) ??
    (rule.kind === 'reserved_name' ? whyUnfitName(rule.name ?? '', format) : undefined)
  if (unfit !== undefined) return [{ kind: 'cannot_match', reason: `${unfit}.` }]
  if (rule.block?.licence === undefined) return []
  return [
    {
      kind: 'no_licence',
      reason: 'Versions that name no licence, or one that Cairn does not recognise, are not blocked.',
    },
  ]
}

function advisoryGaps(
  { knownAdvisories }: RuleGapParts,
  { block_from: least }: RuleInForce,
  record: RepositoryRecord,
): Gap[] {
  const gaps = [...new Set(['malware', least] as const)].flatMap(
    (one) => knownAdvisories.coverage(record.format, { least: one, releases: ['*'] }).gap ?? [],
  )
  if (least !== 'malware' && gaps.length === 0)
    gaps.push({ kind: 'unrated', reason: 'Advisories whose severity nobody has rated block nothing' })
  return gaps.map(({ kind, reason }) => ({ kind, reason: `${reason}.` }))
}

/** The rule holds, but clients choose a package from a list that cannot leave it out, and then fail. */
function signedListGaps({ name, upstream }: Format): Gap[] {
  const { merging } = upstream?.indexSets ?? {}
  if (!merging) return []
  const when = merging.entries.dateOf ? '' : ' once a download of them has been refused'
  const reason = `Remote ${name} repositories pass on signed lists, so clients choose packages that are too young, and fail. A virtual repository leaves those out${when}.`
  return [{ kind: 'uncertain', reason }]
}

function ageGaps({ metadata }: RuleGapParts, format: Format): Gap[] {
  const isAllowed = metadata.access('safeguards', 'registry')?.undated === 'allow'
  return isAllowed && !tellsDates(format) ? [{ kind: 'uncertain', reason: undatedForecast(format) }] : []
}

/** What can be said about versions without a date before any has arrived. The overview replaces it by what it has observed. */
export function undatedForecast(format: Format): string {
  return `Most ${format.name} upstreams tell no dates, and versions without one are served at once.`
}
