/** Exports each image as an OCI image layout of its own, as skopeo, oras, regctl and zot read it. */
import type { ExportLayout } from '../../protocol/format/layout.js'
import { readEntry } from './entry.js'
import { REF_NAME } from './image-archive.js'
import { INDEX } from './manifest.js'
import { isBlobs } from './name.js'

export const layout = {
  place: (path) => path.replace(/\/(?:blobs|manifests)\/(sha\d+):([0-9a-f]+)$/, '/blobs/$1/$2'),
  *documents({ name, versions, tags }) {
    if (isBlobs(name)) return
    const tagsOf = new Map<string, string[]>()
    for (const [tag, digest] of Object.entries(tags)) tagsOf.set(digest, [...(tagsOf.get(digest) ?? []), tag])
    const entries = versions.map(({ version, meta }) => ({ digest: version, ...readEntry(meta) }))
    const parts = new Set(entries.flatMap(({ references }) => references))
    const manifests = entries.flatMap(({ mediaType, digest, size, artifactType }): object[] => {
      const descriptor = { mediaType, digest, size }
      const named = tagsOf.get(digest)?.map((tag) => ({ ...descriptor, annotations: { [REF_NAME]: tag } }))
      return named ?? (parts.has(digest) ? [] : [{ ...descriptor, artifactType }])
    })
    yield { place: `${name}/oci-layout`, text: JSON.stringify({ imageLayoutVersion: '1.0.0' }) }
    yield { place: `${name}/index.json`, text: JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests }) }
  },
} satisfies ExportLayout
