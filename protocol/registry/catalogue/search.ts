/** Searches the packages that a principal may see, and lists those that depend on one, page by page. */
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { cursorAt, placeOf } from '../../runtime/cursor.js'
import { Best } from './best.js'
import {
  type CandidateSource,
  type CatalogueParts,
  eachSearched,
  MISTYPED,
  type PackageHit,
  type SearchCandidate,
  searchedOpener,
} from './candidates.js'
import { describePackage, modifiedMs, readNeeds } from './entry.js'
import { mayRefuse } from './refused.js'
import { findDependents } from './scan.js'
import { shownPage } from './shown-page.js'
import { type CatalogueView, ignoreRefusal } from './view.js'

export interface SearchPage {
  after?: string | undefined
  limit: number
}

/** Rank, length of the name or age, name and repository. */
type Place = readonly [number, number, string, string]
const placeShape = z.tuple([z.number(), z.number(), z.string(), z.string()])

interface PlacedCandidate {
  place: Place
  candidate: SearchCandidate
}

/** Each way to find packages has its ranks behind those of the way before. */
const RANKS = 1000

/** Names in another spelling follow what matches. Slips are forgiven if nothing else is found. Throws `invalid` for a foreign cursor. */
export async function searchPackages(
  search: CandidateSource,
  { after, limit, sort }: SearchPage & { sort?: 'best' | 'newest' },
): Promise<{ found: PackageHit[]; next: string | null }> {
  const start = after === undefined ? undefined : placeOf(after, placeShape)
  const first = Math.floor((start?.[0] ?? 0) / RANKS)
  const found: PackageHit[] = []
  for (let way = first; way <= search.lastWay && found.length < limit; way++) {
    if (way === MISTYPED && way > first && (found.length > 0 || start)) break
    const page = {
      start: way === first ? start : undefined,
      limit: limit - found.length,
      isNewestFirst: sort === 'newest',
    }
    const some = await searchBy(way, search, page)
    found.push(...some.found)
    if (some.next !== null) return { found, next: some.next }
  }
  return { found, next: null }
}

async function searchBy(
  way: number,
  search: CandidateSource,
  { start, limit, isNewestFirst }: { start: Place | undefined; limit: number; isNewestFirst: boolean },
): Promise<{ found: PackageHit[]; next: string | null }> {
  const find = async (last: PlacedCandidate | undefined, most: number) => {
    const best = new Best<PlacedCandidate>(most, (a, b) => compare(a.place, b.place))
    const from = last?.place ?? start
    await search.eachCandidate(way, (candidate) => {
      const { name, line, match, record } = candidate
      const place: Place = isNewestFirst
        ? [way * RANKS, -modifiedMs(line), name, record.key]
        : [way * RANKS + match.rank, name.length, name, record.key]
      if (from === undefined || compare(place, from) > 0) best.add({ place, candidate })
    })
    return best
  }
  const { found, last } = await shownPage(limit, find, ({ candidate }) => search.hitOf(candidate, way))
  return { found, next: last ? cursorAt(last.place) : null }
}

export interface Dependent {
  record: RepositoryRecord
  name: string
  version: string
  range: string
}

/** The packages whose newest version needs the package `name`, in order of their names. */
export async function searchDependents(
  parts: CatalogueParts,
  principal: Principal,
  records: readonly RepositoryRecord[],
  name: string,
  { after, limit }: SearchPage,
): Promise<{ found: Dependent[]; next: string | null }> {
  const start = after === undefined ? undefined : placeOf(after, placeShape)
  const open = searchedOpener(parts, principal)
  const place = (one: Dependent): Place => [0, 0, one.name, one.record.key]
  const find = async (last: Dependent | undefined, most: number) => {
    const best = new Best<Dependent>(most, (a, b) => compare(place(a), place(b)))
    const from = last ? place(last) : start
    await eachSearched(parts.catalogue, records.map(open), async ({ record, view, lines: { isWhole } }, { needs }) => {
      await findDependents(needs, record.scope, name, (found) => {
        const one = { record, ...found }
        const isBefore = from !== undefined && compare(place(one), from) <= 0
        if (!isBefore && (isWhole || view.maySee(one.name) !== false)) best.add(one)
      })
    })
    return best
  }
  const show = (one: Dependent) => visibleDependent(open(one.record).view, one, name)
  const { found, last } = await shownPage(limit, find, show)
  return { found, next: last ? cursorAt(place(last)) : null }
}

async function visibleDependent(view: CatalogueView, one: Dependent, name: string): Promise<Dependent | undefined> {
  const sees = view.maySee(one.name)
  if (sees === false || (sees && !mayRefuse(view.repository))) return sees ? one : undefined
  const shown = await view.package(one.name).catch(ignoreRefusal)
  const { needs } = (shown && describePackage(shown, view.format)) ?? {}
  const range = needs === undefined ? undefined : readNeeds(needs).needs.find(([needed]) => needed === name)?.[1]
  return range === undefined ? undefined : { ...one, version: shown?.newest.label ?? '', range }
}

function compare(a: Place, b: Place): number {
  return a[0] - b[0] || a[1] - b[1] || order(a[2], b[2]) || order(a[3], b[3])
}

function order(a: string, b: string): number {
  return a === b ? 0 : a < b ? -1 : 1
}
