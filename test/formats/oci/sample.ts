/** The sample package of OCI, and how each route is asked for it. */
import { createHash } from 'node:crypto'
import { post, put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

const IMAGE = 'application/vnd.oci.image.manifest.v1+json'
const descriptor = (bytes: Buffer, mediaType: string) => ({ mediaType, digest: digestOf(bytes), size: bytes.length })

const manifestOf = (name: string) =>
  JSON.stringify({
    schemaVersion: 2,
    mediaType: IMAGE,
    config: descriptor(layerOf(name), 'application/vnd.oci.image.config.v1+json'),
    layers: [descriptor(layerOf(name), 'application/vnd.oci.image.layer.v1.tar')],
  })

const UPLOAD = '0b7f6c1e-1111-4111-8111-111111111111'

export const digestOf = (bytes: Uint8Array | string) => `sha256:${createHash('sha256').update(bytes).digest('hex')}`
export const layerOf = (name: string) => Buffer.from(`layer of ${name}`)

export const sample: SamplePackage = {
  publish: (name) => [
    post(`/v2/${name}/blobs/uploads/?digest=${digestOf(layerOf(name))}`, layerOf(name)),
    put(`/v2/${name}/manifests/latest`, manifestOf(name), { 'content-type': IMAGE }),
  ],
  file: (name) => `/v2/${name}/blobs/${digestOf(layerOf(name))}`,
  label: (name) => `${name} latest`,
}

export const routes: RouteFacts = {
  parameters: (name) => ({ name, digest: digestOf(layerOf(name)), reference: 'latest', id: UPLOAD }),
  traits: {
    'GET /v2/_catalog': { need: 'list', open: 'names the images that the asker may read' },
    'GET /v2/:name*/blobs/uploads/:id': { need: 'write' },
    'DELETE /v2/:name*/blobs/uploads/:id': { need: 'write' },
    'GET /v2/': { open: 'says that this is a registry, and asks for credentials' },
    'GET /v2': { open: 'says that this is a registry, and asks for credentials' },
    'GET /v2/_token': { open: 'makes somebody known by credentials' },
    'POST /v2/_token': { open: 'makes somebody known by credentials' },
    'GET /service/token': { open: 'makes somebody known by credentials' },
    'POST /service/token': { open: 'makes somebody known by credentials' },
    'GET /v2/:name*/referrers/:digest': { empty: 'the list is empty if the manifest does not exist' },
    // An image without versions still has a list of tags.
    'GET /v2/:name*/tags/list': { shows: '"latest"' },
  },
  amendments(name) {
    const path = `/v2/${name}/manifests/latest`
    const config = descriptor(layerOf(name), 'application/x-other')
    const withoutLayers = JSON.stringify({ schemaVersion: 2, mediaType: IMAGE, layers: [], config })
    return [put(path, withoutLayers, { 'content-type': IMAGE }), { method: 'DELETE', path }]
  },
  emptyReply: (name) => JSON.stringify({ name, tags: [] }),
  // The blobs of an image are uploaded before it.
  notViews: /\/blobs\//,
}
