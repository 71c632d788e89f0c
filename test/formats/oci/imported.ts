/** The files that another registry offers in the tests of imports. */
import { createHash } from 'node:crypto'
import type { ScriptedFile } from '../../support/scripted-source.js'
import type { ImportCases } from '../kit-parts/imports.js'

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex')
const described = (mediaType: string, bytes: string) => ({
  mediaType,
  digest: `sha256:${sha256(bytes)}`,
  size: bytes.length,
})
const [IMAGE, INDEX] = ['manifest', 'index'].map((kind) => `application/vnd.oci.image.${kind}.v1+json`) as [
  string,
  string,
]
const manifestOf = (more: object) => JSON.stringify({ schemaVersion: 2, ...more })
const config = described('application/vnd.oci.image.config.v1+json', '{}')
export const image = manifestOf({ mediaType: IMAGE, config, layers: [described('text/plain', 'layer')] })
export const signature = manifestOf({ mediaType: IMAGE, config, layers: [], subject: described(IMAGE, image) })
const inner = manifestOf({ mediaType: INDEX, manifests: [described(IMAGE, image)] })
export const outer = manifestOf({ mediaType: INDEX, manifests: [described(INDEX, inner)] })
const oci = (kind: string, bytes: string, more: Partial<ScriptedFile> = {}): ScriptedFile => ({
  path: `team/boat/${kind}/sha256:${sha256(bytes)}`,
  bytes,
  ...more,
})

export const imports: ImportCases = {
  files: () => [
    oci('manifests', outer, { tags: ['1.0', 'latest'], publishedAt: '2018-01-01' }),
    ...[inner, image, signature].map((manifest) => oci('manifests', manifest, { tags: [] })),
    ...['{}', 'layer'].map((blob) => oci('blobs', blob)),
  ],
  listing: 'tested apart',
}
