/**
 * The feeds of version 2 (OData), for Chocolatey, PowerShellGet and `nuget list`:
 *
 *     FindPackagesById()?id='…'              all versions of a package
 *     Packages(Id='…',Version='…')           one version
 *     Search()?searchTerm='…', Packages()    the versions that the client can use, of the packages that match
 *
 * `$filter`, `$skip`, `$top` and `$inlinecount` apply to all lists. Searches are in the order of their relevance, whatever `$orderby` says.
 */

import { MAX_MATCHES } from '../../../protocol/format/client-search.js'
import type { RouteCall } from '../../../protocol/format/route.js'
import { type Reply, text } from '../../../protocol/http/reply.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import { countOf } from '../../search/client-search.js'
import { plausibleTime } from '../../text/time.js'
import { AT } from '../address.js'
import { type ClientView, kindOf, sees } from '../entry.js'
import { type KnownVersion, knownVersion, knownVersions, noPackage } from '../known.js'
import { idOf } from '../name.js'
import { type FoundPackage, MAX_SHOWN, searchPackages } from '../search.js'
import { shownFields } from '../shown.js'
import { compareVersions, isPrerelease, keyOf, parseVersion } from '../version.js'
import { writeEntryDocument, writeFeed } from './atom.js'
import { type Filter, parseFilter } from './filter.js'
import { packageKey, unquoted } from './key.js'
import { type FeedVersion, PROPERTIES } from './properties.js'

interface FeedRequest {
  query: URLSearchParams
  filter: Filter
  skip: number
  top: number
  semver2: boolean
  isCounted: boolean
}

const PAGE = 100
/** PSResourceGet asks for so many, and ignores the link to the next page. */
const MAX_PAGE = 6000
const NO_STORE = { 'cache-control': 'no-store' }
const HEADERS = { 'content-type': 'application/atom+xml; charset=utf-8', ...NO_STORE }
const EVERYTHING: Filter = { matches: () => true, id: undefined, word: undefined, isLatestOnly: false }

export async function findPackages(call: RouteCall<unknown>): Promise<Reply> {
  const asked = parseRequest(call)
  const id = idOf(unquoted(asked.query.get('id') ?? ''))
  if (!call.may('read', id)) throw noPackage(id)
  const versions = versionsFrom(call, await knownVersions(call, id), { prerelease: true, semver2: asked.semver2 })
  return reply(
    call,
    'FindPackagesById',
    asked,
    inOrder(await matching(versions, asked.filter), asked.query.get('$orderby')),
  )
}

export async function readPackage(call: RouteCall<{ key: string }>): Promise<Reply> {
  const { id, version } = packageKey(call.params.key)
  const { package: name, version: key } = await knownVersion(call.repository, id, version)
  const all = versionsFrom(call, await knownVersions(call, name), { prerelease: true, semver2: true })
  const found = all.find((each) => each.key === key)
  if (!found) throw noPackage(id)
  return { status: 200, headers: HEADERS, body: writeEntryDocument(call, found) }
}

/** GET {v2}/package/{id}: the latest stable version, with which Chocolatey installs itself. */
export async function downloadLatest(call: RouteCall<{ id: string }>): Promise<Reply> {
  const id = idOf(call.params.id)
  const versions = versionsFrom(call, await knownVersions(call, id), { prerelease: true, semver2: true })
  const latest = versions.find(({ isLatest }) => isLatest) ?? versions.find(({ isAbsoluteLatest }) => isAbsoluteLatest)
  if (!latest) throw noPackage(id)
  const location = `${call.base}${AT.v2}/package/${encodeURIComponent(id)}/${latest.key}`
  return { status: 302, headers: { location, ...NO_STORE } }
}

export async function searchFeed(call: RouteCall<{ list: string }>): Promise<Reply> {
  const asked = parseRequest(call)
  const name = call.params.list.startsWith('Search') ? 'Search' : 'Packages'
  const isCount = call.params.list.endsWith('$count')
  const found = await search(call, asked, { isSearch: name === 'Search', isWhole: isCount || asked.isCounted })
  return isCount ? text(String(found.length), 200, NO_STORE) : reply(call, name, asked, found)
}

