/**
 * Reads other registries by the two registry protocols. Their lists of versions name no addresses, so each archive is located by its own
 * download document. That document is never passed on, since its addresses would lead past Cairn and may be signed. The .json file beside
 * the archive keeps the rest.
 */

import type { UpstreamFile } from '../../protocol/contract/records/files.js'
import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type {
  DatingDocument,
  DocumentSource,
  FileLocator,
  LocatedFile,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { fieldsIn, objectsIn, textOr } from '../text/facts.js'
import { isObject, type JsonObject, parseLongJson, stringIn, stringsIn } from '../text/json.js'
import { plausibleTime } from '../text/time.js'
import { checkedOutModule } from './checked-out-module.js'
import { DISCOVERY } from './discovery.js'
import type { TerraformEntry } from './entry.js'
import { converterFor, recompressed } from './mirrored-module.js'
import { locateProvider } from './mirrored-provider.js'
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
import { findArchive } from './source-lookup.js'
import { objectIn, urlIn } from './upstream-answer.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
const DISCOVERY_SECONDS = 600
const LIST = "The upstream's list of versions"
const MOST_WARNINGS = 20
const LONGEST_NOTICE = 2000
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
  mutable: describesProvider,
  describesVersion: describesProvider,
  dateBeside,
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

/** A registry mends keys and signatures after a release. */
function describesProvider(path: string): boolean {
  return path.endsWith('.json') && storedFileAt(path)?.platform !== undefined
}

/** Beyond the protocol, HashiCorp's registry has a document about each version of a module, with the time at which it took the version in. */
function dateBeside(path: string): DatingDocument | undefined {
  const file = storedFileAt(path)
  if (!file || file.platform) return undefined
  const read = (document: Uint8Array) => plausibleTime(fieldsIn(Buffer.from(document).toString()).published_at)
  return { path: `v1/modules/${file.package}/${file.version}`, read }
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
      meta: JSON.stringify(isModule ? { ...MIRRORED_MODULE, deprecation: deprecationIn(item) } : { protocols }),
    })
  }
  // Registries list versions in no fixed order, and an unchanged listing must lead to the same record.
  const { compare } = new Intl.Collator('en', { numeric: true })
  const versions = [...offers.values()].sort((a, b) => compare(a.version, b.version))
  const warnings = stringsIn(isObject(about) && about.warnings)
    .slice(0, MOST_WARNINGS)
    .map((one) => one.slice(0, LONGEST_NOTICE))
  const meta = warnings.length > 0 ? JSON.stringify({ warnings }) : ''
  return { created: BEGINNING, modified: '', meta, tags: {}, versions }
}

function deprecationIn({ deprecation }: JsonObject): TerraformEntry['deprecation'] {
  if (!isObject(deprecation)) return undefined
  return {
    reason: textOr(deprecation.reason, LONGEST_NOTICE) ?? '',
    link: textOr(deprecation.link, LONGEST_NOTICE) ?? '',
  }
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

async function locateModule(
  file: TerraformFile,
  folder: string,
  source: FileLocator,
): Promise<LocatedFile | undefined> {
  const reply =
    (await source.get(`${folder}${file.version}/download`)) ?? (await source.get(`${folder}v${file.version}/download`))
  if (!reply) return undefined
  const address = reply.headers.get('x-terraform-get') ?? stringIn(objectIn(reply.body).location)
  const {
    url,
    ending,
    folder: inside,
    promised,
    forge,
    compression,
    top,
  } = await findArchive(address, reply.url, source.get)
  if (file.ending === 'json') return { url, content: JSON.stringify({ ending, folder: inside }) }
  if (file.ending !== ending) return undefined
  const convert = compression
    ? recompressed(compression)
    : converterFor(ending, forge && { ...forge, get: source.get }, top)
  if (!forge) return { url, ...(promised && { promised }), convert }
  const instead = async () => {
    const content = await checkedOutModule(source.get, forge)
    return content && { content, convert: converterFor(ending, undefined, top ?? '*') }
  }
  return { url, convert, instead }
}
