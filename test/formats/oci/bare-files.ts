/** Saved images, as tools write them. */
import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { tar, tgz } from '../../support/tar-writer.js'
import type { BareFileCases } from '../kit-parts/publishing.js'

const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex')

export function bareFiles(): BareFileCases {
  const config = JSON.stringify({ architecture: 'amd64', os: 'linux', rootfs: { type: 'layers', diff_ids: [] } })
  const layer = tgz([{ name: 'hello', content: 'hello' }])
  const image = JSON.stringify({
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.manifest.v1+json',
    config: {
      mediaType: 'application/vnd.oci.image.config.v1+json',
      digest: `sha256:${sha256(config)}`,
      size: config.length,
    },
    layers: [
      {
        mediaType: 'application/vnd.oci.image.layer.v1.tar+gzip',
        digest: `sha256:${sha256(layer)}`,
        size: layer.length,
      },
    ],
  })
  const described = (document: string, more: object = {}) => ({
    mediaType: JSON.parse(document).mediaType as string,
    digest: `sha256:${sha256(document)}`,
    size: document.length,
    ...more,
  })
  /** An index of two platforms, one of which was not saved. */
  const platforms = JSON.stringify({
    schemaVersion: 2,
    mediaType: 'application/vnd.oci.image.index.v1+json',
    manifests: [described(image), { ...described(image), digest: `sha256:${'0'.repeat(64)}` }],
  })
  const layoutOf = (document: string, annotations: Record<string, string>) =>
    tar([
      ...[layer, config, image, platforms].map((content) => ({ name: `blobs/sha256/${sha256(content)}`, content })),
      {
        name: 'index.json',
        content: JSON.stringify({ schemaVersion: 2, manifests: [described(document, { annotations })] }),
      },
      { name: 'oci-layout', content: '{"imageLayoutVersion":"1.0.0"}' },
    ])
  const dockerArchive = tar([
    { name: 'config.json', content: config },
    { name: 'one/layer.tar', content: tar([{ name: 'a', content: 'b' }]) },
    { name: 'two/layer.tar', type: '2', target: '../one/layer.tar' },
    {
      name: 'manifest.json',
      content: JSON.stringify([
        {
          Config: 'config.json',
          RepoTags: ['host.example:5000/team/old:1.0', 'old:2.0'],
          Layers: ['one/layer.tar', 'two/layer.tar'],
        },
      ]),
    },
  ])
  return {
    accepted: [
      {
        what: 'an image layout',
        name: 'boat.tar',
        published: ['boat 1.0'],
        bytes: layoutOf(image, { 'org.opencontainers.image.ref.name': '1.0' }),
        at: '/v2/boat/manifests/1.0',
        contains: image,
      },
      {
        what: 'a compressed layout with one of two platforms',
        name: 'x.tar.gz',
        published: ['ship latest'],
        bytes: gzipSync(layoutOf(platforms, { 'io.containerd.image.name': 'host.example/library/ship:latest' })),
        at: '/v2/ship/manifests/latest',
        contains: image,
      },
      {
        what: 'an archive of an older Docker',
        name: 'old.tar',
        bytes: dockerArchive,
        published: ['team/old 1.0', 'old 2.0'],
        at: '/v2/old/manifests/2.0',
        contains: sha256(config),
      },
      {
        what: 'an image under a chosen name',
        name: 'x.tar',
        bytes: dockerArchive,
        fields: { image: 'mine:3' },
        published: ['mine 3', 'mine 3'],
        at: '/v2/mine/manifests/3',
        contains: sha256(config),
      },
    ],
    refused: [
      {
        what: 'an archive without an image',
        name: 'a.tar',
        bytes: tar([{ name: 'a', content: 'b' }]),
        reason: /neither an index/,
      },
    ],
  }
}
