/**
 * The record (`meta`) of a chart's version: that of an OCI manifest (oci/entry.ts) with the chart's metadata. Versions from an upstream's
 * index have the metadata alone.
 *
 *     {"mediaType": "…", "size": 1234, "references": ["sha256:…"], "chart": {"name": "…", "version": "…", …}}
 */
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { entryOf } from '../oci/entry.js'
import type { ParsedManifest } from '../oci/manifest.js'
import type { ChartMetadata } from './metadata.js'
import { archivePath } from './name.js'

/** A chart as index.yaml and the API describe it. */
export interface ListedChart extends ChartMetadata {
  /** Relative to the URL of the repository. */
  urls: string[]
  /** ISO 8601. */
  created: string
  /** SHA-256 of the archive. An upstream may not tell it. */
  digest?: string
}

export function chartEntryOf(manifest: ParsedManifest, size: number, chart: ChartMetadata): string {
  return JSON.stringify({ ...JSON.parse(entryOf(manifest, size)), chart })
}

/**
 * `url`: the address of a chart that only an OCI registry elsewhere has. `place`: how many other builds of the same version the upstream
 * lists before this one.
 */
export function upstreamEntryOf(chart: ChartMetadata, url: string | undefined, place: number): string {
  return JSON.stringify({ chart, url, place: place || undefined })
}

export function placeIn(meta: string): number {
  return meta.includes('"place":') ? ((JSON.parse(meta) as { place?: number }).place ?? 0) : 0
}

/** Undefined for versions of other kinds, such as signatures. */
export function chartIn(meta: string): ChartMetadata | undefined {
  // Only chartEntryOf and the reader of upstreams write these records.
  return (JSON.parse(meta || '{}') as { chart?: ChartMetadata }).chart
}

/** Undefined unless clients can download the version: a manifest that another one has replaced has no archive. */
export function listedChart({ meta, files, publishedAt }: VersionRecord): ListedChart | undefined {
  const { chart, url: elsewhere } = JSON.parse(meta || '{}') as { chart?: ChartMetadata; url?: string }
  if (chart && elsewhere !== undefined) return { ...chart, urls: [elsewhere], created: publishedAt }
  const path = chart && archivePath(chart)
  const archive = files.find((file) => file.path === path)
  if (!chart || !archive) return undefined
  const digest = 'offered' in archive ? archive.promised?.sha256 : archive.digest
  const url = archive.path.split('/').map(encodeURIComponent).join('/').replaceAll('%2B', '+')
  return { ...chart, urls: [url], created: publishedAt, ...(digest === undefined ? {} : { digest }) }
}
