/**
 * The signatures of a manifest are other manifests: its referrers, and those under cosign's tags. A signature of an index counts for all
 * that the index contains. Manifests that only say something about another one need no signature, unless they can be run as an image or
 * have a tag of their own.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import {
  type SignatureDocument,
  type SignatureSource,
  type SignatureSupport,
  type SignedSubject,
  storedFilesWhere,
} from '../../protocol/format/signatures.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { Budget } from '../../protocol/runtime/reading/budget.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, type JsonObject, parseJson, stringIn } from '../text/json.js'
import { digestOf, isDigest } from './digest.js'
import { readEntry } from './entry.js'
import { INDEXES, MANIFEST_LIMIT, MANIFEST_VALUES, MANIFESTS } from './manifest.js'
import { blobPath, manifestPath } from './name.js'
import { parseReferrerList } from './referrer.js'
import { subjectOf } from './relations.js'
import { isSignatureLayer, mayVouch, signatureIn } from './signature-layers.js'
import { questions, referrersReference } from './upstream.js'

const IMAGE_CONFIG = /^application\/vnd\.(?:oci\.image\.config|docker\.container\.image|docker\.plugin)\./
const FILE_SYSTEM = /^application\/vnd\.(?:oci\.image\.layer|docker\.image\.rootfs)\.|tar\b/
/** Layers of attestations and SBOMs that cosign and BuildKit store without a subject. */
const STATEMENT = /in-toto|spdx|cyclonedx|syft/
/** The types of referrers that may be signatures. Some registries list the type of the empty configuration instead. */
const SIGNING = /sigstore|cosign|notary|dsse|vnd\.oci\.(?:empty|image\.config)\./

export const signatures: SignatureSupport = {
  schemes: ['sigstore', 'notation'],
  comesLater: true,
  howToSign: 'sign it by its digest with cosign or notation',
  find: async (version, source, tags) => {
    const [file] = storedFilesWhere(version, (path) => path === manifestPath(version.package, version.version))
    if (!file) return []
    const bytes = await collect(source.bytes(file), MANIFEST_LIMIT)
    if (pace.isDue) await pace.rest()
    const manifest = parseJson(bytes, 'The manifest')
    if (isObject(manifest) && (await accompanies(version, manifest, tags, source))) return []
    return [{ file, documents: () => documentsOf(version, source) }]
  },
  vouchesFor: ({ meta }, tags) => {
    const { subject, mediaType, references } = readEntry(meta)
    const signed = [subject, ...tags.map(subjectOf)].filter((one) => one !== undefined)
    return INDEXES.includes(mediaType) ? [...signed, ...references] : signed
  },
}

async function accompanies(
  version: Manifest,
  manifest: JsonObject,
  tags: readonly string[],
  source: SignatureSource,
): Promise<boolean> {
  if (tags.some((tag) => subjectOf(tag) === undefined)) return false
  const { mediaType, subject } = readEntry(version.meta)
  if (INDEXES.includes(mediaType)) {
    // A list of referrers, under the tag of their subject or with a subject of its own.
    const listed = objectsIn(manifest.manifests)
    if (source.upstream && tags.length > 0) return listed.every(({ artifactType }) => artifactType !== undefined)
    const { referrers } = await relationsIn(source)
    return listed.every(({ digest }) => referrers.has(stringIn(digest))) && (listed.length > 0 || subject !== undefined)
  }
  const types = objectsIn(manifest.layers).map((layer) => stringIn(layer.mediaType))
  const config = isObject(manifest.config) ? manifest.config : {}
  // Nothing runs with the empty configuration, '{}'.
  const isImage = IMAGE_CONFIG.test(stringIn(config.mediaType)) && config.size !== 2
  if (isImage && types.some((type) => FILE_SYSTEM.test(type))) return false
  const isStatement = types.length > 0 && types.every((type) => isSignatureLayer(type) || STATEMENT.test(type))
  return isStatement || subject !== undefined
}

/** Yields the signature documents of the manifest itself, then those of the indexes that contain it. */
async function* documentsOf(
  { package: name, version }: Manifest,
  source: SignatureSource,
): AsyncGenerator<SignatureDocument, void, undefined> {
  const signed = new Set([version])
  const budget = new Budget('The image', { 'manifests with signatures': 1000 })
  // The loop also visits the digests that are added on the way.
  for (const digest of signed) {
    const subject = subjectFor(name, digest)
    for await (const manifest of attachedTo(name, digest, source, digest === version)) {
      budget.spend('manifests with signatures')
      for (const layer of objectsIn(manifest.layers).reverse())
        if (mayVouch(manifest, layer))
          yield {
            file: await source.file(blobPath(name, stringIn(layer.digest))),
            read: async () => [signatureIn(layer, await contentOf(name, layer, source), subject)],
          }
    }
    for (const index of (await relationsIn(source)).indexes.get(digest) ?? []) signed.add(index)
  }
}

