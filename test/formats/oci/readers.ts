/** The readers of OCI, with valid inputs for the fuzzer. */

import { readImageArchive } from '../../../formats/oci/image-archive.js'
import { parseManifest as parseImageManifest } from '../../../formats/oci/manifest.js'
import { parseReferrers } from '../../../formats/oci/referrer.js'
import { listing, SUM, summed } from '../../fuzz/format-targets.js'
import { type FuzzTarget, NEVER, ofBytes } from '../../fuzz/target.js'
import { bytesOf } from '../../support/go-module.js'
import { tar } from '../../support/tar-writer.js'

const descriptor = (type: string) => ({
  mediaType: `application/vnd.oci.image.${type}`,
  digest: `sha256:${SUM}`,
  size: 2,
})

export function readers(): FuzzTarget[] {
  const image = tar([
    { name: 'manifest.json', content: '[{"Config":"c.json","RepoTags":["a:1"],"Layers":["l.tar"]}]' },
    { name: 'c.json', content: '{"os":"linux","architecture":"amd64","rootfs":{"diff_ids":[]}}' },
    { name: 'l.tar', content: tar([{ name: 'a' }]) },
  ])
  const images = [
    {
      config: descriptor('config.v1+json'),
      layers: [descriptor('layer.v1.tar')],
      subject: descriptor('manifest.v1+json'),
      annotations: { a: 'b' },
    },
    { manifests: [{ ...descriptor('manifest.v1+json'), platform: { os: 'linux', architecture: 'amd64' } }] },
  ].map((image) => JSON.stringify({ schemaVersion: 2, ...image }))
  return [
    ofBytes('saved images', (input) => readImageArchive(bytesOf(summed(input)), NEVER), image),
    ofBytes('image manifests', (input) => parseImageManifest(input, undefined), ...images),
    listing('oci', 'leaf', [{ name: 'leaf', tags: ['1.0', 'latest'] }]),
    ofBytes(
      'lists of referrers',
      parseReferrers,
      JSON.stringify({
        manifests: [
          { mediaType: 'a/b', digest: `sha256:${SUM}`, size: 1, artifactType: 'c/d', annotations: { a: 'b' } },
        ],
      }),
    ),
  ]
}