/** `isWhole`: all results are needed, not only those up to the end of the page. */
async function search(
  call: RouteCall<unknown>,
  { query, filter, skip, top, semver2 }: FeedRequest,
  { isSearch, isWhole }: { isSearch: boolean; isWhole: boolean },
): Promise<FeedVersion[]> {
  const most = isWhole ? MAX_MATCHES : skip + top + 1
  const allowsPrerelease = !isSearch || query.get('includePrerelease')?.toLowerCase() === 'true'
  const asked = {
    query: unquoted(query.get('searchTerm') ?? '') || (filter.word ?? ''),
    packageType: '',
    prerelease: allowsPrerelease && (filter.id !== undefined || !filter.isLatestOnly),
    semver2,
    take: Math.min(most, MAX_SHOWN),
  }
  // Chocolatey installs by such a query, so its answer must follow the rules, and must not need the upstream's search.
  if (filter.id !== undefined) {
    const id = idOf(filter.id)
    const known = call.may('read', id) ? await knownVersions(call, id) : []
    const shown = versionsFrom(call, known, asked).filter(({ entry }) => entry.listed || !isSearch)
    return inOrder(await matching(shown, filter), query.get('$orderby'))
  }
  const versions: FeedVersion[] = []
  for (let at = 0; versions.length < most && at < MAX_MATCHES; at += asked.take) {
    const { total, found } = await searchPackages(call, { ...asked, skip: at })
    for (const one of found) versions.push(...(await matching(foundVersions(call, one, asked), filter)))
    if (found.length === 0 || at + asked.take >= total) break
  }
  return versions
}

/** A filter may have hundreds of comparisons, and a package thousands of versions. */
async function matching(versions: readonly FeedVersion[], filter: Filter): Promise<FeedVersion[]> {
  const found: FeedVersion[] = []
  for (const version of versions) {
    if (pace.isDue) await pace.rest()
    if (filter.matches(version)) found.push(version)
  }
  return found
}

function parseRequest({ request }: RouteCall<unknown>): FeedRequest {
  const query = new URLSearchParams(request.query)
  const filter = query.get('$filter')
  return {
    query,
    filter: filter === null || filter.trim() === '' ? EVERYTHING : parseFilter(filter),
    skip: countOf(query.get('$skip'), 0, 0, MAX_MATCHES),
    top: countOf(query.get('$top'), PAGE, 0, MAX_PAGE),
    semver2: query.get('semVerLevel')?.startsWith('2.') === true,
    isCounted: query.get('$inlinecount') === 'allpages',
  }
}

/** Clients follow the link to the next page until they have as many entries as they want. */
function reply(call: RouteCall<unknown>, title: string, asked: FeedRequest, found: FeedVersion[]): Reply {
  const { query, skip, top, isCounted } = asked
  const versions = found.slice(skip, skip + top)
  const more = new URLSearchParams(query)
  more.set('$skip', String(skip + versions.length))
  const isLast = versions.length === 0 || found.length <= skip + versions.length
  const next = isLast ? undefined : `${call.base}${AT.v2}/${title}()?${more}`
  const body = writeFeed(call, { title, versions, count: isCounted ? found.length : undefined, next })
  return { status: 200, headers: HEADERS, body }
}

/** `known`: in the order of versions. Unlisted versions are never the latest. */
function versionsFrom(call: Pick<RouteCall, 'base'>, known: readonly KnownVersion[], view: ClientView): FeedVersion[] {
  const usable = known.filter(({ entry }) => sees(view, kindOf(entry)))
  const listed = usable.filter(({ entry }) => entry.listed && !entry.isPassedOver)
  const absoluteLatest = listed.at(-1)
  const latest = listed.findLast(({ entry }) => !isPrerelease(parseVersion(entry.version) ?? { labels: [] }))
  return usable.map((version) => {
    const { record, entry } = version
    const [file] = record.files
    return {
      key: record.version,
      entry: shownFields(call, record, entry),
      publishedAt: record.publishedAt,
      size: file && 'size' in file ? file.size : undefined,
      isLatest: version === latest,
      isAbsoluteLatest: version === absoluteLatest,
    }
  })
}

/** The upstream's search tells only the newest version of a package. */
function foundVersions(call: Pick<RouteCall, 'base'>, { entry, known }: FoundPackage, view: ClientView): FeedVersion[] {
  if (known.length > 0) return versionsFrom(call, known, view)
  const key = keyOf(entry.version) ?? entry.version
  const isLatest = !key.includes('-')
  return [
    { key, entry, publishedAt: plausibleTime(entry.published), size: undefined, isLatest, isAbsoluteLatest: true },
  ]
}

/** `orderBy`: as in 'Version desc'. Only the first property counts. */
function inOrder(versions: FeedVersion[], orderBy: string | null): FeedVersion[] {
  const [name = '', direction] = (orderBy ?? '').split(',', 1)[0]?.trim().split(/\s+/) ?? []
  const property = PROPERTIES.get(name)
  if (!property) return versions
  const compare = (a: FeedVersion, b: FeedVersion) => {
    if (name.endsWith('Version')) return compareVersions(a.key, b.key) ?? 0
    const [one, other] = [String(property.of(a) ?? ''), String(property.of(b) ?? '')]
    return one < other ? -1 : one > other ? 1 : 0
  }
  const sorted = versions.toSorted(compare)
  return direction === 'desc' ? sorted.reverse() : sorted
}
