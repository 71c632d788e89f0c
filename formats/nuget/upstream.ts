/**
 * Reads other NuGet registries as upstreams. In version 3, their service index says where everything is, and the registration of a package
 * becomes its listing. In version 2, the feed of its versions does (v2/upstream-feed.ts). Both give the same records, so clients of either
 * version can use either upstream. Packages are fetched from where the client itself would fetch them.
 */

import type { UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, type JsonObject, parseLongJson, stringIn } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { plausibleTime } from '../text/time.js'
import { readFields, writeEntry } from './entry.js'
import { idOf, isMirroredId, nuspecPath, packagePath } from './name.js'
import { type Resources, readResources, resourceAt, SERVICE_INDEX } from './resources.js'
import {
  askForVersions,
  FEED_METADATA,
  FIND_PACKAGES,
  feedLink,
  isLikeFeed,
  offersIn,
  passedOverIn,
  promisedBy,
} from './v2/upstream-feed.js'
import { keyOf } from './version.js'

const INDEX_SECONDS = 3600
/** The upstream's service index is kept like an index over the whole repository. */
const OF_UPSTREAM = 'upstream/'
const BEGINNING = '1970-01-01T00:00:00.000Z'
/** The public gallery gives unlisted versions this year instead of their own. */
const UNLISTED = /^1900-/

export const upstream: UpstreamProtocol = {
  whereToFind: '“dotnet nuget list source” prints it',
  askClient: { command: 'dotnet', args: ['nuget', 'list', 'source', '--format', 'Short'], address: /^E (https?:\S+)/m },
  probe: {
    entry: {
      paths: [SERVICE_INDEX, FEED_METADATA],
      pattern: /"resources"|<(?:\w{1,20}:)?Edmx/,
      isRequired: () => true,
    },
  },
  entry: SERVICE_INDEX,
  listing: {
    locate,
    ask: (name, located) => {
      if (!isMirroredId(name) || idOf(name) !== name) return undefined
      if (located.pathname.endsWith(FIND_PACKAGES)) return askForVersions(name, located)
      return { path: new URL(`./${name}/index.json`, withSlash(located)).href }
    },
    parse: (id, document, source) =>
      (/^\s*</.test(Buffer.from(document.subarray(0, 100)).toString()) ? parseFeed : parseRegistration)(
        id,
        document,
        source,
      ),
    packageOf: (path) => {
      if (path === SERVICE_INDEX) return OF_UPSTREAM
      const [id = '', version = '', file, more] = path.split('/')
      const isFile = file === `${id}.${version}.nupkg` || file === `${id}.nuspec`
      return isFile && more === undefined && isMirroredId(id) && keyOf(version) === version ? id : undefined
    },
    unlisted: (path) => (path === SERVICE_INDEX ? '' : undefined),
  },
  mutable: (path) => path === SERVICE_INDEX,
}

/** The address of the registrations, or that of the function of version 2. If the upstream has neither, the first failure says why. */
async function locate(source: Pick<DocumentSource, 'base' | 'read'>): Promise<URL> {
  const ofIndex = async () => {
    const registrations = resourceAt(await resourcesOf(source), 'RegistrationsBaseUrl')
    if (!registrations) throw new RegistryError('upstream', `The upstream ${hostOf(source)} lists no packages`)
    return registrations
  }
  const ofFeed = async () => {
    const document = await source.read(FEED_METADATA, INDEX_SECONDS)
    if (document && Buffer.from(document).includes('Edmx')) return new URL(FIND_PACKAGES, source.base)
    throw new RegistryError('upstream', `The upstream ${hostOf(source)} has no ${FEED_METADATA}`)
  }
  const [likely, other] = isLikeFeed(source.base) ? [ofFeed, ofIndex] : [ofIndex, ofFeed]
  return likely().catch((error: unknown) => {
    if (!(error instanceof RegistryError) || error.kind === 'unavailable') throw error
    return other().catch(() => Promise.reject(error))
  })
}

/** Like `parseRegistration`. */
async function parseFeed(id: string, document: Uint8Array, source: DocumentSource): Promise<UpstreamListing> {
  const { offers, isPaged } = await offersIn(document, source)
  const own = offers.filter(({ entry }) => idOf(entry.id) === id)
  const isPassedOver = passedOverIn(own)
  const versions = new Map<string, OfferedVersion>()
  const urls = new Map<string, string>()
  for (const offer of own) {
    if (pace.isDue) await pace.rest()
    const [version, url] = [keyOf(offer.entry.version), feedLink(new URL(source.url), offer.link)]
    if (version === undefined || !url || versions.has(version)) continue
    const [path, promised] = [packagePath(id, version), promisedBy(offer)]
    const meta = writeEntry({ ...offer.entry, ...(isPassedOver(offer) && { isPassedOver: true }) })
    const files: UpstreamFile[] = [{ path, offered: true, ...(promised && { promised }) }]
    urls.set(path, url.href)
    versions.set(version, { version, publishedAt: offer.publishedAt ?? '', meta, files })
  }
  return { ...listingOf(versions, urls), isUnconditional: isPaged }
}

