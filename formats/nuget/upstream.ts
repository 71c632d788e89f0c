/**
 * Reads other NuGet registries of version 3 as upstreams. Their service index says where everything is. The registration of a package
 * becomes its listing; packages are fetched from where the client itself would fetch them.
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
import { idOf, isId, nuspecPath, packagePath } from './name.js'
import { type Resources, readResources, resourceAt, SERVICE_INDEX } from './resources.js'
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
  probe: { entry: { paths: [SERVICE_INDEX], pattern: /"resources"/, isRequired: () => true } },
  entry: SERVICE_INDEX,
  listing: {
    locate: async (source) => {
      const registrations = resourceAt(await resourcesOf(source), 'RegistrationsBaseUrl')
      if (!registrations) throw new RegistryError('upstream', `The upstream ${hostOf(source)} lists no packages`)
      return registrations
    },
    ask: (name, registrations) =>
      isId(name) && idOf(name) === name
        ? { path: new URL(`${name}/index.json`, withSlash(registrations)).href }
        : undefined,
    parse: parseRegistration,
    packageOf: (path) => {
      if (path === SERVICE_INDEX) return OF_UPSTREAM
      const [id = '', version = '', file, more] = path.split('/')
      const isFile = file === `${id}.${version}.nupkg` || file === `${id}.nuspec`
      return isFile && more === undefined && isId(id) && keyOf(version) === version ? id : undefined
    },
    unlisted: (path) => (path === SERVICE_INDEX ? '' : undefined),
  },
  mutable: (path) => path === SERVICE_INDEX,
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
