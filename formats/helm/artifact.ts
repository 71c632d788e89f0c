/**
 * The config and the manifest that `helm push` makes for a chart, byte for byte, so that a chart has the same digests however it was
 * uploaded.
 */
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { ReadChart } from './archive.js'
import { type ChartMetadata, goJson } from './metadata.js'

export const MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
export const CONFIG = 'application/vnd.cncf.helm.config.v1+json'
export const ARCHIVE = 'application/vnd.cncf.helm.chart.content.v1.tar+gzip'
/** Written by early versions of Helm 3. */
export const OLD_ARCHIVE = 'application/tar+gzip'
export const PROVENANCE = 'application/vnd.cncf.helm.chart.provenance.v1.prov'

const PREFIX = 'org.opencontainers.image.'

type Content = Pick<StoredBlob, 'digest' | 'size'>

export function configOf(metadata: ChartMetadata): Buffer {
  return Buffer.from(goJson(metadata))
}

export function manifestOf(
  { metadata, packedAt }: ReadChart,
  blobs: { config: Content; archive: Content; provenance?: Content | undefined },
): Buffer {
  const { config, archive, provenance } = blobs
  const layers = [descriptor(ARCHIVE, archive), ...(provenance ? [descriptor(PROVENANCE, provenance)] : [])]
  return Buffer.from(
    goJson({
      schemaVersion: 2,
      config: descriptor(CONFIG, config),
      layers: layers.sort((a, b) => (a.digest < b.digest ? -1 : 1)),
      annotations: annotationsOf(metadata, packedAt),
    }),
  )
}

function descriptor(mediaType: string, { digest, size }: Content): { mediaType: string; digest: string; size: number } {
  return { mediaType, digest: `sha256:${digest}`, size }
}

function annotationsOf(chart: ChartMetadata, created: string): Record<string, string> {
  const { description, name, version, home, sources, maintainers = [], annotations } = chart
  const own = {
    description,
    title: name,
    version,
    url: home,
    created,
    source: sources?.[0],
    authors: maintainers
      .map((each) => (each.name ?? '') + (each.email === undefined ? '' : ` (${each.email})`))
      .join(', '),
  }
  const all = Object.entries(own).flatMap(([key, value]): [string, string][] =>
    value === undefined || value.trim() === '' ? [] : [[PREFIX + key, value]],
  )
  const chosen = Object.entries(annotations ?? {}).filter(
    ([key]) => ![`${PREFIX}title`, `${PREFIX}version`].includes(key),
  )
  return Object.fromEntries([...new Map([...all, ...chosen])].sort(([a], [b]) => (a < b ? -1 : 1)))
}
