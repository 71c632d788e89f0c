/**
 * SBOMs beside images. Clients have three ways to push one: a manifest that names the image as its subject (oras, cosign),
 * a tag that is made of the image's digest (cosign before version 3), and a further manifest in the index (BuildKit).
 */

import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { SbomKind } from '../../protocol/format/attachment.js'
import type { ClientRequest } from '../../protocol/format/bare-file.js'
import type { ImageParts, ImageSupport, ReferringSbom } from '../../protocol/format/images.js'
import type { Repository } from '../../protocol/format/repository.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { fieldsIn, objectsIn } from '../text/facts.js'
import { isObject, type JsonObject } from '../text/json.js'
import { isEvidence, isFileSystem } from '../text/layer-types.js'
import { withoutAnnotations } from './annotations.js'
import { digestOf } from './digest.js'
import { readEntry } from './entry.js'
import { IMAGE_CONFIG, MANIFEST_LIMIT, MANIFESTS, parseAcceptedManifest } from './manifest.js'
import { blobPath, manifestPath } from './name.js'

const IMAGE = 'application/vnd.oci.image.manifest.v1+json'
const MEDIA_TYPES = { cyclonedx: 'application/vnd.cyclonedx+json', spdx: 'application/spdx+json' }
/** The annotations in which BuildKit and cosign say what a statement is about. */
const PREDICATE = ['in-toto.io/predicate-type', 'predicateType', 'dev.sigstore.bundle.predicateType']
const TITLE = 'org.opencontainers.image.title'
const LONGEST_TITLE = 255
/** Manifests that are read for one image. */
const MOST_REFERRERS = 200
/** Enough for the certificates of a bundle and the beginning of its statement. */
const BUNDLE_BYTES = 64 * 1024

export const images: ImageSupport = { partsOf, billsOf: sbomsOf, attach }

async function partsOf(repository: Repository, image: VersionRecord): Promise<ImageParts> {
  const manifest = await manifestOf(repository, image.package, image.version)
  const { blobs, foreign, manifests } = parseAcceptedManifest(manifest)
  const titles = IMAGE_CONFIG.test(blobs[0]?.mediaType ?? '') ? undefined : titlesIn(manifest)
  const attestations = manifests.length === 0 ? [] : await attestationsIn(repository, image)
  const attesting = new Set(attestations.map(({ referrer }) => referrer))
  return {
    layers: [...foreign, ...blobs.slice(1)].map((layer) => {
      const { digest } = layer
      const name = titles?.get(digest) ?? (isFileSystem(layer) ? undefined : digest)
      return { digest, path: blobPath(image.package, digest), name, isEvidence: isEvidence(layer) }
    }),
    images: manifests
      .filter(({ mediaType, digest }) => MANIFESTS.includes(mediaType) && !attesting.has(digest))
      .map(({ digest, platform }) => ({ version: digest, platform })),
  }
}

/** The names of the files that an artifact has as layers, by digest. A folder that oras has packed is no file. */
function titlesIn(manifest: Buffer): Map<unknown, string> {
  const titles = new Map<unknown, string>()
  for (const layer of objectsIn(fieldsIn(String(manifest)).layers)) {
    const { [TITLE]: title, 'io.deis.oras.content.unpack': isFolder } = annotationsOf(layer)
    if (typeof title === 'string' && title !== '' && !isFolder) titles.set(layer.digest, title.slice(-LONGEST_TITLE))
  }
  return titles
}

async function manifestOf(repository: Repository, name: string, digest: string): Promise<Buffer> {
  const file = await repository.file(manifestPath(name, digest))
  if (!file) throw new RegistryError('unavailable', `The manifest ${digest} is not here`)
  const bytes = await collect((await repository.open(file)).read(), MANIFEST_LIMIT)
  if (pace.isDue) await pace.rest()
  return bytes
}

type Reference = Pick<ReferringSbom, 'subject' | 'referrer'>

async function attestationsIn(repository: Repository, index: VersionRecord): Promise<Reference[]> {
  const { manifests } = fieldsIn(String(await manifestOf(repository, index.package, index.version)))
  return objectsIn(manifests).flatMap((one) => {
    const subject = annotationsOf(one)['vnd.docker.reference.digest']
    return typeof subject === 'string' && typeof one.digest === 'string' ? { subject, referrer: one.digest } : []
  })
}

