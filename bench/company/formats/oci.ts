/** An image as `docker push` leaves it: a base layer that all images share, a layer of its own, a configuration, a manifest and a tag. */
import { createHash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { entryOf } from '../../../formats/oci/entry.js'
import { parseManifest } from '../../../formats/oci/manifest.js'
import { blobPath, blobsOf, manifestPath } from '../../../formats/oci/name.js'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { StoredBlob } from '../../../protocol/contract/records/files.js'
import { tgz } from '../../load/tar.js'
import { versionName } from '../plan.js'
import { filler, type VersionMaker } from './maker.js'

export const IMAGE_MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
const CONFIG = 'application/vnd.oci.image.config.v1+json'
const LAYER = 'application/vnd.oci.image.layer.v1.tar+gzip'

export const ociMaker: VersionMaker = {
  documentPath: ({ repository, name }) => `/v2/${repository.key}/${name}/tags/list`,
  filePath: ({ repository, name }, version) => `/v2/${repository.key}/${name}/manifests/${version}`,

  async publish(planned, store) {
    const { version: tag, publishedAt } = planned
    const { name } = planned.package
    const layers = [layerOf('etc/os-release', 'ID=example\n'), layerOf('app/data.txt', filler(planned, 1600))]
    const rootfs = { type: 'layers', diff_ids: layers.map((layer) => digestOf(gunzipSync(layer))) }
    const config = { created: publishedAt, architecture: 'amd64', os: 'linux', config: { Cmd: ['/app/run'] }, rootfs }
    const configBytes = Buffer.from(JSON.stringify(config))
    const bytes = Buffer.from(
      JSON.stringify({
        schemaVersion: 2,
        mediaType: IMAGE_MANIFEST,
        config: descriptorOf(CONFIG, configBytes),
        layers: layers.map((layer) => descriptorOf(LAYER, layer)),
      }),
    )
    const sent = [...layers.slice(tag === versionName(0) ? 0 : 1), configBytes]
    const [stored, blobs] = await Promise.all([store(bytes, []), Promise.all(sent.map((blob) => store(blob, [])))])
    const version = digestOf(bytes)
    const files = [{ path: manifestPath(name, version), ...stored }]
    const meta = entryOf(parseManifest(bytes, IMAGE_MANIFEST), bytes.length, config)
    return [
      ...blobs.map((blob) => blobStep(name, blob, publishedAt)),
      { kind: 'publish', manifest: { package: name, version, files, meta, publishedAt } },
      { kind: 'tag', package: name, tag, version },
    ]
  },
}

function blobStep(image: string, stored: StoredBlob, publishedAt: string): Step {
  const version = `sha256:${stored.digest}`
  const files = [{ path: blobPath(image, version), ...stored }]
  return { kind: 'publish', manifest: { package: blobsOf(image), version, files, meta: '{}', publishedAt } }
}

function layerOf(path: string, text: string): Buffer {
  return tgz([{ path, content: Buffer.from(text) }])
}

function descriptorOf(mediaType: string, bytes: Buffer) {
  return { mediaType, digest: digestOf(bytes), size: bytes.length }
}

function digestOf(bytes: Buffer): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`
}
