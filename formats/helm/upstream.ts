/** Reads classic chart repositories as upstreams. All charts are in index.yaml, with URLs that may lead to other hosts. */

import { RegistryError } from '../../protocol/errors.js'
import type { DocumentSource, UpstreamListing, UpstreamProtocol } from '../../protocol/format/upstream.js'
import type { OfferedVersion } from '../../protocol/kinds/listing.js'
import { pace } from '../../protocol/reading/pace.js'
import { isObject, parseJson } from '../text/json.js'
import { isoTime } from '../text/time.js'
import { isYamlObject, parseYaml, type YamlValue } from '../text/yaml.js'
import { upstreamEntryOf } from './entry.js'
import { INDEX } from './index-set.js'
import { type ChartMetadata, metadataOf } from './metadata.js'
import { archivePath, PROVENANCE_SUFFIX, provenancePath } from './name.js'

const BEGINNING = '1970-01-01T00:00:00.000Z'

interface OfferedChart {
  metadata: ChartMetadata
  offer: OfferedVersion
  url: string
}

export const upstream: UpstreamProtocol = {
  whereToFind: 'The address that the documentation of a chart gives to “helm repo add”',
  replacesFiles: true,
  listing: {
    ask: () => ({ path: INDEX }),
    parts: chartsIn,
    parse: parseCharts,
    packageOf: (path) => /^([^/]+)\/[^/]+\.tgz(?:\.prov)?$/.exec(path)?.[1],
    // Indexes do not say which charts have a provenance file.
    unlisted: (path) => /^([^/]+)\/\1-([^/]+)\.tgz\.prov$/.exec(path)?.[2],
  },
}

async function parseCharts(name: string, part: Uint8Array, source: DocumentSource): Promise<UpstreamListing> {
  const charts = new Map<string, OfferedChart>()
  for (const version of versionsIn(part)) {
    if (pace.isDue) await pace.rest()
    const chart = offered(name, version, source.base)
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
function offered(name: string, entry: YamlValue, base: string): OfferedChart | undefined {
  if (!isYamlObject(entry) || entry.removed === 'true') return undefined
  const [first] = Array.isArray(entry.urls) ? entry.urls : []
  if (typeof first !== 'string' || !URL.canParse(first, base)) return undefined
  const metadata = metadataIn(entry)
  if (metadata?.name !== name) return undefined
  const url = new URL(first, base)
  const [, sha256] = /^(?:sha256:)?([0-9a-f]{64})$/.exec(typeof entry.digest === 'string' ? entry.digest : '') ?? []
  const promised = sha256 === undefined ? {} : { promised: { sha256 } }
  // Some indexes refer to OCI registries, which clients ask themselves, or through a mirror (mirrored.ts).
  const isHere = url.protocol === 'https:' || url.protocol === 'http:'
  const offer: OfferedVersion = {
    version: metadata.version,
    publishedAt: isoTime(entry.created) ?? '',
    files: isHere ? [{ path: archivePath(metadata), offered: true, ...promised }] : [],
    meta: upstreamEntryOf(metadata, isHere ? undefined : url.href),
  }
  return { metadata, offer, url: url.href }
}

function metadataIn(entry: YamlValue): ChartMetadata | undefined {
  try {
    return isYamlObject(entry) ? metadataOf({ ...entry, apiVersion: entry.apiVersion || 'v1' }) : undefined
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

const BRACE = 0x7b

/**
 * Divides an index.yaml into its charts: each part is a JSON list, or the lines below the name. An index may have tens of megabytes, and a
 * YAML parser manages two a second, so the text is cut by its indentation: YAML demands that the inside of a value is indented more deeply
 * than its beginning. Throws `invalid`.
 */
export function* chartsIn(index: Uint8Array): Generator<readonly [name: string, part: Uint8Array]> {
  if (index[0] === BRACE) {
    const document = parseJson(index, 'The index')
    const entries = isObject(document) ? document.entries : undefined
    if (!isObject(entries)) throw noIndex()
    for (const [name, versions] of Object.entries(entries)) yield [name, Buffer.from(JSON.stringify(versions))]
    return
  }
  const text = Buffer.from(index.buffer, index.byteOffset, index.byteLength).toString('utf8')
  const start = /^entries:[^\S\n]*(?:\{\}[^\S\n]*)?(?:#.*)?\r?\n/m.exec(text)
  if (!start) throw noIndex()
  const rest = text.slice(start.index + start[0].length)
  const end = rest.search(/^[^\s#]/m)
  const entries = end < 0 ? rest : rest.slice(0, end)
  const [indent = ''] = /^ +(?=[^\s#-])/m.exec(entries) ?? []
  if (indent === '') return
  const heads = [...entries.matchAll(new RegExp(`^ {${indent.length}}(?=[^\\s#-])(.+?):(?=\\s).*\\r?\\n?`, 'gm'))]
  for (const [i, head] of heads.entries()) {
    const part = entries.slice(head.index + head[0].length, heads[i + 1]?.index)
    yield [(head[1] ?? '').replace(/^(['"])(.*)\1$/, '$2'), Buffer.from(part)]
  }
}

/** The versions in the part of a chart. One that cannot be read is null: Helm skips those, and the caller may pause. */
export function* versionsIn(part: Uint8Array): Generator<YamlValue> {
  const text = Buffer.from(part).toString('utf8')
  if (text.startsWith('[')) {
    const versions = parseJson(text, 'The index')
    if (Array.isArray(versions)) for (const version of versions) yield asTexts(version)
    return
  }
  const [dash = ''] = /^ *- /m.exec(text) ?? []
  const items = dash === '' ? [] : text.split(new RegExp(`^ {${dash.length - 2}}- `, 'm')).slice(1)
  for (const item of items) {
    try {
      yield parseYaml(' '.repeat(dash.length) + item, 'A version in the index')
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      yield null
    }
  }
}

function asTexts(value: unknown): YamlValue {
  if (Array.isArray(value)) return value.map(asTexts)
  if (isObject(value)) return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, asTexts(each)]))
  return value === null || value === undefined ? null : String(value)
}

function noIndex(): RegistryError {
  return new RegistryError('invalid', 'The document is no index of charts')
}
