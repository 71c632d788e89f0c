/**
 * Adds to the rows of the overview how many stored versions each guard could judge, and how many passed because it lacked data. The gaps
 * about dates and signatures follow from these numbers.
 */
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { tellsDates } from '../../../protocol/registry/rules/undated.js'
import type { GuardRow } from '../../../protocol/rest/shapes/protection.js'
import type { RuleInForce } from '../../../protocol/rest/shapes/rules.js'
import type { OpenPlugins } from '../../integrations/plugins/open.js'
import type { Inventory } from '../inventory/inventory.js'
import { undatedForecast } from '../rules/rule-gaps.js'
import {
  counted,
  type GuardedRepositories,
  type GuardGap,
  gapAbout,
  repositoryPage,
  SAFEGUARDS_PAGE,
} from './guard-row.js'
import { NO_VERSIONS, type TalliedVersions, type TallyRequest, type VersionTally } from './tally.js'
import { coverageIn, hasImages, type TopicCoverageParts } from './topic-coverage.js'

export interface ObservedParts extends TopicCoverageParts {
  pool: Pick<pg.Pool, 'query'>
  versionTally: VersionTally
  inventory: Inventory
  plugins: OpenPlugins
}

type TalliedStore = TalliedVersions & { record: RepositoryRecord }
type GuardCounts = NonNullable<GuardRow['observed']>
type Observation = { observed: GuardCounts; gaps?: GuardGap[] }

const BEHIND: GuardGap = {
  reason: 'The stored versions are still being counted, so some numbers are too low.',
  page: '/docs/protection/start',
}

/** `whole`: all repositories, with all rules. */
export async function withObserved(
  parts: ObservedParts,
  rows: readonly GuardRow[],
  { repositories, rules }: GuardedRepositories,
  whole: GuardedRepositories,
): Promise<GuardRow[]> {
  const records = repositories.filter(({ type, snapshot }) => type !== 'virtual' && !snapshot)
  const reaches = (isWanted: (rule: RuleInForce) => boolean) => reachOf(rules.filter(isWanted), repositories)
  const byLicence = reaches(isByLicence)
  // A repository is counted anew when this changes, so it must not depend on which repository was asked about.
  const licensed = reachOf(whole.rules.filter(isByLicence), whole.repositories)
  const requests = records.map((record) => ({
    record,
    withLicences: licensed.has(record.key) || byLicence.has(record.key),
  }))
  const { byScope, isCurrent } = await parts.versionTally.of(requests)
  const stores = records.map((record) => ({ record, ...(byScope.get(record.scope) ?? NO_VERSIONS) }))
  const under = (kind: RuleInForce['kind']) => {
    const keys = reaches((rule) => rule.kind === kind)
    return stores.filter(({ record }) => keys.has(record.key))
  }
  const backlog = new Map((await parts.inventory.backlog()).map((one) => [one.scope, one.waiting + one.notWhole]))
  const unread = ({ record, versions }: TalliedStore) =>
    parts.inventory.isOn ? (backlog.get(record.scope) ?? 0) : versions
  const observers: Partial<Record<GuardRow['guard'], () => Observation | Promise<Observation>>> = {
    malware: () => byAdvisories(parts, stores, 'malware', unread),
    vulnerabilities: () => byAdvisories(parts, stores, 'vulnerabilities', unread),
    minimum_age: () => byAge(parts, under('minimum_age').filter(isRemote)),
    // An emergency stop judges a version without a date by when it was first seen here.
    emergency_stop: () => ({ observed: countsOf(under('freeze').filter(isRemote), () => 0) }),
    blocks: () => byBlocks(parts, under('block'), byLicence),
    inventory: () => ({ observed: countsOf(stores, unread) }),
    signatures: () => bySignatures(parts, under('signatures')),
    plugins: () => byPlugins(parts, under('plugin')),
  }
  // The rules can only say what the upstreams of a format usually do.
  const forecasts = new Set(parts.formats.map(undatedForecast))
  const completed: GuardRow[] = []
  for (const row of rows) {
    const { observed = [], gaps = [] } = (row.state !== 'off' && (await observers[row.guard]?.())) || {}
    const behind = !isCurrent && row.state !== 'off' && row.guard in observers ? [BEHIND] : []
    const others = row.gaps.filter(({ reason }) => !forecasts.has(reason))
    completed.push({ ...row, observed, gaps: [...gaps, ...others, ...behind] })
  }
  return completed
}

/** The requests for all repositories, as `withObserved` makes them. Other requests would make the tally count a repository anew. */
export function tallyRequestsOf({ repositories, rules }: GuardedRepositories): TallyRequest[] {
  const licensed = reachOf(rules.filter(isByLicence), repositories)
  return repositories
    .filter(({ type, snapshot }) => type !== 'virtual' && !snapshot)
    .map((record) => ({ record, withLicences: licensed.has(record.key) }))
}

/** The keys of the repositories whose versions the rules judge. The rules of a virtual repository judge those of its members. */
function reachOf(rules: readonly RuleInForce[], repositories: readonly RepositoryRecord[]): Set<string> {
  const members = new Map(repositories.map((record) => [record.key, record.members ?? []]))
  const keys = new Set(rules.flatMap((rule) => rule.repositories))
  // The loop also visits the keys that are added on the way.
  for (const key of keys) for (const member of members.get(key) ?? []) keys.add(member)
  return keys
}

