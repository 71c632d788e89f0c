/** A repository of the source together with the one that replaces it, and the addresses at which each is asked. */

import { isIndexSet, type Package } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { ImportSupport } from '../../../protocol/format/imported-file.js'
import type { Inventory } from '../../../protocol/format/inventory.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { Fingerprints } from '../../../protocol/runtime/fingerprints.js'
import { baseAddress } from '../../packages/upstream/addresses.js'
import { type PlannedRepository, wantedIn } from '../plan.js'
import type { FindingPlace } from './findings.js'
import { allPages, type VerifyRun } from './run.js'
import type { SideRequest } from './sides.js'

export interface RepositoryPair {
  planned: PlannedRepository
  record: RepositoryRecord
  format: Format
  support: ImportSupport
  inventory: Inventory | undefined
  place: FindingPlace
  /** How many repositories of the source go into `record`. */
  sources: number
  /** The old addresses. None: clients do not reach the repository directly. */
  roots: URL[]
  /** The old address leads to this repository at Cairn. */
  isReachable: boolean
  /** The folders in which the format's protocol begins. They differ only if the old address leads elsewhere at Cairn. */
  bases: Record<'source' | 'cairn', URL> | undefined
  /** Marks for what is asked or reported only once. */
  once: Fingerprints
  /** The folders of the index sets that were met. */
  setFolders: Set<string>
}

/** Leaves out the repositories of the plan that Cairn does not have. */
export async function pairsOf(run: VerifyRun): Promise<RepositoryPair[]> {
  const { parts, plan, old } = run
  const pairs: RepositoryPair[] = []
  const wanted = wantedIn(plan)
  const sources = new Map<string, number>()
  for (const { key } of wanted) sources.set(key, (sources.get(key) ?? 0) + 1)
  for (const planned of wanted) {
    const record = parts.metadata.repository(planned.key)
    const format = parts.formats.find(({ name }) => name === record?.format)
    if (record?.type !== planned.type || format?.name !== planned.format) continue
    const roots = old?.view.roots(planned).map((root) => new URL(root, old.url)) ?? []
    const source = roots[0] && baseAddress(roots[0].href, format)
    const isReachable = source !== undefined && run.resolve(new URL('-', source))?.record.key === record.key
    const own = source && baseAddress(new URL(`/repository/${record.key}/`, source).href, format)
    const nested = record.type === 'virtual' ? withNestedMembers(record, (key) => parts.metadata.repository(key)) : []
    const keys = new Set([...(planned.members ?? []), ...nested.map(({ key }) => key)])
    const members = keys.size === 0 ? [] : wanted.filter(({ key }) => key !== record.key && keys.has(key))
    pairs.push({
      planned,
      record,
      format,
      support: (await format.imports?.()) ?? {},
      inventory: await format.inventory?.(),
      place: { repository: planned.from, members: members.map(({ from }) => from) },
      sources: sources.get(record.key) ?? 1,
      roots,
      isReachable,
      bases: source && own && { source, cairn: isReachable ? source : own },
      once: new Fingerprints(),
      setFolders: new Set(),
    })
  }
  return pairs
}

/** The headers with which clients ask for a file, and what a token would be for. */
export function fileRequest({ inventory, planned }: RepositoryPair, { pathname: path }: URL): SideRequest {
  return { subject: planned.from, ...inventory?.request?.({ path }) }
}

/** Whether the path is that of a file which people publish, as opposed to one that a registry derives from it. */
export function isPublishable({ format, support }: RepositoryPair, path: string): boolean {
  const { endings = [] } = format.bareFiles ?? {}
  const isGenerated = support.place !== undefined && support.place({ path }) === undefined
  return !isGenerated && (endings.length === 0 || endings.some((ending) => path.endsWith(ending)))
}

/** The package that people know, for a name that may be that of its parts. */
export function packageNamed({ format }: RepositoryPair, recorded: string): string {
  return format.parts?.packageOf(recorded) ?? recorded
}

/** The packages that Cairn has. Those that only the source has are found by their files. */
export async function* packagesOf({ parts }: VerifyRun, pair: RepositoryPair): AsyncGenerator<string, void, undefined> {
  const recorded = parts.registry.recorded(pair.record)
  const withListed = pair.record.type === 'remote'
  for await (const { name } of allPages(
    (page) => recorded.packages({ ...page, withListed }),
    ({ name }: Package) => name,
  ))
    if (!isIndexSet(name) && packageNamed(pair, name) === name) yield name
}
