/**
 * Keeps the bytes that a download site has replaced, for as long as a minimum age may need them (protocol/format/moving-paths.ts). The
 * last ones are always kept, in case their successor is blocked.
 */
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { EARLIER_VERSIONS, earlierStates, pathOfState } from '../../../protocol/format/moving-paths.js'
import { DAY_MS } from '../../../protocol/registry/rules/minimum-age.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export type StateRecords = Pick<Metadata, 'files' | 'version' | 'repositories' | 'access' | 'accessAll'>

/** Some indexes change every few minutes. So the longest wait is divided into this many periods, and only the last state of each is kept. */
const PERIODS = 8

/** The steps that follow the publish of the file which replaces `held`. */
export async function stepsToKeep(
  metadata: StateRecords,
  repository: RepositoryRecord,
  held: FileRecord,
  now: string,
): Promise<Step[]> {
  const { scope } = repository
  const { package: name, version: _version, publishedAt, number: _number, ...file } = held
  const meta = (await metadata.version(scope, name, ''))?.meta ?? ''
  const earlier = await earlierStates({ files: (page) => metadata.files(scope, page) }, held.path)
  const nowMs = Date.parse(now)
  const unneeded = unneededStates([...earlier, held], longestWaitMs(metadata, repository, nowMs), nowMs)
  const free = EARLIER_VERSIONS.find((one) => !earlier.some((state) => state.version === one))
  // If dates jump about so that every state seems needed, the newest of them gives way.
  const version = unneeded[0]?.version ?? free ?? earlier.at(-1)?.version ?? ''
  const files = [{ ...file, path: pathOfState(held.path, version) }]
  return [
    { kind: 'publish', manifest: { package: name, version, files, meta, publishedAt } },
    ...unneeded.slice(1).map((state): Step => ({ kind: 'remove', package: name, version: state.version })),
  ]
}

/** `states`: the oldest comes first. A state is not needed once its successor is old enough, or will be at nearly the same time. */
export function unneededStates<State extends Pick<FileRecord, 'upstreamAt' | 'publishedAt'>>(
  states: readonly State[],
  waitMs: number,
  nowMs: number,
): State[] {
  const dateOf = ({ upstreamAt, publishedAt }: State) => Date.parse(upstreamAt || publishedAt)
  const periodOf = (state: State) => Math.floor((dateOf(state) * PERIODS) / waitMs)
  return states.filter((state, at) => {
    const next = states[at + 1]
    return next && (dateOf(next) <= nowMs - waitMs || periodOf(next) === periodOf(state))
  })
}

/** The longest time for which a rule of this repository, of a virtual one or of the registry withholds a new file. */
function longestWaitMs(metadata: StateRecords, { scope, format }: RepositoryRecord, nowMs: number): number {
  const { minimumAgeDays = 0, frozenAt } = metadata.access('safeguards', 'registry') ?? {}
  const own = metadata
    .repositories()
    .filter((one) => one.scope === scope || (one.type === 'virtual' && one.format === format))
    .map(({ rules }) => rules?.cooldownDays ?? 0)
  const shared = metadata.accessAll('rule').map(({ terms }) => (terms.kind === 'minimum_age' ? terms.days : 0))
  const days = [...own, ...shared].reduce((most, one) => Math.max(most, one), minimumAgeDays)
  return Math.max(days * DAY_MS, frozenAt === undefined ? 0 : nowMs - Date.parse(frozenAt))
}
