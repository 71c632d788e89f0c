/**
 * The record (`meta`) of a manifest: everything that is needed to serve it, and to list it as a referrer, without reading the manifest.
 *
 *     {"mediaType": "…", "size": 1234, "artifactType": "…", "subject": "sha256:…", "annotations": {…}, "references": ["sha256:…"],
 *      "about": {"platforms": ["linux/amd64"], …}}
 */
import type { VersionFacts } from '../../protocol/format/facts.js'
import { encodeFacts } from '../text/facts.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { factsOfManifest } from './facts.js'
import { IMAGE_CONFIG, listingRefusal, type ParsedManifest } from './manifest.js'

export interface OciEntry {
  mediaType: string
  size: number
  artifactType?: string
  /** The digest of the manifest that this one refers to as its subject. */
  subject?: string
  /** Only recorded for manifests with a subject, where lists of referrers need them: they can be megabytes long. */
  annotations?: Record<string, string>
  /** The digests of the blobs and manifests that it refers to. Records from older versions of Cairn lack foreign layers. */
  references: string[]
  /** For an index: the platforms of its images, by their digests. Records from older versions of Cairn lack it. */
  platformOf?: Record<string, string>
  /** Set if it has the configuration of an image, although its `artifactType` names something else. */
  hasImageConfig?: true
  /** Facts about the image (facts.ts). Records from older versions of Cairn lack it. */
  about?: VersionFacts
}

/** `config`: the image's configuration, if it is known. */
export function entryOf(manifest: ParsedManifest, size: number, config?: JsonObject): string {
  const { mediaType, subject, blobs, foreign, manifests } = manifest
  // A client cannot push such a manifest, but an upstream may have one. It is served, and the upstream lists its referrers.
  const { artifactType, annotations }: Partial<ParsedManifest> = listingRefusal(manifest) ? {} : manifest
  const isImage = IMAGE_CONFIG.test(blobs[0]?.mediaType ?? '')
  const platforms = manifests.flatMap(({ digest, platform }) => (platform === undefined ? [] : [[digest, platform]]))
  const entry: OciEntry = {
    mediaType,
    size,
    ...(artifactType === undefined ? {} : { artifactType }),
    ...(subject === undefined ? {} : { subject: subject.digest }),
    ...(subject === undefined || annotations === undefined ? {} : { annotations }),
    references: [...new Set([...blobs, ...foreign, ...manifests].map(({ digest }) => digest))],
    ...(platforms.length > 0 ? { platformOf: Object.fromEntries(platforms) } : {}),
    ...(isImage && !IMAGE_CONFIG.test(artifactType ?? '') ? { hasImageConfig: true } : {}),
    ...encodeFacts(factsOfManifest(manifest, config)),
  }
  return JSON.stringify(entry)
}

export function readEntry(meta: string): OciEntry {
  const entry = parseJson(meta, 'The record of a manifest')
  if (!isObject(entry) || typeof entry.mediaType !== 'string' || typeof entry.size !== 'number')
    throw new Error('the record of a manifest does not say what it is')
  // Only entryOf writes these records.
  return entry as unknown as OciEntry
}
