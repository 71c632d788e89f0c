/** Counts what a search finds: in all, and by format, repository and licence. Only what the principal may see is counted. */
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { MISTYPED, type PackageHit, type PackageSearch, type SearchCandidate } from './candidates.js'
import { licenceOf } from './entry.js'

/** Candidates whose packages are read to find out whether they count. */
const MOST_READ = 300
const MOST_VALUES = 20

export class SearchCounts {
  total = 0
  /** False: more may match. */
  isExact = true
  readonly #counts = {
    format: new Map<string, number>(),
    repository: new Map<string, number>(),
    licence: new Map<string, number>(),
  }

  static of(hits: readonly PackageHit[]): SearchCounts {
    const counts = new SearchCounts()
    for (const { record, entry } of hits) counts.add(record, entry.licence)
    return counts
  }

  add({ format, key }: RepositoryRecord, licence: string): void {
    this.total++
    increase(this.#counts.format, format)
    increase(this.#counts.repository, key)
    if (licence !== '') increase(this.#counts.licence, licence)
  }

  /** The most frequent values first. */
  by(what: 'format' | 'repository' | 'licence'): { value: string; count: number }[] {
    return [...this.#counts[what]]
      .map(([value, count]) => ({ value, count }))
      .sort((a, b) => b.count - a.count || (a.value < b.value ? -1 : 1))
      .slice(0, MOST_VALUES)
  }
}

export async function countPackages(search: PackageSearch): Promise<SearchCounts> {
  const counts = new SearchCounts()
  const { isAboutPackages, lastWay } = search
  for (let way = 0; way <= lastWay && (way < MISTYPED || counts.total === 0); way++) {
    const doubtful: SearchCandidate[] = []
    const isWhole = new Map<RepositoryRecord, boolean>()
    await search.eachCandidate(way, (candidate) => {
      const { record, view, name, line } = candidate
      if (!isWhole.has(record)) isWhole.set(record, view.isWhole)
      if (isAboutPackages && (isWhole.get(record) || view.maySee(name))) counts.add(record, licenceOf(line))
      else if (doubtful.length < MOST_READ) doubtful.push(candidate)
      else counts.isExact = false
    })
    for (const candidate of doubtful) {
      const hit = await search.hitOf(candidate, way)
      if (hit) counts.add(hit.record, hit.entry.licence)
    }
  }
  return counts
}

function increase(counts: Map<string, number>, value: string): void {
  counts.set(value, (counts.get(value) ?? 0) + 1)
}
