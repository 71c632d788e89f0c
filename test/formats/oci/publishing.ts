import type { PublishingCases } from '../kit-parts/publishing.js'
import { post, put } from '../kit-parts/request.js'
import { bareFiles } from './bare-files.js'
import { imageOf } from './images.js'
import { digestOf } from './sample.js'

const IMAGE = 'application/vnd.oci.image.manifest.v1+json'
const CONFIG = Buffer.from('{}')
const descriptor = (bytes: Buffer | string, mediaType: string) => ({
  mediaType,
  digest: digestOf(bytes),
  size: bytes.length,
})
const LAYER = 'a layer'

export const publishing: PublishingCases = {
  facts() {
    const config = JSON.stringify({
      os: 'linux',
      architecture: 'arm64',
      variant: 'v8',
      config: { Labels: { 'org.opencontainers.image.licenses': 'MIT' } },
    })
    const image = JSON.stringify({
      schemaVersion: 2,
      mediaType: 'application/vnd.oci.image.manifest.v1+json',
      config: descriptor(config, 'application/vnd.oci.image.config.v1+json'),
      layers: [descriptor(LAYER, 'application/vnd.oci.image.layer.v1.tar')],
      annotations: { 'org.opencontainers.image.source': 'https://code.test/team/image' },
    })
    return {
      publish: [
        post(`/v2/team/tool/blobs/uploads/?digest=${digestOf(config)}`, config),
        post(`/v2/team/tool/blobs/uploads/?digest=${digestOf(LAYER)}`, LAYER),
        put('/v2/team/tool/manifests/1.0', image, { 'content-type': 'application/vnd.oci.image.manifest.v1+json' }),
      ],
      package: 'team/tool',
      version: '1.0',
      facts: {
        licence: 'MIT',
        links: { homepage: null, source: 'https://code.test/team/image', issues: null, documentation: null },
        platforms: ['linux/arm64/v8'],
        layers: [{ digest: digestOf(LAYER), size: LAYER.length, media_type: 'application/vnd.oci.image.layer.v1.tar' }],
      },
    }
  },
  crowd: {
    // All images share their configuration, and refer to one subject.
    publish: (name, i) => {
      const layer = Buffer.from(`layer ${i}`)
      const manifest = {
        schemaVersion: 2,
        mediaType: IMAGE,
        config: descriptor(CONFIG, 'application/vnd.oci.image.config.v1+json'),
        layers: [descriptor(layer, 'application/vnd.oci.image.layer.v1.tar')],
        subject: descriptor(Buffer.from(name), IMAGE),
      }
      return [
        ...[CONFIG, layer].map((body) => post(`/v2/${name}/blobs/uploads/?digest=${digestOf(body)}`, body)),
        put(`/v2/${name}/manifests/build-${i}`, JSON.stringify(manifest), { 'content-type': IMAGE }),
        put(`/v2/${name}/manifests/latest`, JSON.stringify(manifest), { 'content-type': IMAGE }),
      ]
    },
    list: (name, read) => read(`/v2/${name}/tags/list`),
    listed: () => /"build-\d+"/g,
    others: () => ['/v2/_catalog'],
  },
  returning() {
    const layer = Buffer.from('{"os":"linux"}')
    const config = {
      mediaType: 'application/vnd.oci.image.config.v1+json',
      digest: digestOf(layer),
      size: layer.length,
    }
    const image = Buffer.from(JSON.stringify({ schemaVersion: 2, config, layers: [] }))
    return {
      publish: (body) => [
        post(`/v2/app/blobs/uploads/?digest=${digestOf(layer)}`, layer),
        put('/v2/app/manifests/v1', body),
      ],
      own: image,
      remove: async () => ({ method: 'DELETE', path: `/v2/app/manifests/${digestOf(image)}` }),
      file: `/app/manifests/${digestOf(image)}`,
      list: '/v2/app/tags/list',
      listed: /"v1"/g,
    }
  },
  bundling: (content) => ({
    publish: [
      ...[CONFIG, content].map((blob) => post(`/v2/moss/blobs/uploads/?digest=${digestOf(blob)}`, blob)),
      put('/v2/moss/manifests/latest', imageOf([content])),
    ],
    package: 'moss',
    version: 'latest',
  }),
  bareFiles,
}
