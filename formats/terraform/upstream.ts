/**
 * Reads other registries by the two registry protocols. Their lists of versions name no addresses, so each archive is located by its own
 * download document. That document is never passed on, since its addresses would lead past Cairn and may be signed. The .json file beside
 * the archive keeps the rest, with the publisher's checksums, signature and keys unchanged.
 */

import type { UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type {
  DocumentSource,
  FileLocator,
  LocatedFile,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { objectsIn } from '../text/facts.js'
import { isObject, type JsonObject, parseJson, parseLongJson, stringIn, stringsIn } from '../text/json.js'
import { DISCOVERY } from './discovery.js'
import type { TerraformEntry } from './entry.js'
import { converterFor } from './mirrored-module.js'
import {
  COMMON_PLATFORM,
  kindOf,
  MOST_PLATFORMS,
  normalVersion,
  pathOf,
  storedFileAt,
  type TerraformFile,
  USUAL_PLATFORMS,
} from './name.js'
import type { ProviderRelease } from './release.js'
import { archiveSource } from './source.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const DISCOVERY_SECONDS = 600
const LIST = "The upstream's list of versions"
const MIRRORED_MODULE: TerraformEntry = { gaps: ["the configuration of an upstream's module is not read"] }

export const upstream: UpstreamProtocol = {
  whereToFind: 'It is https:// and the host with which the providers in .terraform.lock.hcl begin',
  probe: { entry: { paths: [DISCOVERY], pattern: /"(?:providers|modules)\.v1"/ } },
  listing: {
    locate: serviceOf,
    ask: (name, service) => (kindOf(name) ? { path: new URL(`${name}/versions`, service).href } : undefined),
    parse: parseVersions,
    packageOf: (path) => storedFileAt(path)?.package,
    unlisted: (path) => (isProviderArchive(path) ? undefined : storedFileAt(path)?.version),
    datedBy: (key) => [
      pathOf(
        kindOf(key.package) === 'modules'
          ? { ...key, ending: 'json' }
          : { ...key, platform: COMMON_PLATFORM, ending: 'zip' },
      ),
    ],
  },
  // Only the archives of providers are sure to come with the same bytes again.
  mayBeGenerated: (path) => !isProviderArchive(path),
  async locateFile(path, source) {
    const file = storedFileAt(path)
    if (!file) return undefined
    const folder = new URL(`${file.package}/`, await serviceOf(source, file.package)).href
    return file.platform ? locateProvider(file, folder, source) : locateModule(file, folder, source)
  },
}

function isProviderArchive(path: string): boolean {
  return path.endsWith('.zip') && storedFileAt(path)?.platform !== undefined
}

/** A repository of another product may have no discovery document. Its services are then at the usual paths. */
async function serviceOf({ base, read }: Pick<DocumentSource, 'base' | 'read'>, name = ''): Promise<URL> {
  const kind = kindOf(name) ?? 'providers'
  const document = await read(DISCOVERY, DISCOVERY_SECONDS)
  const service = urlIn((document && objectIn(document)[`${kind}.v1`]) ?? `../v1/${kind}/`, base + DISCOVERY)
  return new URL(service.endsWith('/') ? service : `${service}/`)
}

async function parseVersions(name: string, document: Uint8Array): Promise<UpstreamListing> {
  const told = await parseLongJson(document, LIST)
  const isModule = kindOf(name) === 'modules'
  const about = isModule && isObject(told) ? objectsIn(told.modules)[0] : told
  const listed = isObject(about) ? about.versions : undefined
  if (listed !== null && !Array.isArray(listed)) throw new RegistryError('invalid', `${LIST} has no field versions`)
  const budget = new Budget(LIST, { versions: 20_000, archives: 100_000 })
  const offers = new Map<string, OfferedVersion>()
  for (const item of (listed ?? []).filter(isObject)) {
    budget.spend('versions')
    if (pace.isDue) await pace.rest()
    const version = normalVersion(stringIn(item.version))
    if (version === undefined) continue
    const files = isModule ? [] : offeredArchives({ package: name, version }, objectsIn(item.platforms))
    budget.spend('archives', files.length)
    const protocols = stringsIn(item.protocols)
      .filter((one) => /^[\d.]{1,8}$/.test(one))
      .slice(0, 8)
    offers.set(version, {
      version,
      publishedAt: '',
      files,
      meta: JSON.stringify(isModule ? MIRRORED_MODULE : { protocols }),
    })
  }
  // Registries list versions in no fixed order, and an unchanged listing must lead to the same record.
  const { compare } = new Intl.Collator('en', { numeric: true })
  const versions = [...offers.values()].sort((a, b) => compare(a.version, b.version))
  return { created: BEGINNING, modified: '', meta: '', tags: {}, versions }
}

/** The protocol lets a list leave out the platforms. The download document then tells whether a usual one exists. */
function offeredArchives(key: VersionKey, listed: readonly JsonObject[]): UpstreamFile[] {
  const platforms = listed.slice(0, MOST_PLATFORMS).map(({ os, arch }) => `${stringIn(os)}_${stringIn(arch)}`)
  return [...new Set(platforms.length > 0 ? platforms : USUAL_PLATFORMS)]
    .map((platform) => pathOf({ ...key, platform, ending: 'zip' }))
    .filter(storedFileAt)
    .sort()
    .map((path) => ({ path, offered: true }))
}

async function locateProvider(
  { version, platform = '', ending }: TerraformFile,
  folder: string,
  source: FileLocator,
): Promise<LocatedFile | undefined> {
  const reply = await source.get(`${folder}${version}/download/${platform.replace('_', '/')}`)
  if (!reply) return undefined
  const told = objectIn(reply.body)
  const [url, shasum] = [urlIn(told.download_url, reply.url), stringIn(told.shasum).toLowerCase()]
  if (!/^[0-9a-f]{64}$/.test(shasum))
    throw new RegistryError('upstream', 'The upstream names no SHA-256 for the provider')
  if (ending === 'zip') return { url, promised: { sha256: shasum } }
  const keys = objectsIn(isObject(told.signing_keys) && told.signing_keys.gpg_public_keys)
  const [sums, signature] = await Promise.all(
    [told.shasums_url, told.shasums_signature_url].map(async (at) =>
      at ? source.get(urlIn(at, reply.url)) : undefined,
    ),
  )
  // OpenTofu's registry has providers without a signature, for which it names no keys.
  if (!sums || (!signature && keys.length > 0))
    throw new RegistryError('upstream', "The upstream lacks the provider's checksums or their signature")
  const release: ProviderRelease = {
    filename: stringIn(told.filename),
    shasum,
    sums: sums.body.toString(),
    signature: signature?.body.toString('base64') ?? '',
    keys,
  }
  // A release that is still being uploaded must not be recorded for good.
  if (!release.sums.toLowerCase().includes(shasum))
    throw new RegistryError('upstream', "The provider's checksums at the upstream do not name its archive")
  return { url, content: JSON.stringify(release) }
}

async function locateModule(
  file: TerraformFile,
  folder: string,
  source: FileLocator,
): Promise<LocatedFile | undefined> {
  const reply =
    (await source.get(`${folder}${file.version}/download`)) ?? (await source.get(`${folder}v${file.version}/download`))
  if (!reply) return undefined
  const address = reply.headers.get('x-terraform-get') ?? stringIn(objectIn(reply.body).location)
  const { url, ending, folder: inside, promised, forge } = archiveSource(address, reply.url)
  if (file.ending === 'json') return { url, content: JSON.stringify({ ending, folder: inside }) }
  if (file.ending !== ending) return undefined
  return { url, ...(promised && { promised }), convert: converterFor(ending, forge && { ...forge, get: source.get }) }
}

function objectIn(document: Uint8Array): JsonObject {
  const told = parseJson(document, "The upstream's answer")
  if (isObject(told)) return told
  throw new RegistryError('invalid', "The upstream's answer is no JSON object")
}

function urlIn(value: unknown, base: string): string {
  const url = typeof value === 'string' && URL.canParse(value, base) ? new URL(value, base) : undefined
  if (url && /^https?:$/.test(url.protocol)) return url.href
  throw new RegistryError('invalid', "The upstream's answer lacks an address with http or https")
}
