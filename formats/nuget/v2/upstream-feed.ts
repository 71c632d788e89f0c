/**
 * Reads upstreams that have only version 2 of the protocol, such as Chocolatey's community feed and PowerShell's gallery. It asks what
 * nuget.exe asks, because some feeds refuse every other query.
 */

import type { PromisedHashes } from '../../../protocol/contract/records/files.js'
import type { AskUpstream } from '../../../protocol/format/consult.js'
import type { DocumentRequest, DocumentSource } from '../../../protocol/format/upstream.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamMatches } from '../../search/client-search.js'
import { linkFrom } from '../../text/link.js'
import type { ClientView } from '../entry.js'
import { compareVersions } from '../version.js'
import { type FeedOffer, readFeedPage } from './nuget-feed.reader.js'

export const FEED_METADATA = '$metadata'
export const FIND_PACKAGES = 'FindPackagesById()'

const HEADERS = { accept: 'application/atom+xml, application/xml' }
const READING = { client: 'upstreams' }
const SEARCH_PAGE = 100
const MOST_SEARCH_PAGES = 40
const HASH_BYTES = { sha512: 64, sha256: 32, sha1: 20, md5: 16 } as const

/** Feeds of version 2 usually have such an address. Some answer a request for a service index with an error there. */
export function isLikeFeed(address: string): boolean {
  return /\/v2\/?$/i.test(address)
}

export function askForVersions(id: string, find: URL): DocumentRequest {
  return { path: `${find.href}?id=${literal(id)}&semVerLevel=2.0.0`, headers: HEADERS }
}

/** The entries of all pages. `isPaged`: there was more than one. Throws `invalid` and `upstream`. */
export async function offersIn(
  document: Uint8Array,
  source: DocumentSource,
): Promise<{ offers: FeedOffer[]; isPaged: boolean }> {
  const first = new URL(source.url)
  const asked = new Set<string>()
  let page = await readFeedPage(document, undefined, READING)
  let { offers } = page
  while (page.next !== undefined) {
    const link = feedLink(first, page.next)
    // A feed behind a proxy names its own host.
    const url = link?.origin === first.origin ? link : new URL(page.next.replace(/^[^?]*/, ''), first)
    if (asked.size === asked.add(url.href).size)
      throw new RegistryError('upstream', `The upstream ${first.host} names the same page of its feed again and again`)
    page = await readFeedPage(await source.part(url.href), undefined, READING)
    offers = offers.concat(page.offers)
  }
  return { offers, isPaged: asked.size > 0 }
}

/** Feeds behind https write http into their links. */
export function feedLink(document: URL, link: string | undefined): URL | undefined {
  const own = `http://${document.hostname}/`
  return linkFrom(document, link?.startsWith(own) ? `${document.origin}/${link.slice(own.length)}` : link)
}

/** The hash is in base64, but some servers write it in hexadecimal. */
export function promisedBy({ hash: { algorithm, value } }: FeedOffer): PromisedHashes | undefined {
  const [name, size] = Object.entries(HASH_BYTES).find(([one]) => one === algorithm.toLowerCase()) ?? []
  const bytes = Buffer.from(value, value.length === 2 * (size ?? 0) ? 'hex' : 'base64')
  return name !== undefined && bytes.length === size ? { [name]: bytes.toString('hex') } : undefined
}

/**
 * Tells the versions above the one that the upstream calls its latest. PowerShell's gallery has no other sign of an unlisted version, and
 * clients that ask for the latest one must not get it.
 */
export function passedOverIn(offers: readonly FeedOffer[]): (offer: FeedOffer) => boolean {
  const highest = (flag: 'isLatest' | 'isAbsoluteLatest') =>
    offers
      .filter((offer) => offer[flag])
      .map(({ entry }) => entry.version)
      .sort((a, b) => compareVersions(a, b) ?? 0)
      .at(-1)
  const [stable, absolute] = [highest('isLatest'), highest('isAbsoluteLatest')]
  return ({ entry: { version } }) => {
    const latest = /^[^+]*-/.test(version) ? absolute : stable
    return latest !== undefined && (compareVersions(version, latest) ?? 0) > 0
  }
}

/** undefined: the upstream has no such search. A feed tells no total, so the one here only says whether there is more. */
export async function searchFeedAt(
  ask: AskUpstream,
  { query, prerelease, semver2, take }: ClientView & { query: string; take: number },
  skip: number,
): Promise<UpstreamMatches | undefined> {
  const filter = prerelease ? 'IsAbsoluteLatestVersion' : 'IsLatestVersion'
  const search = `Search()?$filter=${filter}&searchTerm=${literal(query)}&targetFramework=''&includePrerelease=${prerelease}`
  const found: FeedOffer[] = []
  let hasMore = true
  for (let pages = 0; hasMore && found.length < take && pages < MOST_SEARCH_PAGES; pages++) {
    const top = Math.min(SEARCH_PAGE, take - found.length)
    const path = `${search}&$skip=${skip + found.length}&$top=${top}${semver2 ? '&semVerLevel=2.0.0' : ''}`
    const { status, body } = await ask({ path, headers: HEADERS })
    if (status === 404 && pages === 0) return undefined
    if (status !== 200) throw new RegistryError('upstream', `The upstream refused the search with status ${status}`)
    const { offers, next } = await readFeedPage(body, undefined, READING).catch(blameUpstream)
    found.push(...offers.slice(0, top))
    hasMore = offers.length >= top || (offers.length > 0 && next !== undefined)
  }
  const objects = found.map(({ entry, downloads, publishedAt }) => ({
    ...entry,
    totalDownloads: downloads,
    published: publishedAt,
  }))
  return { objects, total: skip + found.length + Number(hasMore) }
}

function literal(text: string): string {
  return `'${encodeURIComponent(text.replaceAll("'", "''"))}'`
}

function blameUpstream(cause: unknown): never {
  const isMalformed = cause instanceof RegistryError && cause.kind === 'invalid'
  throw isMalformed ? new RegistryError('upstream', cause.message, { cause }) : cause
}