/** Skips entries that are not about this package, and versions that are none. Throws `invalid` and `upstream`. */
export async function parseRegistration(
  id: string,
  document: Uint8Array,
  source: DocumentSource,
): Promise<UpstreamListing> {
  const content = resourceAt(await resourcesOf(source), 'PackageBaseAddress')
  const versions = new Map<string, OfferedVersion>()
  const urls = new Map<string, string>()
  for await (const leaf of leavesIn(document, source)) {
    if (pace.isDue) await pace.rest()
    const offer = offerOf(id, leaf)
    if (!offer || versions.has(offer.version)) continue
    const packed = packagePath(id, offer.version)
    const url = content ? new URL(packed, withSlash(content)) : linkFrom(new URL(source.url), leaf.packageContent)
    if (!url) continue
    urls.set(packed, url.href)
    if (content)
      urls.set(nuspecPath(id, offer.version), new URL(nuspecPath(id, offer.version), withSlash(content)).href)
    versions.set(offer.version, { ...offer, files: filesOf(id, offer.version, leaf, content !== undefined) })
  }
  return listingOf(versions, urls)
}

function listingOf(versions: ReadonlyMap<string, OfferedVersion>, urls: ReadonlyMap<string, string>): UpstreamListing {
  const sorted = [...versions.values()].sort((a, b) => (a.publishedAt < b.publishedAt ? -1 : 1))
  return { created: sorted[0]?.publishedAt || BEGINNING, modified: '', meta: '', tags: {}, versions: sorted, urls }
}

/** Long registrations have pages of their own. */
async function* leavesIn(document: Uint8Array, source: DocumentSource): AsyncGenerator<JsonObject, void, undefined> {
  const index = await parseLongJson(document, 'The registration')
  if (!isObject(index) || !Array.isArray(index.items))
    throw new RegistryError('invalid', 'The registration has no items')
  for (const page of index.items.filter(isObject)) {
    const whole = Array.isArray(page.items)
      ? page
      : await parseLongJson(await source.part(stringIn(page['@id'])), 'A page of it')
    if (isObject(whole) && Array.isArray(whole.items)) yield* whole.items.filter(isObject)
  }
}

function offerOf(id: string, leaf: JsonObject): Omit<OfferedVersion, 'files'> | undefined {
  const entry = isObject(leaf.catalogEntry) ? leaf.catalogEntry : {}
  const version = keyOf(stringIn(entry.version))
  if (version === undefined || idOf(stringIn(entry.id)) !== id) return undefined
  const { packageContent: _, published, packageHash: _hash, packageHashAlgorithm: _name, ...fields } = readFields(entry)
  const isHidden = UNLISTED.test(stringIn(published))
  const listed = typeof entry.listed === 'boolean' ? entry.listed : !isHidden
  return {
    version,
    // The time of an unlisted version's newest change is the best that is known about its age.
    publishedAt: plausibleTime(isHidden ? leaf.commitTimeStamp : published) ?? '',
    meta: writeEntry({ ...fields, id: stringIn(entry.id), version: stringIn(entry.version), listed }),
  }
}

function filesOf(id: string, version: string, { catalogEntry }: JsonObject, hasNuspec: boolean): UpstreamFile[] {
  const { packageHash, packageHashAlgorithm } = isObject(catalogEntry) ? catalogEntry : {}
  const sha512 = packageHashAlgorithm === 'SHA512' ? Buffer.from(stringIn(packageHash), 'base64').toString('hex') : ''
  return [
    { path: packagePath(id, version), offered: true, ...(sha512.length === 128 ? { promised: { sha512 } } : {}) },
    ...(hasNuspec ? [{ path: nuspecPath(id, version), offered: true as const }] : []),
  ]
}

async function resourcesOf(source: Pick<DocumentSource, 'base' | 'read'>): Promise<Resources> {
  const document = await source.read(SERVICE_INDEX, INDEX_SECONDS)
  if (!document) throw new RegistryError('upstream', `The upstream ${hostOf(source)} has no ${SERVICE_INDEX}`)
  return readResources(document, new URL(source.base))
}

function withSlash(url: URL): URL {
  return url.pathname.endsWith('/') ? url : new URL(`${url.href}/`)
}

function hostOf({ base }: Pick<DocumentSource, 'base'>): string {
  return new URL(base).host
}