function isByLicence({ block }: RuleInForce): boolean {
  return block?.licence !== undefined
}

function isRemote({ record }: TalliedStore): boolean {
  return record.type === 'remote'
}

function countsOf(stores: readonly TalliedStore[], lacking: (store: TalliedStore) => number): GuardCounts {
  return stores
    .filter(({ versions }) => versions > 0)
    .map((store) => {
      const passed = Math.min(store.versions, lacking(store))
      return { repository: store.record.key, judged: store.versions - passed, passed_without_data: passed }
    })
}

/** No advisory names an image, so images are judged by the packages inside them. */
function byAdvisories(
  parts: ObservedParts,
  stores: readonly TalliedStore[],
  topic: 'malware' | 'vulnerabilities',
  unread: (store: TalliedStore) => number,
): Observation {
  const { covered, isAnyCovered } = coverageIn(
    parts,
    stores.map(({ record }) => record),
    topic,
  )
  const keys = new Set(covered)
  const lacking = (store: TalliedStore) => {
    if (keys.has(store.record.key)) return 0
    return isAnyCovered && hasImages(parts, [store.record]) ? unread(store) : store.versions
  }
  return { observed: countsOf(stores, lacking) }
}

/** Until a repository has stored a version, only its format tells what to expect. */
function byAge({ metadata, formats }: ObservedParts, stores: readonly TalliedStore[]): Observation {
  const isAllowed = metadata.access('safeguards', 'registry')?.undated === 'allow'
  const effect = isAllowed ? 'did not have to wait' : 'had to wait from the first request, however old'
  const seen = stores
    .filter(({ undated }) => undated > 0)
    .map(
      ({ record, versions, undated }) =>
        `${record.key}: ${undated} of ${counted(versions, 'version')} came without a date, and ${effect}.`,
    )
  const dateless = formats.filter((format) => !tellsDates(format))
  const untried = stores.filter(
    ({ record, versions }) => versions === 0 && dateless.some(({ name }) => name === record.format),
  )
  const expected = dateless.filter(({ name }) => untried.some(({ record }) => record.format === name))
  const gaps = [...seen, ...(isAllowed ? expected.map(undatedForecast) : [])].map((reason) => ({
    reason,
    page: SAFEGUARDS_PAGE,
  }))
  const waiting = gapAbout(
    isAllowed ? [] : untried.map(({ record }) => record.key),
    SAFEGUARDS_PAGE,
    (names) =>
      `Upstreams like those of ${names} seldom give dates, so even old versions wait when they are first asked for.`,
  )
  return { observed: countsOf(stores, ({ undated }) => (isAllowed ? undated : 0)), gaps: [...gaps, ...waiting] }
}

/** Some formats read the licence of an upstream's file when it is downloaded, and record nothing, so those repositories have no count. */
function byBlocks(
  { formats }: ObservedParts,
  stores: readonly TalliedStore[],
  byLicence: ReadonlySet<string>,
): Observation {
  const isUnrecorded = (store: TalliedStore) =>
    isRemote(store) && formats.some(({ name, upstream }) => name === store.record.format && upstream?.factsIn)
  const countable = stores.filter((store) => !(byLicence.has(store.record.key) && isUnrecorded(store)))
  return { observed: countsOf(countable, ({ record, unlicensed }) => (byLicence.has(record.key) ? unlicensed : 0)) }
}

/** A version without a valid signature is served if it was stored before the policy, or if the policy only reports. */
async function bySignatures({ pool }: ObservedParts, stores: readonly TalliedStore[]): Promise<Observation> {
  const { rows } = await pool.query<{ scope: string; all: number; served: number }>(
    `select s.scope, count(*)::int as all, count(*) filter (
         where state <> 'verified' and coalesce(r.value, '') !~ '"review":\\{"state":"(held|rejected)"')::int as served
     from signature_result as s left join record as r
       on r.kind = 'version' and r.scope = s.scope and r.name = s.package and r.sub = s.version and r.until is null
     where s.scope = any($1) and coalesce(r.value, '') not like '%"removedAt":%' and (r.value is not null or s.scope = any($2))
     group by s.scope`,
    [stores, stores.filter(isRemote)].map((some) => some.map(({ record }) => record.scope)),
  )
  const observed = stores.flatMap(({ record }) => {
    const row = rows.find(({ scope }) => scope === record.scope)
    return row ? { repository: record.key, judged: row.all - row.served, passed_without_data: row.served } : []
  })
  const gaps = observed
    .filter(({ passed_without_data }) => passed_without_data > 0)
    .map(({ repository, passed_without_data: passed }) => ({
      reason: `${repository}: ${counted(passed, 'version')} without a valid signature can be downloaded.`,
      page: repositoryPage(repository, 'signatures'),
    }))
  return { observed, gaps }
}

function byPlugins({ plugins }: ObservedParts, stores: readonly TalliedStore[]): Observation {
  const observed = stores.flatMap(({ record }) => {
    const { judged, unexamined } = plugins.runtime.runsIn(record.scope)
    return judged + unexamined > 0 ? { repository: record.key, judged, passed_without_data: unexamined } : []
  })
  return { observed }
}
