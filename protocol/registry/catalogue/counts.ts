/** Counts what a search finds: in all, and by format, repository and licence. Only what the principal may see is counted. */
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import {
  type CandidateSource,
  MISTYPED,
  type PackageHit,
  type PackageSearch,
  type SearchCandidate,
} from './candidates.js'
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

  addAll(other: SearchCounts): void {
    this.total += other.total
    this.isExact &&= other.isExact
    for (const what of ['format', 'repository', 'licence'] as const)
      for (const [value, count] of other.#counts[what]) increase(this.#counts[what], value, count)
  }

  /** The most frequent values first. */
  by(what: 'format' | 'repository' | 'licence'): { value: string; count: number }[] {
    return [...this.#counts[what]]
      .map(([value, count]) => ({ value, count }))
      .sort((a, b) => b.count - a.count || (a.value < b.value ? -1 : 1))
      .slice(0, MOST_VALUES)
  }
}

/** What one way of a search has found. */
interface WayTally {
  certain: SearchCounts
  /** Their packages must be read to find out whether they count. */
  doubtful: SearchCandidate[]
}

/** A search that counts its candidates while a page is made, so that the catalogue is not read a second time for the counts. */
export class CountedSearch implements CandidateSource {
  readonly #search: PackageSearch
  readonly #tallies = new Map<number, WayTally>()

  constructor(search: PackageSearch) {
    this.#search = search
  }

  get lastWay(): number {
    return this.#search.lastWay
  }

  hitOf(candidate: SearchCandidate, way: number): Promise<PackageHit | undefined> {
    return this.#search.hitOf(candidate, way)
  }

  async eachCandidate(way: number, found: (candidate: SearchCandidate) => void): Promise<void> {
    await (this.#tallies.has(way) ? this.#search.eachCandidate(way, found) : this.#tally(way, found))
  }

  async counts(): Promise<SearchCounts> {
    const counts = new SearchCounts()
    for (let way = 0; way <= this.lastWay && (way < MISTYPED || counts.total === 0); way++) {
      const { certain, doubtful } = this.#tallies.get(way) ?? (await this.#tally(way, () => undefined))
      counts.addAll(certain)
      for (const candidate of doubtful) {
        const hit = await this.hitOf(candidate, way)
        if (hit) counts.add(hit.record, hit.entry.licence)
      }
    }
    return counts
  }

  async #tally(way: number, found: (candidate: SearchCandidate) => void): Promise<WayTally> {
    const tally: WayTally = { certain: new SearchCounts(), doubtful: [] }
    const { isAboutPackages } = this.#search
    const isWhole = new Map<RepositoryRecord, boolean>()
    await this.#search.eachCandidate(way, (candidate) => {
      const { record, view, name, line } = candidate
      if (!isWhole.has(record)) isWhole.set(record, view.isWhole)
      if (isAboutPackages && (isWhole.get(record) || view.maySee(name))) tally.certain.add(record, licenceOf(line))
      else if (tally.doubtful.length < MOST_READ) tally.doubtful.push(candidate)
      else tally.certain.isExact = false
      found(candidate)
    })
    this.#tallies.set(way, tally)
    return tally
  }
}

function increase(counts: Map<string, number>, value: string, by = 1): void {
  counts.set(value, (counts.get(value) ?? 0) + by)
}
