/**
 * index.yaml, which lists all charts of a repository. It is written as JSON, which is YAML, too: Helm parses JSON many times faster, and
 * ignores unknown fields there.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { IndexSetSupport } from '../../protocol/format/index-set.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { type ListedChart, listedChart, placeIn } from './entry.js'
import { newestFirst, withoutBuild } from './version.js'

export const INDEX = 'index.yaml'
export const FRAME = { head: '{"apiVersion":"v1","entries":{', separator: ',', tail: '}}' }

export const indexSets: IndexSetSupport = {
  lists: () => [INDEX],
  async *entries(versions) {
    // What an upstream offers is put together for each request (read.ts).
    const charts = await listedCharts(versions.filter(({ files }) => files.some((file) => !('offered' in file))))
    if (charts.length > 0) yield { list: INDEX, content: piecesOf(charts) }
  },
  frame: () => FRAME,
  setOf: () => 'index/',
  files: (lists) => lists.map(({ path, blob }) => ({ path, content: blob })),
}

/** The entry of a chart, which must have a version. */
export function renderCharts(charts: readonly ListedChart[]): string {
  return [...piecesOf(charts)].join('')
}

function* piecesOf(charts: readonly ListedChart[]): Generator<string, void, undefined> {
  yield `${JSON.stringify(charts[0]?.name)}:[`
  for (const [at, chart] of charts.entries()) yield `${at === 0 ? '' : ','}${JSON.stringify(chart)}`
  yield ']'
}

/**
 * The charts among the versions of a package, the newest first, because Helm takes the first one that suits. If members of a virtual
 * repository have the same version, the first one counts. The builds of one version keep the order of their upstream.
 */
export async function listedCharts(
  versions: AsyncIterable<VersionRecord> | readonly VersionRecord[],
): Promise<ListedChart[]> {
  const byVersion = new Map<string, { chart: ListedChart; place: number }>()
  for await (const version of versions) {
    if (pace.isDue) await pace.rest()
    const chart = listedChart(version)
    if (chart && !byVersion.has(chart.version)) byVersion.set(chart.version, { chart, place: placeIn(version.meta) })
  }
  return [...byVersion]
    .sort(
      ([a, one], [b, other]) => (withoutBuild(a) === withoutBuild(b) && one.place - other.place) || newestFirst(a, b),
    )
    .map(([, { chart }]) => chart)
}
