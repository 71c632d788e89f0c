/**
 * Says what a rule would have refused among recent downloads. Each counted download is put to the guard again, as of the time when it
 * happened, so a rule that only reports costs nothing while clients download. No upstream is asked.
 */
import type pg from 'pg'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import { type Gap, outcomeOf } from '../../../protocol/format/outcome.js'
import type { JudgedVersion } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { reservedName } from '../../../protocol/registry/catalogue/refused.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { compositeParts, type ScreenParts, screen } from '../../../protocol/registry/kinds/screened/screen.js'
import type { ScreenedRepository } from '../../../protocol/registry/kinds/screened/screened.js'
import { unknownLicence } from '../../../protocol/registry/rules/block.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import type { Registry } from '../../../protocol/registry/serving/registry.js'
import { blockOf } from '../../../protocol/rest/shapes/rule-fields.js'
import type { ReportedVersion, RuleInForce, RuleReport } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Downloads } from '../../packages/repositories/downloads.js'
import { type RuleReasonParts, reasonsOfRule } from './rule-reasons.js'

export interface RuleReportParts extends RuleReasonParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: RuleReasonParts['metadata'] & Pick<Metadata, 'repositories' | 'scope' | 'file'> & ScreenParts['metadata']
  gate: Gate
  formats: readonly Format[]
  registry: Pick<Registry, 'recorded'>
  downloads: Pick<Downloads, 'flush'>
}

/** The downloads of one file on one day. */
interface CountedDownload {
  scope: string
  path: string
  count: number
  lastAt: Date
}

/** A local or remote repository that a download may have come from. `guard`: undefined if the rule does not apply to it. */
interface DownloadSource {
  record: RepositoryRecord
  guard: ScreenedRepository | undefined
}

const MOST_DOWNLOADS = 20_000
const MOST_SHOWN = 500
const SEARCH_MS = 10_000

const LIMITS = [
  'Only downloads from Cairn are counted. What builds take from their own caches is not, nor what a node has not reported yet.',
  'A client that is not offered a version may choose another one, so not every refusal would have broken a build.',
  'The downloads of a file on one day are judged as of the last of them, with the advisories that are known today.',
]

export async function reportOn(
  parts: RuleReportParts,
  rule: RuleInForce,
  principal: Principal,
  days: number,
): Promise<RuleReport> {
  let atMs = 0
  const sources = sourcesOf(parts, rule, () => atMs)
  const counted = await downloadsIn(parts, [...sources.keys()], days)
  const [refused, unknown] = [new ReportedVersions(), new ReportedVersions()]
  const endMs = performance.now() + SEARCH_MS
  let [judged, gone, isCut] = [0, 0, counted.length === MOST_DOWNLOADS]
  for (const download of counted) {
    if (performance.now() > endMs) {
      isCut = true
      break
    }
    const found = await fileOf(parts, sources.get(download.scope) ?? [], download.path)
    if (!found) gone += download.count
    if (!found?.guard || !parts.gate.maySeeMetadata(principal, found.record, download.path)) continue
    atMs = download.lastAt.getTime()
    judged += download.count
    const answer = await judgement(parts, rule, found.guard, found.file)
    if (answer)
      (answer.isRefused ? refused : unknown).add({ ...answer.version, repository: found.record.key }, download)
  }
  const gaps = [
    ...rule.gaps.filter(({ kind }) => kind !== 'no_licence'),
    ...gapIf(unknown.size > 0, 'no_licence', `Versions whose licence is not known were downloaded: ${unknown.size}.`),
    ...gapIf(isCut, 'unread', 'There were too many downloads, so only the newest were examined.'),
    ...gapIf(gone > 0, 'unread', `Downloads of files that are no longer stored could not be examined: ${gone}.`),
    ...gapIf(judged === 0, 'unread', `Nothing was downloaded in the last ${days} days where the rule applies.`),
  ]
  const examined = `Downloads of the last ${days} days that were examined: ${judged}.`
  const items = refused.newest()
  const { outcome } = outcomeOf(items, gaps, examined)
  return {
    rule,
    outcome,
    examined,
    gaps,
    total: refused.size,
    items,
    unknown_licences: unknown.newest(),
    limits: LIMITS,
  }
}

