/** Publishes the images in an archive of `docker save`, or in an OCI image layout, with the requests of `docker push`. */
import type { BareFile, BareFileSupport, ClientRequest } from '../../protocol/format/bare-file.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { readTarFiles } from '../archive/tar-files.js'
import { type ArchivedManifest, IMAGE_LIMITS, plainPath, readImageArchive } from './image-archive.js'
import { blobPath, checkName, checkTag } from './name.js'

export const bareFiles: BareFileSupport = {
  endings: ['.tar', '.tar.gz', '.tgz'],
  fields: [
    { name: 'image', label: 'Image', hint: 'name or name:tag. Default: as the archive says, or the name of the file' },
  ],
  async *requests(file) {
    const { images, blobs } = await readImageArchive(file.bytes, file.signal)
    const named = images.map(({ reference, manifests }) => ({ manifests, ...nameOf(file, reference) }))
    /** The images that need a blob, by its digest. */
    const wanted = new Map<string, Set<string>>()
    for (const { name, manifests } of named)
      for (const { digest } of manifests.flatMap((one) => one.blobs))
        wanted.set(digest, (wanted.get(digest) ?? new Set()).add(name))
    yield* pushBlobs(file, blobs, wanted)
    for (const { name, tag, manifests } of named) {
      for (const manifest of manifests.slice(0, -1)) yield putManifest(name, manifest.digest, manifest)
      const image = manifests.at(-1)
      if (image) yield { ...putManifest(name, tag, image), publishes: { package: name, version: tag } }
    }
  },
}

async function* pushBlobs(
  { bytes, signal, repository }: BareFile,
  blobs: ReadonlyMap<string, string>,
  wanted: Map<string, Set<string>>,
): AsyncGenerator<ClientRequest, void, undefined> {
  for await (const { path, size, content } of readTarFiles(bytes, IMAGE_LIMITS, signal)) {
    const digest = blobs.get(plainPath(path)) ?? ''
    const names = [...(wanted.get(digest) ?? [])]
    wanted.delete(digest)
    let isThere = false
    for (const name of names) {
      if (await repository.file(blobPath(name, digest))) continue
      const start = { method: 'POST', path: `/v2/${name}/blobs/uploads/` } as const
      // An archive can be read once only, so the other images take the blob from the first one.
      if (isThere) yield { ...start, query: `mount=${digest}`, body: singleChunk(Buffer.alloc(0)), length: 0 }
      else yield { ...start, query: `digest=${digest}`, body: content, length: size }
      isThere = true
    }
  }
}

function putManifest(name: string, reference: string, { bytes, mediaType }: ArchivedManifest): ClientRequest {
  return {
    method: 'PUT',
    path: `/v2/${name}/manifests/${reference}`,
    headers: { 'content-type': mediaType },
    body: singleChunk(bytes),
    length: bytes.length,
  }
}

/** What the publisher entered counts first, then the archive, then the name of the file. */
function nameOf(file: BareFile, reference: string | undefined): { name: string; tag: string } {
  const entered = splitReference(file.field('image'))
  // A reference without a name is a tag.
  const archived = /[:/]/.test(reference ?? '') ? splitReference(reference) : { name: undefined, tag: reference }
  const stem = file.name.replace(/\.(?:tar|tar\.gz|tgz)$/, '').toLowerCase()
  return {
    name: checkName(entered.name ?? archived.name ?? stem),
    tag: checkTag(entered.tag ?? archived.tag ?? 'latest'),
  }
}

/** Splits a reference into name and tag, without the host of another registry and without Docker's default folder `library/`. */
export function splitReference(reference: string | undefined): { name: string | undefined; tag: string | undefined } {
  const [, path, tag] = /^(.+?)(?::([^:/@]+))?(?:@.+)?$/s.exec(reference ?? '') ?? []
  const segments = path?.split('/') ?? []
  if (segments.length > 1 && /[.:]|^localhost$/.test(segments[0] ?? '')) segments.shift()
  if (segments.length > 1 && segments[0] === 'library') segments.shift()
  return { name: segments.join('/') || undefined, tag }
}
