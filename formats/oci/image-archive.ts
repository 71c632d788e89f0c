/**
 * Reads images from an archive: an OCI image layout (index.json), as skopeo, buildah and newer versions of `docker save` write it, or the
 * older layout of Docker (manifest.json), for which a manifest is made here.
 */

import { createHash } from 'node:crypto'
import { posix } from 'node:path'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import type { TgzLimits } from '../archive/gunzip.js'
import { readTarFiles, type StreamedFile } from '../archive/tar-files.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { digestOf } from './digest.js'
import {
  type Descriptor,
  MANIFEST_LIMIT,
  MANIFEST_VALUES,
  MANIFESTS,
  MAX_REFERENCES,
  parseManifest,
} from './manifest.js'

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
/** Indexes can list each other many times over, and tags can repeat an image, so a manifest counts each time that it is named. */
const LIMITS = { manifests: 10_000, references: 200_000, 'manifest bytes': 32 * 1024 * 1024 }
type ArchiveBudget = Budget<keyof typeof LIMITS>
/** In bytes: the manifests and the paths that are kept in memory while an archive is read. */
const KEPT_BYTES = 24 * 1024 * 1024
const LISTS = ['index.json', 'manifest.json']
const TYPE = 'application/vnd.oci.image.'
export const CONTAINERD_NAME = 'io.containerd.image.name'
export const REF_NAME = 'org.opencontainers.image.ref.name'

/** Throws `invalid` and `too_large`. */
export async function readImageArchive(bytes: Bytes, signal: AbortSignal): Promise<ImageArchive> {
  const files = await surveyFiles(bytes, signal)
  const index = files.documents.get('index.json')
  const older = files.documents.get('manifest.json')
  const budget = new Budget('The archive', LIMITS)
  if (pace.isDue) await pace.rest()
  if (index) return fromLayout(parseJson(index, 'index.json', MANIFEST_VALUES), files, budget)
  if (older) return fromDocker(parseJson(older, 'manifest.json', MANIFEST_VALUES), files, budget)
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
  /** Contents of the files that may be manifests, or lists of them. */
  documents: Map<string, Buffer>
}

async function surveyFiles(bytes: Bytes, signal: AbortSignal): Promise<Survey> {
  const survey: Survey = { files: new Map(), documents: new Map() }
  const links: [path: string, target: string][] = []
  const kept = new Budget('The list of the archive’s files and manifests', { bytes: KEPT_BYTES })
  const noteLink = (path: string, target: string) => {
    kept.spend('bytes', path.length + target.length)
    links.push([path, target])
  }
  for await (const file of readTarFiles(bytes, IMAGE_LIMITS, signal, noteLink)) {
    const { found, document } = await surveyFile(file)
    const path = plainPath(file.path)
    kept.spend('bytes', file.path.length)
    survey.files.set(path, found)
    if (pace.isDue) await pace.rest()
    if (!document || !(LISTS.includes(path) || document.includes('"schemaVersion"'))) continue
    kept.spend('bytes', document.length)
    survey.documents.set(path, document)
  }
  // Older versions of Docker write a layer that images share only once, and links to it.
  for (const [path, target] of links) {
    if (pace.isDue) await pace.rest()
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

interface LayoutParts {
  read: (digest: string) => Buffer | undefined
  has: (digest: string) => boolean
  budget: ArchiveBudget
}

async function fromLayout(index: unknown, { files, documents }: Survey, budget: ArchiveBudget): Promise<ImageArchive> {
  const held = new Map([...files].map(([path, { digest }]) => [digest, path]))
  const layout: LayoutParts = {
    read: (digest) => documents.get(held.get(digest) ?? ''),
    has: (digest) => held.has(digest),
    budget,
  }
  const images: ArchivedImage[] = []
  for (const entry of listAt(index, 'manifests')) {
    const annotations = isObject(entry.annotations) ? entry.annotations : {}
    const reference = textOf(annotations[CONTAINERD_NAME]) ?? textOf(annotations[REF_NAME])
    const manifests = await withParts(textOf(entry.digest) ?? '', textOf(entry.mediaType), layout)
    if (manifests.length > 0) images.push({ reference, manifests })
  }
  if (images.length === 0) throw invalid('has no complete image')
  return { images, blobs: new Map([...files].map(([path, { digest }]) => [path, digest])) }
}

/**
 * The manifest with everything that it refers to, or an empty list if something is missing. Docker saves only one platform of an image, so
 * an index is reduced to the images that are there.
 */
async function withParts(
  digest: string,
  type: string | undefined,
  layout: LayoutParts,
  depth = 0,
): Promise<ArchivedManifest[]> {
  const { read, has, budget } = layout
  const bytes = read(digest)
  budget.spend('references')
  if (!bytes || depth > 3) return []
  budget.spend('manifests')
  budget.spend('manifest bytes', bytes.length)
  if (pace.isDue) await pace.rest()
  const { mediaType, blobs, manifests } = parseManifest(
    bytes,
    type !== undefined && MANIFESTS.includes(type) ? type : undefined,
  )
  budget.spend('references', blobs.length)
  if (manifests.length === 0)
    return blobs.every((blob) => has(blob.digest)) ? [{ digest, mediaType, bytes, blobs }] : []
  const parts: ArchivedManifest[][] = []
  for (const part of manifests) parts.push(await withParts(part.digest, part.mediaType, layout, depth + 1))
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

async function fromDocker(list: unknown, { files }: Survey, budget: ArchiveBudget): Promise<ImageArchive> {
  const blobs = new Map<string, string>()
  const descriptor = (path: unknown, type: (file: SurveyedFile) => string): Descriptor => {
    const file = files.get(plainPath(String(path)))
    if (!file) throw invalid(`lacks ${JSON.stringify(String(path).slice(0, 200))}`)
    blobs.set(plainPath(String(path)), file.digest)
    return { mediaType: type(file), digest: file.digest, size: file.size }
  }
  const images: ArchivedImage[] = []
  for (const entry of (Array.isArray(list) ? list : []).filter(isObject)) {
    if (pace.isDue) await pace.rest()
    const config = descriptor(entry.Config, () => `${TYPE}config.v1+json`)
    const paths = Array.isArray(entry.Layers) ? entry.Layers : []
    if (paths.length > MAX_REFERENCES) throw invalid(`has an image with more than ${MAX_REFERENCES} layers`)
    const tags: unknown[] = Array.isArray(entry.RepoTags) && entry.RepoTags.length > 0 ? entry.RepoTags : [undefined]
    budget.spend('manifests', tags.length)
    budget.spend('references', tags.length * paths.length)
    const layers = paths.map((path) => descriptor(path, ({ packing }) => `${TYPE}layer.v1.tar${packing}`))
    const mediaType = `${TYPE}manifest.v1+json`
    const bytes = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }))
    const manifests = [{ digest: digestOf(bytes), mediaType, bytes, blobs: [config, ...layers] }]
    for (const tag of tags) images.push({ reference: textOf(tag), manifests })
  }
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
