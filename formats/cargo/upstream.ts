/**
 * Reads other cargo registries as upstreams. Each line in a crate's index file becomes a version's record unchanged. The template in the
 * upstream's config.json gives the download URLs, and the index lines give the checksums.
 */

import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type {
  DocumentSource,
  FileLocator,
  LocatedFile,
  UpstreamListing,
  UpstreamProtocol,
} from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { factsOf, fieldsIn } from '../text/facts.js'
import { isObject, parseJson } from '../text/json.js'
import { linkFrom } from '../text/link.js'
import { plausibleTime } from '../text/time.js'
import { readCargoToml } from './crate.reader.js'
import { cratePath, idOf, indexFolder, indexPath } from './name.js'

/** Old crates have names and versions that could not be published today. These patterns accept whatever fits into a path. */
const NAME = /^[a-z0-9_-]{1,64}$/
const VERSION = /^[A-Za-z0-9][A-Za-z0-9.+-]{0,149}$/
const CHECKSUM = /^[0-9a-f]{64}$/
/** Several times the largest number of versions of any public crate. Further lines are ignored. */
const MAX_LINES = 100_000
const CONFIG_SECONDS = 3600
const INDEX_BYTES = 16 * 1024 * 1024
const BEGINNING = '1970-01-01T00:00:00.000Z'

export const upstream: UpstreamProtocol = {
  factsIn: async ({ entry }) => {
    const bytes = await entry(/^[^/]+\/Cargo\.toml$/)
    return factsOf({ licence: bytes && (await readCargoToml(bytes, undefined, { client: 'upstreams' })).licence })
  },
  whereToFind: 'https:// and the host that a folder in ~/.cargo/registry/index is named after',
  probe: { entry: { paths: ['config.json'], pattern: /"dl"\s{0,9}:\s{0,9}"/, isRequired: () => true } },
  listing: {
    ask: (name) => (NAME.test(name) ? { path: indexPath(name) } : undefined),
    parse: (name, document, source) => parseIndex(name, document, source),
    packageOf,
  },
  locateElsewhere: afterMove,
  // Registries have a crate at `crates/NAME/NAME-VERSION.crate`, or at `crates/NAME/VERSION/download`.
  versionAt: ({ pathname }) => {
    const found = /\/crates\/([\w-]{1,64})\/(?:\1-([^/]{1,200})\.crate|([^/]{1,200})\/download)$/.exec(
      pathname.replaceAll('%2B', '+'),
    )
    return found ? { package: idOf(found[1] ?? ''), version: found[2] ?? found[3] ?? '' } : undefined
  },
}

function packageOf(path: string): string | undefined {
  const [id = '', file = '', more] = path.split('/')
  const name = file.slice(0, id.length)
  const isCrate = more === undefined && idOf(name) === id && /^-.+\.crate$/.test(file.slice(id.length))
  return isCrate && NAME.test(name.toLowerCase()) ? name.toLowerCase() : undefined
}

/** A registry that moves its crates changes only its config.json, so the addresses in the listings of unchanged crates go out of date. */
async function* afterMove(path: string, locator: FileLocator): AsyncGenerator<LocatedFile, void, undefined> {
  const name = packageOf(path)
  const index = name && (await locator.get(new URL(indexPath(name), locator.base).href, undefined, INDEX_BYTES))
  const url = index && (await parseIndex(name, index.body, locator, 0)).urls?.get(path)
  if (url && url !== (await locator.listedUrls?.())?.[path]) yield { url }
}

/** Skips lines that describe no version of this crate, as cargo does. Takes the last line of a version. Throws `upstream`. */
export async function parseIndex(
  name: string,
  document: Uint8Array,
  upstreamAsked: ConfigSource,
  configSeconds = CONFIG_SECONDS,
): Promise<UpstreamListing> {
  const lines = new TextDecoder()
    .decode(document)
    .split('\n', MAX_LINES)
    .filter((line) => line.trim() !== '')
  const entries = new Map<string, Entry>()
  for (const line of lines) {
    if (pace.isDue) await pace.rest()
    const entry = readEntry(name, line.trim())
    if (entry) entries.set(entry.version, entry)
  }
  if (lines.length > 0 && entries.size === 0)
    throw new RegistryError('upstream', `The upstream's answer is not about ${name}`)
  const locate = await downloadUrls(upstreamAsked, configSeconds)
  const versions = [...entries.values()].map(({ offer }) => offer)
  const urls = [...entries.values()].map(({ path, ...entry }): [string, string] => [path, locate(entry)])
  const times = versions.map(({ publishedAt }) => publishedAt).filter((time) => time !== '')
  return {
    created: times.sort()[0] ?? BEGINNING,
    modified: '',
    meta: '',
    tags: {},
    versions,
    urls: new Map(urls),
  }
}

type ConfigSource = Pick<DocumentSource, 'base' | 'read'>

interface Crate {
  name: string
  version: string
  checksum: string
}

interface Entry extends Crate {
  path: string
  offer: OfferedVersion
}

function readEntry(expected: string, line: string): Entry | undefined {
  const { name, vers: version, cksum: checksum, pubtime } = fieldsIn(line)
  if (typeof name !== 'string' || name.toLowerCase() !== expected) return undefined
  if (typeof version !== 'string' || !VERSION.test(version)) return undefined
  if (typeof checksum !== 'string' || !CHECKSUM.test(checksum)) return undefined
  const path = cratePath(name, version)
  const files = [{ path, offered: true as const, promised: { sha256: checksum } }]
  return {
    name,
    version,
    checksum,
    path,
    offer: { version, publishedAt: plausibleTime(pubtime) ?? '', files, meta: line },
  }
}

/**
 * The download URLs: the `dl` template from the upstream's config.json, with the markers that the Cargo book lists. A template without
 * markers is a prefix.
 */
async function downloadUrls(upstreamAsked: ConfigSource, maxAgeSeconds: number): Promise<(crate: Crate) => string> {
  const base = new URL(upstreamAsked.base)
  const found = await upstreamAsked.read('config.json', maxAgeSeconds)
  const config = found && parseJson(found, "The upstream's config.json")
  if (!isObject(config) || typeof config.dl !== 'string' || !linkFrom(base, config.dl.replace(MARKER, 'x')))
    throw new RegistryError('upstream', `The upstream ${base.host} does not say where its crates are`)
  const template = config.dl.search(MARKER) < 0 ? `${config.dl}/{crate}/{version}/download` : config.dl
  return ({ name, version, checksum }) => {
    const values: Record<string, string> = {
      crate: name,
      version,
      prefix: indexFolder(name),
      lowerprefix: indexFolder(name.toLowerCase()),
      'sha256-checksum': checksum,
    }
    return template.replace(MARKER, (whole, marker: string) => values[marker] ?? whole)
  }
}

const MARKER = /\{(crate|version|prefix|lowerprefix|sha256-checksum)\}/g
