/**
 * Finds the signatures of an image. They are layers of other manifests, which are attached to the image's manifest in one of two ways: as
 * referrers, which name it as their `subject`, or under cosign's tags sha256-DIGEST.sig and sha256-DIGEST.att. A signature of an index counts
 * for all manifests that the index contains. signature-exemption.ts decides which manifests need none.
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
import { needsNoSignature } from './signature-exemption.js'
import { mayVouch, objectsIn, signatureIn } from './signature-layers.js'
import { relationsIn, SIGNING } from './signature-relations.js'
import { questions, referrersReference } from './upstream.js'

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
    if (isObject(manifest) && (await needsNoSignature(version, manifest, tags, source))) return []
    return [{ file, documents: () => documentsOf(version, source) }]
  },
  vouchesFor: ({ meta }, tags) => {
    const { subject, mediaType, references } = readEntry(meta)
    const signed = [subject, ...tags.map(subjectOf)].filter((one) => one !== undefined)
    return INDEXES.includes(mediaType) ? [...signed, ...references] : signed
  },
}

/** Yields the signature documents of the manifest itself, then those of the indexes that contain it. */
async function* documentsOf(
  { package: name, version }: Manifest,
  source: SignatureSource,
): AsyncGenerator<SignatureDocument, void, undefined> {
  const digests = new Set([version])
  const budget = new Budget('The image', { 'manifests with signatures': 1000 })
  // The loop also visits the digests that are added on the way.
  for (const digest of digests) {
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
    for (const index of (await relationsIn(source)).indexesWith.get(digest) ?? []) digests.add(index)
  }
}

/** Yields the manifests that may sign a digest. `askAgain`: an upstream is asked anew, since it may have got signatures meanwhile. */
async function* attachedTo(
  name: string,
  digest: string,
  source: SignatureSource,
  askAgain: boolean,
): AsyncGenerator<JsonObject, void, undefined> {
  const tags = ['sig', 'att'].map((suffix) => `${digest.replace(':', '-')}.${suffix}`)
  for (const reference of [...tags, ...(await referrersOf(name, digest, source, askAgain))]) {
    const document = await manifestAt(name, reference, source, askAgain)
    const manifest = document && parseJson(document, 'The manifest of a signature', MANIFEST_VALUES)
    if (isObject(manifest)) yield manifest
  }
}

/** The bytes of the manifest with this tag or digest, from the upstream if the repository has one. undefined: there is none. */
async function manifestAt(
  name: string,
  reference: string,
  source: SignatureSource,
  askAgain: boolean,
): Promise<Buffer | undefined> {
  const request = { path: manifestPath(name, reference), headers: { accept: MANIFESTS.join(', ') } }
  if (source.upstream) return source.upstream(request, askAgain && !isDigest(reference))
  const digest = isDigest(reference) ? reference : await source.tag(reference)
  return digest === undefined ? undefined : source.document(manifestPath(name, digest))
}

/** The digests of the referrers that may be signatures, the newest first. */
async function referrersOf(
  name: string,
  digest: string,
  source: SignatureSource,
  askAgain: boolean,
): Promise<string[]> {
  if (!source.upstream) return (await relationsIn(source)).signaturesOf.get(digest)?.toReversed() ?? []
  for (const request of questions(name, referrersReference(digest))) {
    const document = await source.upstream(request, askAgain)
    const listed = document && parseReferrerList(document, digest)
    // A referrer whose type is not listed may be a signature.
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

/**
 * What a signature must name to count for this manifest. The signer may have known the image at another registry or in another repository,
 * so the signed name need only end with the image's name.
 */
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