async function sbomsOf(repository: Repository, image: VersionRecord): Promise<ReferringSbom[]> {
  const name = image.package
  const sboms: ReferringSbom[] = []
  for (const reference of (await referencesTo(repository, image)).slice(-MOST_REFERRERS)) {
    const manifest = fieldsIn(
      String((await manifestOf(repository, name, reference.referrer).catch(ignoreRefusal)) ?? ''),
    )
    for (const layer of objectsIn(manifest.layers).slice(0, MOST_REFERRERS)) {
      if (pace.isDue) await pace.rest()
      const predicate = PREDICATE.map((key) => annotationsOf(layer)[key] ?? annotationsOf(manifest)[key]).find(Boolean)
      const named = predicate ? kindIn(predicate) : (kindIn(layer.mediaType) ?? kindIn(manifest.artifactType))
      const isBundle = String(layer.mediaType).startsWith('application/vnd.dev.sigstore.bundle')
      if (!named && !isBundle) continue
      const file = await repository.file(blobPath(name, String(layer.digest))).catch(ignoreRefusal)
      const kind = file && (named ?? (await kindInBundle(repository, file).catch(ignoreRefusal)))
      if (file && kind) sboms.push({ ...reference, kind, file, isAttestation: isBundle || predicate !== undefined })
    }
  }
  return sboms
}

/** cosign 3.0 may annotate an attestation as a signature. The statement itself names its type before its predicate. */
async function kindInBundle(repository: Repository, file: RecordedFile): Promise<SbomKind | undefined> {
  const bytes = await repository.open(file)
  const beginning = await collect(bytes.read({ start: 0, end: Math.min(file.size, BUNDLE_BYTES) }))
  const [, payload = ''] = /"payload"\s*:\s*"([^"]*)/.exec(String(beginning)) ?? []
  return kindIn(/"predicateType"\s*:\s*"([^"]*)/.exec(String(Buffer.from(payload, 'base64')))?.[1])
}

async function referencesTo(repository: Repository, image: VersionRecord): Promise<Reference[]> {
  const subjects = new Set([image.version, ...(await partsOf(repository, image)).images.map(({ version }) => version)])
  const found = new Map<string, Reference>()
  const note = (one: Reference) => subjects.has(one.subject) && found.set(one.referrer, one)
  for await (const record of repository.versions(image.package)) {
    if (pace.isDue) await pace.rest()
    // Most manifests are plain images, which are not worth parsing.
    if (!['"subject"', 'index', 'list'].some((word) => record.meta.includes(word))) continue
    const { subject, mediaType, references } = fieldsIn(withoutAnnotations(record.meta))
    if (typeof subject === 'string') note({ subject, referrer: record.version })
    const isIndex = /index|list/.test(String(mediaType)) && Array.isArray(references)
    if (isIndex && references.some((digest) => subjects.has(digest)))
      for (const one of (await attestationsIn(repository, record).catch(ignoreRefusal)) ?? []) note(one)
  }
  for (const [tag, referrer] of Object.entries(await repository.tags(image.package))) {
    const [, hex] = /^sha256-([0-9a-f]{64})\.(?:att|sbom)$/.exec(tag) ?? []
    if (hex !== undefined && referrer !== '') note({ subject: `sha256:${hex}`, referrer })
  }
  return [...found.values()]
}

function annotationsOf({ annotations }: JsonObject): JsonObject {
  return isObject(annotations) ? annotations : {}
}

/** `type`: a media type, or the address that names the type of a predicate. */
function kindIn(type: unknown): SbomKind | undefined {
  if (typeof type !== 'string') return undefined
  return /cyclonedx/i.test(type) ? 'cyclonedx' : /spdx/i.test(type) ? 'spdx' : undefined
}

function attach(image: VersionRecord, document: Uint8Array, kind: SbomKind): ClientRequest[] {
  const { mediaType, size } = readEntry(image.meta)
  const config = Buffer.from('{}')
  const described = (type: string, bytes: Uint8Array) => ({
    mediaType: type,
    digest: digestOf(bytes),
    size: bytes.length,
  })
  const title = { [TITLE]: `sbom.${kind === 'spdx' ? 'spdx' : 'cdx'}.json` }
  const manifest = Buffer.from(
    JSON.stringify({
      schemaVersion: 2,
      mediaType: IMAGE,
      artifactType: MEDIA_TYPES[kind],
      config: described('application/vnd.oci.empty.v1+json', config),
      layers: [{ ...described(MEDIA_TYPES[kind], document), annotations: title }],
      subject: { mediaType, digest: image.version, size },
    }),
  )
  const sent = (bytes: Uint8Array) => ({ body: singleChunk(bytes), length: bytes.length })
  const base = `/v2/${image.package}`
  const uploads = [config, document].map(
    (bytes): ClientRequest => ({
      method: 'POST',
      path: `${base}/blobs/uploads/`,
      query: `digest=${digestOf(bytes)}`,
      ...sent(bytes),
    }),
  )
  const path = `${base}/manifests/${digestOf(manifest)}`
  return [...uploads, { method: 'PUT', path, headers: { 'content-type': IMAGE }, ...sent(manifest) }]
}
