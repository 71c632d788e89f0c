/** Reads classic chart repositories as upstreams. All charts are in index.yaml, with URLs that may lead to other hosts. */

import type { OfferedVersion } from '../../protocol/contract/records/listing.js'
import type { DocumentSource, UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { plausibleTime } from '../text/time.js'
import { isYamlObject, type YamlObject, type YamlValue } from '../text/yaml.js'
import { upstreamEntryOf } from './entry.js'
import { chartsIn, versionsIn } from './index-parts.js'
import { INDEX } from './index-set.js'
import { type ChartMetadata, metadataOf } from './metadata.js'
import { archivePath, PROVENANCE_SUFFIX, provenancePath } from './name.js'
import { withoutBuild } from './version.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'
/** Helm takes more names than an upload may have. */
const NAME = /^[\p{L}\p{N}_][\p{L}\p{N}._+~-]{0,249}$/u

interface OfferedChart {
  metadata: ChartMetadata
  offer: OfferedVersion
  url: string
}

export const upstream: UpstreamProtocol = {
  whereToFind: 'The address that the documentation of a chart gives to “helm repo add”',
  probe: { entry: { paths: [INDEX], pattern: /^(?:apiVersion|entries):|"entries"/m, isRequired: () => true } },
  replacesFiles: true,
  listing: {
    ask: () => ({ path: INDEX }),
    parts: chartsIn,
    parse: parseCharts,
    // On a plain web server, `created` is what the publisher's `helm repo index` wrote.
    hasDeclaredDates: true,
    packageOf: (path) => /^([^/]+)\/[^/]+\.tgz(?:\.prov)?$/.exec(path)?.[1],
    // Indexes do not say which charts have a provenance file.
    unlisted: (path) => /^([^/]+)\/\1-([^/]+)\.tgz\.prov$/.exec(path)?.[2],
  },
}

async function parseCharts(name: string, part: Uint8Array, source: DocumentSource): Promise<UpstreamListing> {
  const charts = new Map<string, OfferedChart>()
  const builds = new Map<string, number>()
  for await (const entry of versionsIn(part)) {
    const release = withoutBuild(isYamlObject(entry) ? String(entry.version) : '')
    const place = builds.get(release) ?? 0
    builds.set(release, place + 1)
    const chart = offered(name, entry, source.base, place)
    if (chart && !charts.has(chart.metadata.version)) charts.set(chart.metadata.version, chart)
  }
  const urls = [...charts.values()].flatMap(({ metadata, offer, url }): [string, string][] =>
    offer.files.length === 0
      ? []
      : [
          [archivePath(metadata), url],
          [provenancePath(metadata), withSuffix(url)],
        ],
  )
  const versions = [...charts.values()]
    .map(({ offer }) => offer)
    .sort((a, b) => (a.publishedAt < b.publishedAt ? -1 : Number(a.publishedAt > b.publishedAt)))
  const created = versions.find(({ publishedAt }) => publishedAt !== '')?.publishedAt ?? BEGINNING
  return { created, modified: versions.at(-1)?.publishedAt ?? '', meta: '', tags: {}, versions, urls: new Map(urls) }
}

/** Undefined for an entry that Helm would not use either. */
function offered(name: string, entry: YamlValue, base: string, place: number): OfferedChart | undefined {
  if (!isYamlObject(entry) || !entry.name) return undefined
  const [first] = Array.isArray(entry.urls) ? entry.urls : []
  if (typeof first !== 'string' || !URL.canParse(first, base)) return undefined
  // Helm finds a chart by its key in the index, whatever the entry calls it.
  const metadata = metadataIn({ ...entry, name })
  if (!metadata) return undefined
  const url = new URL(first, base)
  const [, sha256] = /^(?:sha256:)?([0-9a-f]{64})$/.exec(typeof entry.digest === 'string' ? entry.digest : '') ?? []
  const promised = sha256 === undefined ? {} : { promised: { sha256 } }
  // Some indexes refer to OCI registries, which clients ask themselves, or through a mirror (mirrored.ts).
  const isHere = url.protocol === 'https:' || url.protocol === 'http:'
  const offer: OfferedVersion = {
    version: metadata.version,
    publishedAt: plausibleTime(entry.created) ?? '',
    files: isHere ? [{ path: archivePath(metadata), offered: true, ...promised }] : [],
    meta: upstreamEntryOf(metadata, isHere ? undefined : url.href, place),
  }
  return { metadata, offer, url: url.href }
}

function metadataIn(entry: YamlObject): ChartMetadata | undefined {
  try {
    return metadataOf({ ...entry, apiVersion: entry.apiVersion || 'v1' }, NAME)
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}

export function withSuffix(url: string): string {
  const prov = new URL(url)
  prov.pathname += PROVENANCE_SUFFIX
  return prov.href
}
