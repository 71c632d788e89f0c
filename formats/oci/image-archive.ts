/**
 * Reads images from an archive: an OCI image layout (index.json), as skopeo, buildah and newer versions of `docker save` write it, or the
 * older layout of Docker (manifest.json), for which a manifest is made here.
 */
import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import { RegistryError } from '../../protocol/errors.js'
import type { Bytes } from '../../protocol/ports.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { readTarFiles, type StreamedFile } from '../archive/tar-files.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { digestOf } from './digest.js'
import { type Descriptor, MANIFEST_LIMIT, MANIFESTS, parseManifest } from './manifest.js'

export interface ArchivedManifest {
  digest: string
  mediaType: string
  bytes: Uint8Array
  blobs: Descriptor[]
}

export interface ArchivedImage {
  /** 'name:tag', a tag alone, or undefined, as the archive says. */
  reference: string | undefined
  /** In the order in which they have to be pushed. The last one is the image itself. */
  manifests: ArchivedManifest[]
}

export interface ImageArchive {
  images: ArchivedImage[]
  /** The digest of each blob, by the path of its file. */
  blobs: ReadonlyMap<string, string>
}

export const IMAGE_LIMITS: TgzLimits = {
  inflate: { bytes: 1024 ** 4, ratio: 1000, ratioFrom: 1024 ** 3 },
  tar: { entries: 100_000, name: 4096, links: 'inside' },
}
/** In bytes: documents that are kept in memory while an archive is read. */
const DOCUMENTS_BYTES = 64 * 1024 * 1024
const TYPE = 'application/vnd.oci.image.'
export const CONTAINERD_NAME = 'io.containerd.image.name'
export const REF_NAME = 'org.opencontainers.image.ref.name'

/** Throws `invalid`. */
export async function readImageArchive(bytes: Bytes, signal: AbortSignal): Promise<ImageArchive> {
  const files = await surveyFiles(bytes, signal)
  const index = files.documents.get('index.json')
  const older = files.documents.get('manifest.json')
  if (index) return fromLayout(parseJson(index, 'index.json'), files)
  if (older) return fromDocker(parseJson(older, 'manifest.json'), files)
  throw invalid('has neither an index.json nor a manifest.json')
}

/** The path of an archived file in one spelling. */
export function plainPath(path: string): string {
  return posix.normalize(path)
}

interface SurveyedFile {
  digest: string
  size: number
  /** The end of the media type of a layer. */
  packing: string
}

interface Survey {
  files: Map<string, SurveyedFile>
  /** Contents of files that begin like a JSON document. */
  documents: Map<string, Buffer>
}

async function surveyFiles(bytes: Bytes, signal: AbortSignal): Promise<Survey> {
  const survey: Survey = { files: new Map(), documents: new Map() }
  const links: [path: string, target: string][] = []
  let room = DOCUMENTS_BYTES
  for await (const file of readTarFiles(
    bytes,
    IMAGE_LIMITS,
    signal,
    (path, target) => void links.push([path, target]),
  )) {
    const { found, document } = await surveyFile(file)
    survey.files.set(plainPath(file.path), found)
    if (!document) continue
    room -= document.length
    if (room < 0) throw invalid('has too many documents')
    survey.documents.set(plainPath(file.path), document)
  }
  // Older versions of Docker write a layer that images share only once, and links to it.
  for (const [path, target] of links) {
    const file = survey.files.get(posix.join(posix.dirname(path), target)) ?? survey.files.get(plainPath(target))
    if (file) survey.files.set(plainPath(path), file)
  }
  return survey
}

