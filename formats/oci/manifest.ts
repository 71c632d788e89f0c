/**
 * Parses manifests as far as a registry needs to understand them: OCI images and indexes (image-spec 1.1), Docker's schema 2 and its
 * manifest lists. All other content is ignored, and the bytes are stored as they arrived.
 */

import { RegistryError } from '../../protocol/runtime/errors.js'
import { isOverBudget, pastLimit } from '../../protocol/runtime/reading/budget.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { isDigest } from './digest.js'
import { failure } from './failure.js'

export interface Descriptor {
  mediaType: string
  digest: string
  size: number
  /** The platform of a manifest in an index, such as 'linux/amd64'. */
  platform?: string
}

export interface ParsedManifest {
  mediaType: string
  /** The type that a list of referrers shows; undefined when there is none. */
  artifactType: string | undefined
  annotations: Record<string, string> | undefined
  subject: Descriptor | undefined
  /** Blobs that the repository must have. */
  blobs: Descriptor[]
  /** Layers that are distributed elsewhere for licence reasons. Some clients push them anyway. */
  foreign: Descriptor[]
  /** Manifests that the repository must have. Build caches refer to blobs here. */
  manifests: Descriptor[]
}

/** In bytes. Clients create manifests of up to 4 MiB, which every registry must accept. */
export const MANIFEST_LIMIT = 8 * 1024 * 1024
const IMAGES = ['application/vnd.oci.image.manifest.v1+json', 'application/vnd.docker.distribution.manifest.v2+json']
export const INDEX = 'application/vnd.oci.image.index.v1+json'
export const INDEXES = [INDEX, 'application/vnd.docker.distribution.manifest.list.v2+json']
/** All supported media types, for the Accept header. */
export const MANIFESTS = [...IMAGES, ...INDEXES]
/** The media types of the configuration of an image, as opposed to that of another artifact. */
export const IMAGE_CONFIG = /^application\/vnd\.(?:oci\.image\.config\.v1|docker\.container\.image\.v1)\+json$/
const FOREIGN = /^application\/vnd\.(?:oci\.image\.layer\.nondistributable\.|docker\.image\.rootfs\.foreign\.)/
export const MAX_REFERENCES = 10_000
const MAX_ANNOTATIONS = 10_000
/** RFC 6838 allows 127 characters on each side of the slash. */
const LONGEST_TYPE = 255
const LISTED_ANNOTATION_BYTES = 256 * 1024
/** Enough for the most references, each with a platform. Parsing cannot be interrupted, and many different keys make it slow. */
export const MANIFEST_VALUES = 80_000

/** `contentType`: the Content-Type header, if any. Throws MANIFEST_INVALID. */
export function parseManifest(bytes: Uint8Array, contentType: string | undefined): ParsedManifest {
  return manifestIn(parsed(bytes), contentType)
}

/**
 * Reads a manifest that a registry has accepted already. Clients need neither layers nor the media types of descriptors, and go by the
 * Content-Type if the manifest names another type.
 */
export function parseAcceptedManifest(bytes: Uint8Array, contentType?: string): ParsedManifest {
  const { mediaType, config, layers, manifests, subject, ...others } = parsed(bytes)
  const typed = (one: unknown, type = 'application/octet-stream') =>
    isObject(one) ? { ...one, mediaType: one.mediaType || type } : one
  const allTyped = (all: unknown) => (Array.isArray(all) ? all.map((one) => typed(one)) : (all ?? null))
  const completed = {
    ...others,
    mediaType: contentType ?? mediaType,
    // Rules treat what may be run as an image.
    config: typed(config, 'application/vnd.oci.image.config.v1+json'),
    layers: allTyped(layers),
    manifests: allTyped(manifests),
    subject: typed(subject),
  }
  return manifestIn(completed, contentType)
}

function manifestIn(document: JsonObject, contentType: string | undefined): ParsedManifest {
  if (document.schemaVersion !== 2) throw invalid('The manifest’s schemaVersion is not 2')
  const mediaType = mediaTypeOf(document, contentType)
  const common = { mediaType, annotations: annotationsOf(document), subject: optional(document.subject, 'subject') }
  return IMAGES.includes(mediaType) ? image(document, common) : index(document, common)
}

/**
 * The type of a manifest, and its annotations if it has a subject, are kept in its record and repeated in lists of referrers. Returns
 * MANIFEST_INVALID if they are too large for that.
 */
export function listingRefusal({ subject, annotations = {}, artifactType = '' }: ParsedManifest): Error | undefined {
  if (artifactType.length > LONGEST_TYPE)
    return invalid(pastLimit('The artifactType', LONGEST_TYPE, 'characters').message)
  if (subject && JSON.stringify(annotations).length > LISTED_ANNOTATION_BYTES)
    return invalid(pastLimit('A manifest with a subject', LISTED_ANNOTATION_BYTES, 'annotation bytes').message)
  return undefined
}