/** The sources of the downloads of each scope, for the scopes through which clients reach a repository where the rule applies. */
function sourcesOf(parts: RuleReportParts, rule: RuleInForce, atMs: () => number): Map<string, DownloadSource[]> {
  const { metadata, formats, registry } = parts
  const below = (record: RepositoryRecord) => withNestedMembers(record, (key) => metadata.repository(key))
  const sources = new Map<string, DownloadSource[]>()
  for (const asked of metadata.repositories()) {
    const format = formats.find(({ name }) => name === asked.format)
    const holders = below(asked).filter(({ key }) => rule.repositories.includes(key))
    if (!format || holders.length === 0) continue
    const sourceFor = (record: RepositoryRecord): DownloadSource => {
      const holder = holders.find((one) => below(one).includes(record))
      const reasons = holder && reasonsOfRule(parts, rule, holder, format)
      const held = registry.recorded(record).held()
      const how = { metadata, grammar: format.grammar ?? {}, parts: compositeParts(record, format), nowMs: atMs }
      return { record, guard: reasons && screen(held, { ...how, reasons }) }
    }
    // Local members answer first.
    const stores = ['local', 'remote'].flatMap((type) => below(asked).filter((one) => one.type === type))
    sources.set(asked.scope, stores.map(sourceFor))
  }
  return sources
}

async function downloadsIn(parts: RuleReportParts, scopes: string[], days: number): Promise<CountedDownload[]> {
  await parts.downloads.flush()
  const since = new Date(parts.nowMs() - (days - 1) * DAY_MS).toISOString().slice(0, 10)
  const { rows } = await parts.pool.query<CountedDownload>(
    `select scope, path, count::float, last_at as "lastAt" from download
     where scope = any($1) and day >= $2 and count > 0 order by last_at desc limit ${MOST_DOWNLOADS}`,
    [scopes, since],
  )
  return rows
}

async function fileOf(
  { metadata }: RuleReportParts,
  sources: readonly DownloadSource[],
  path: string,
): Promise<(DownloadSource & { file: FileRecord }) | undefined> {
  for (const source of sources) {
    const file = await metadata.file(source.record.scope, path)
    if (file) return { ...source, file }
  }
  return undefined
}

type JudgedDownload = Pick<ReportedVersion, 'package' | 'version' | 'reason'>

/** undefined: the rule examined the file, and would have let it pass. */
async function judgement(
  { formats }: RuleReportParts,
  { block }: RuleInForce,
  guard: ScreenedRepository,
  file: FileRecord,
): Promise<{ isRefused: boolean; version: JudgedDownload } | undefined> {
  const named = { package: file.package, version: file.version }
  if (guard.screen?.reserves(file.package))
    return { isRefused: true, version: { ...named, reason: reservedName(file.package).reason } }
  try {
    await guard.file(file.path)
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    // The file that tells the licence is no longer stored.
    if (block?.licence !== undefined && error.kind === 'unavailable')
      return { isRefused: false, version: { ...named, reason: `Its licence could not be read: ${error.message}` } }
    if (!error.about) throw error
    const { package: name, version } = error.about
    return { isRefused: true, version: { package: name, version, reason: error.message } }
  }
  if (block?.licence === undefined) return undefined
  const format = formats.find(({ name }) => name === guard.record.format)
  if (format?.isVersion?.(named) === false || file.version === '') return undefined
  // Builds fetch the files of Maven versions without the upstream's listing.
  const recorded = (await guard.recorded(file.package, file.version)) ?? { ...file, files: [file], meta: '' }
  const whyUnknown = (judged: JudgedVersion) => unknownLicence([blockOf(block)], judged, format?.grammar ?? {})
  const reason = whyUnknown(recorded) && whyUnknown(await guard.screen?.withLicence(recorded, file))
  return reason === undefined ? undefined : { isRefused: false, version: { ...named, reason } }
}

function gapIf(isSo: boolean, kind: Gap['kind'], reason: string): Gap[] {
  return isSo ? [{ kind, reason }] : []
}

/** Sums downloads by version. They are added the newest first. */
class ReportedVersions {
  readonly #versions = new Map<string, ReportedVersion>()

  get size(): number {
    return this.#versions.size
  }

  add(version: JudgedDownload & { repository: string }, { count, lastAt }: CountedDownload): void {
    const key = JSON.stringify([version.repository, version.package, version.version])
    const known = this.#versions.get(key) ?? { ...version, downloads: 0, last_at: lastAt.toISOString() }
    known.downloads += count
    this.#versions.set(key, known)
  }

  newest(): ReportedVersion[] {
    return [...this.#versions.values()].slice(0, MOST_SHOWN)
  }
}