async function surveyFile({ size, content }: StreamedFile): Promise<{ found: SurveyedFile; document?: Buffer }> {
  const hash = createHash('sha256')
  const kept: Buffer[] = []
  let start = Buffer.alloc(0)
  for await (const chunk of content) {
    hash.update(chunk)
    if (start.length < 4) start = Buffer.concat([start, chunk.subarray(0, 4)])
    if (size <= MANIFEST_LIMIT && /^[{[]/.test(start.toString('latin1'))) kept.push(Buffer.from(chunk))
  }
  const found = { digest: `sha256:${hash.digest('hex')}`, size, packing: packingOf(start) }
  return kept.length === 0 ? { found } : { found, document: Buffer.concat(kept) }
}

function packingOf(start: Buffer): string {
  if (start.toString('hex', 0, 2) === '1f8b') return '+gzip'
  return start.toString('hex', 0, 4) === '28b52ffd' ? '+zstd' : ''
}

function fromLayout(index: unknown, { files, documents }: Survey): ImageArchive {
  const held = new Map([...files].map(([path, { digest }]) => [digest, path]))
  const read = (digest: string) => documents.get(held.get(digest) ?? '')
  const images = listAt(index, 'manifests').flatMap((entry): ArchivedImage[] => {
    const annotations = isObject(entry.annotations) ? entry.annotations : {}
    const reference = textOf(annotations[CONTAINERD_NAME]) ?? textOf(annotations[REF_NAME])
    const manifests = withParts(textOf(entry.digest) ?? '', textOf(entry.mediaType), read, (digest) => held.has(digest))
    return manifests.length === 0 ? [] : [{ reference, manifests }]
  })
  if (images.length === 0) throw invalid('has no complete image')
  return { images, blobs: new Map([...files].map(([path, { digest }]) => [path, digest])) }
}

/**
 * The manifest with everything that it refers to, or an empty list if something is missing. Docker saves only one platform of an image, so
 * an index is reduced to the images that are there.
 */
function withParts(
  digest: string,
  type: string | undefined,
  read: (digest: string) => Buffer | undefined,
  has: (digest: string) => boolean,
  depth = 0,
): ArchivedManifest[] {
  const bytes = read(digest)
  if (!bytes || depth > 3) return []
  const { mediaType, blobs, manifests } = parseManifest(
    bytes,
    type !== undefined && MANIFESTS.includes(type) ? type : undefined,
  )
  if (manifests.length === 0)
    return blobs.every((blob) => has(blob.digest)) ? [{ digest, mediaType, bytes, blobs }] : []
  const parts = manifests.map((part) => withParts(part.digest, part.mediaType, read, has, depth + 1))
  const present = parts.filter((part) => part.length > 0)
  if (present.length === parts.length) return [...present.flat(), { digest, mediaType, bytes, blobs }]
  if (present.length < 2) return present.flat()
  const document = parseJson(bytes) as JsonObject
  const kept = new Set(present.map((part) => part.at(-1)?.digest))
  const reduced = {
    ...document,
    manifests: listAt(document, 'manifests').filter((one) => kept.has(String(one.digest))),
  }
  const written = Buffer.from(JSON.stringify(reduced))
  return [...present.flat(), { digest: digestOf(written), mediaType, bytes: written, blobs }]
}

function fromDocker(list: unknown, { files }: Survey): ImageArchive {
  const blobs = new Map<string, string>()
  const descriptor = (path: unknown, type: (file: SurveyedFile) => string): Descriptor => {
    const file = files.get(plainPath(String(path)))
    if (!file) throw invalid(`lacks ${JSON.stringify(String(path).slice(0, 200))}`)
    blobs.set(plainPath(String(path)), file.digest)
    return { mediaType: type(file), digest: file.digest, size: file.size }
  }
  const images = (Array.isArray(list) ? list : []).filter(isObject).flatMap((entry): ArchivedImage[] => {
    const config = descriptor(entry.Config, () => `${TYPE}config.v1+json`)
    const paths = Array.isArray(entry.Layers) ? entry.Layers : []
    const layers = paths.map((path) => descriptor(path, ({ packing }) => `${TYPE}layer.v1.tar${packing}`))
    const mediaType = `${TYPE}manifest.v1+json`
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }))
    const manifests = [{ digest: digestOf(bytes), mediaType, bytes, blobs: [config, ...layers] }]
    const tags: unknown[] = Array.isArray(entry.RepoTags) && entry.RepoTags.length > 0 ? entry.RepoTags : [undefined]
    return tags.map((tag) => ({ reference: textOf(tag), manifests }))
  })
  if (images.length === 0) throw invalid('has no image')
  return { images, blobs }
}

function listAt(document: unknown, key: string): JsonObject[] {
  const list = isObject(document) ? document[key] : undefined
  return Array.isArray(list) ? list.filter(isObject) : []
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined
}

function invalid(how: string): RegistryError {
  return new RegistryError('invalid', `The archive ${how}`, { code: 'invalid_image_archive' })
}