function parsed(bytes: Uint8Array): JsonObject {
  let document: unknown
  try {
    document = parseJson(bytes, 'The manifest', MANIFEST_VALUES)
  } catch (cause) {
    if (isOverBudget(cause)) throw invalid(cause.message)
    throw new RegistryError('invalid', 'The manifest is not JSON', { code: 'MANIFEST_INVALID', cause })
  }
  if (!isObject(document)) throw invalid('The manifest is not a JSON object')
  return document
}

type Common = Pick<ParsedManifest, 'mediaType' | 'annotations' | 'subject'>

function image(document: JsonObject, common: Common): ParsedManifest {
  if (isGiven(document.manifests)) throw invalid('An image has no "manifests"; this looks like an index')
  const config = descriptor(document.config, 'config')
  const layers = list(document.layers, 'layers')
  const artifactType = textOf(document.artifactType) ?? config.mediaType
  const foreign = layers.filter(({ mediaType }) => FOREIGN.test(mediaType))
  const own = layers.filter(({ mediaType }) => !FOREIGN.test(mediaType))
  return { ...common, artifactType, blobs: [config, ...own], foreign, manifests: [] }
}

function index(document: JsonObject, common: Common): ParsedManifest {
  if (isGiven(document.layers) || isGiven(document.config))
    throw invalid('An index has no "layers" and no "config"; this looks like an image')
  const manifests = list(document.manifests, 'manifests')
  return { ...common, artifactType: textOf(document.artifactType), blobs: [], foreign: [], manifests }
}

/** The media type in the header must match the one in the document if both are given. Parameters in the header are ignored. */
function mediaTypeOf(document: JsonObject, contentType: string | undefined): string {
  const header = contentType?.split(';', 1)[0]?.trim().toLowerCase() ?? ''
  const inside = textOf(document.mediaType)
  const said = header === '' || header === 'application/json' || header === 'application/octet-stream' ? inside : header
  const mediaType = said ?? (Array.isArray(document.manifests) ? INDEX : IMAGES[0]) ?? INDEX
  if (!MANIFESTS.includes(mediaType))
    throw invalid(`Manifests of the type ${mediaType.slice(0, 100)} are not known here`)
  if (inside !== undefined && inside !== mediaType)
    throw invalid(`The Content-Type is ${mediaType}, and the manifest says that it is ${inside.slice(0, 100)}`)
  return mediaType
}

/** Clients written in Go send null for empty lists and for absent fields. */
function isGiven(value: unknown): boolean {
  return value !== undefined && value !== null
}

function list(value: unknown, field: string): Descriptor[] {
  if (value === null) return []
  if (!Array.isArray(value)) throw invalid(`The manifest has no list of ${field}`)
  if (value.length > MAX_REFERENCES) throw invalid(`The manifest has more than ${MAX_REFERENCES} ${field}`)
  return value.map((each) => descriptor(each, field))
}

function optional(value: unknown, field: string): Descriptor | undefined {
  return isGiven(value) ? descriptor(value, field) : undefined
}

function descriptor(value: unknown, field: string): Descriptor {
  if (!isObject(value)) throw invalid(`The manifest’s ${field} is no descriptor`)
  const { mediaType, digest, size } = value
  if (typeof mediaType !== 'string' || mediaType === '') throw invalid(`A descriptor in ${field} has no mediaType`)
  if (mediaType.length > LONGEST_TYPE)
    throw invalid(pastLimit(`A mediaType in ${field}`, LONGEST_TYPE, 'characters').message)
  if (typeof digest !== 'string' || !isDigest(digest)) throw invalid(`A descriptor in ${field} has no valid digest`)
  if (typeof size !== 'number' || !Number.isSafeInteger(size) || size < 0)
    throw invalid(`A descriptor in ${field} has no valid size`)
  const platform = platformOf(value.platform)
  return { mediaType, digest, size, ...(platform === undefined ? {} : { platform }) }
}

function annotationsOf({ annotations }: JsonObject): Record<string, string> | undefined {
  if (!isGiven(annotations)) return undefined
  if (!isObject(annotations)) throw invalid('The manifest’s annotations are no object')
  if (Object.keys(annotations).length > MAX_ANNOTATIONS)
    throw invalid(`The manifest has more than ${MAX_ANNOTATIONS} annotations`)
  const entries = Object.entries(annotations).map(([key, value]): [string, string] => {
    if (typeof value !== 'string') throw invalid('An annotation of the manifest is no text')
    return [key, value]
  })
  return Object.fromEntries(entries)
}

function textOf(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined
}

function invalid(sentence: string): Error {
  return failure('invalid', 'MANIFEST_INVALID', sentence)
}

/** `os/architecture` or `os/architecture/variant`. undefined: not said, or what build tools write for attestations. */
export function platformOf(value: unknown): string | undefined {
  const { os, architecture, variant } = isObject(value) ? value : {}
  const parts = [os, architecture, variant].filter((one) => typeof one === 'string' && one !== '')
  return parts.length < 2 || os === 'unknown' ? undefined : parts.join('/').slice(0, 100)
}