/** `isFresh`: an upstream is asked again, since it may have got signatures meanwhile. */
async function* attachedTo(
  name: string,
  digest: string,
  source: SignatureSource,
  isFresh: boolean,
): AsyncGenerator<JsonObject, void, undefined> {
  const tags = ['sig', 'att'].map((suffix) => `${digest.replace(':', '-')}.${suffix}`)
  for (const reference of [...tags, ...(await referrersOf(name, digest, source, isFresh))]) {
    const document = await manifestAt(name, reference, source, isFresh)
    const manifest = document && parseJson(document, 'The manifest of a signature', MANIFEST_VALUES)
    if (isObject(manifest)) yield manifest
  }
}

async function manifestAt(
  name: string,
  reference: string,
  source: SignatureSource,
  isFresh: boolean,
): Promise<Buffer | undefined> {
  const request = { path: manifestPath(name, reference), headers: { accept: MANIFESTS.join(', ') } }
  if (source.upstream) return source.upstream(request, isFresh && !isDigest(reference))
  const digest = isDigest(reference) ? reference : await source.tag(reference)
  return digest === undefined ? undefined : source.document(manifestPath(name, digest))
}

/** The digests of the referrers that may be signatures, the newest first. */
async function referrersOf(name: string, digest: string, source: SignatureSource, isFresh: boolean): Promise<string[]> {
  if (!source.upstream) return (await relationsIn(source)).signing.get(digest)?.toReversed() ?? []
  for (const request of questions(name, referrersReference(digest))) {
    const document = await source.upstream(request, isFresh)
    const listed = document && parseReferrerList(document, digest)
    if (listed)
      return listed.flatMap((one) => (SIGNING.test(one.artifactType ?? 'sigstore') ? [one.digest] : [])).reverse()
  }
  return []
}

async function contentOf(name: string, layer: JsonObject, source: SignatureSource): Promise<Buffer> {
  const digest = stringIn(layer.digest)
  const content = isDigest(digest) ? await source.document(blobPath(name, digest)) : undefined
  if (content && digestOf(content, digest) === digest) return content
  throw new RegistryError('invalid', 'The layer of a signature is missing, or has other bytes than its manifest says')
}

/** A signer knows the image under the address of any registry and repository, so only the end of that must be its name. */
function subjectFor(name: string, digest: string): SignedSubject {
  const [algorithm = '', hex] = digest.split(':')
  const isName = (reference = '') => {
    const [image = ''] = decodedPurl(reference).split(/@|:(?=[^/:@]*(?:@|$))/, 1)
    return reference === '' || `/${image}`.endsWith(`/${name}`)
  }
  return { digests: { [algorithm]: hex }, isName }
}

/** BuildKit names images by package URLs. */
function decodedPurl(reference: string): string {
  if (!reference.startsWith('pkg:')) return reference
  return reference.replace(/^pkg:\w+\/|\?.*/gs, '').replace(/%2F/gi, '/')
}

interface SignatureRelations {
  /** The manifests that may be signatures, by their subject. */
  signing: Map<string, string[]>
  /** The indexes that contain a manifest, by its digest. */
  indexes: Map<string, string[]>
  /** All manifests that have a subject. */
  referrers: Set<string>
}

const known = new WeakMap<readonly Manifest[], SignatureRelations>()

async function relationsIn(source: SignatureSource): Promise<SignatureRelations> {
  const versions = await source.versions()
  const before = known.get(versions)
  if (before) return before
  const found: SignatureRelations = { signing: new Map(), indexes: new Map(), referrers: new Set() }
  const add = (lists: Map<string, string[]>, key: string, value: string) => {
    if (!lists.get(key)?.push(value)) lists.set(key, [value])
  }
  for (const { version, meta } of versions) {
    if (pace.isDue) await pace.rest()
    const { subject, mediaType, artifactType = '', references } = readEntry(meta)
    if (subject !== undefined) found.referrers.add(version)
    if (subject !== undefined && SIGNING.test(artifactType)) add(found.signing, subject, version)
    if (INDEXES.includes(mediaType)) for (const part of references) add(found.indexes, part, version)
  }
  known.set(versions, found)
  return found
}

function objectsIn(list: unknown): JsonObject[] {
  return Array.isArray(list) ? list.filter(isObject) : []
}
