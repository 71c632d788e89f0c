/** A container registry with one image of random layers under every name. It counts what it sends. */

import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { gunzipSync } from 'node:zlib'
import { digestOf } from '../../test/support/oci-registry.js'
import { tgz } from '../load/tar.js'
import { freePort } from './ports.js'
import type { Rig } from './rig.js'

export interface ImageRegistry {
  url: string
  /** Bytes of the manifest, the configuration and the layers. */
  size: number
  /** Bytes of all bodies so far. */
  sent: number
  /** Paths of all requests so far. */
  asked: string[]
}

export const MANIFEST = 'application/vnd.oci.image.manifest.v1+json'
const PUSHED = 'Wed, 01 Jan 2020 00:00:00 GMT'

/** An image with layers of these sizes. `blobs`: its configuration and its layers. */
export function randomImage(layerBytes: readonly number[]): { manifest: Buffer; blobs: Buffer[] } {
  return imageOf(layerBytes.map((size, i) => tgz([{ path: `layer-${i}`, content: randomBytes(size) }], 0)))
}

/** Takes layers that are compressed with gzip. */
export function imageOf(layers: readonly Buffer[]): { manifest: Buffer; blobs: Buffer[] } {
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch
  const rootfs = { type: 'layers', diff_ids: layers.map((layer) => digestOf(gunzipSync(layer))) }
  const config = Buffer.from(JSON.stringify({ architecture, os: 'linux', rootfs }))
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: MANIFEST,
      config: descriptor(config, 'config.v1+json'),
      layers: layers.map((layer) => descriptor(layer, 'layer.v1.tar+gzip')),
    }),
  )
  return { manifest, blobs: [config, ...layers] }
}

export async function startImageRegistry(rig: Rig, layerBytes: readonly number[]): Promise<ImageRegistry> {
  const { manifest, blobs } = randomImage(layerBytes)
  const parts = [manifest, ...blobs]
  const byDigest = new Map(parts.map((part) => [digestOf(part), part]))
  const port = await freePort()
  const size = parts.reduce((sum, part) => sum + part.length, 0)
  const registry: ImageRegistry = { url: `http://127.0.0.1:${port}`, size, sent: 0, asked: [] }
  const server = createServer(({ url = '', method }, response) => {
    const [path = ''] = url.split('?')
    registry.asked.push(path)
    const digest = path.endsWith('/manifests/latest') ? digestOf(manifest) : path.slice(path.lastIndexOf('/') + 1)
    const body = byDigest.get(digest)
    if (!body) return void response.writeHead(path === '/v2/' ? 200 : 404).end()
    if (method !== 'HEAD') registry.sent += body.length
    const type = body === manifest ? MANIFEST : 'application/octet-stream'
    response.setHeader('last-modified', PUSHED)
    response.writeHead(200, { 'content-type': type, 'content-length': body.length, 'docker-content-digest': digest })
    response.end(body)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  rig.onClose(async () => server.close().closeAllConnections())
  return registry
}

function descriptor(bytes: Buffer, type: string): object {
  return { mediaType: `application/vnd.oci.image.${type}`, digest: digestOf(bytes), size: bytes.length }
}
