/** PUT /{name}/manifests/{reference}: pushes a manifest by tag, or by digest with any number of ?tag= parameters. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionKey } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import { changePackage, type PackageChange } from '../../protocol/registry/kinds/change-package.js'
import { hasLostFiles } from '../../protocol/registry/kinds/lost-files.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { isObject, type JsonObject, parseJson } from '../text/json.js'
import { checkDigest, checkStored, digestOf, hashesFor, mismatch } from './digest.js'
import { entryOf } from './entry.js'
import { failure, VERSION_HEADER } from './failure.js'
import {
  type Descriptor,
  IMAGE_CONFIG,
  listingRefusal,
  MANIFEST_LIMIT,
  MANIFEST_VALUES,
  type ParsedManifest,
  parseManifest,
} from './manifest.js'
import { blobPath, blobsOf, checkName, checkTag, manifestPath } from './name.js'
import { copySkippedBlobs, inOtherMember } from './other-members.js'
import { RestoredContent } from './restored.js'
import { manifestLocation } from './view.js'

type ManifestCall = RouteCall<{ name: string; reference: string }>

const MAX_TAGS = 100

export interface PushedManifest {
  name: string
  digest: string
  bytes: Uint8Array
  document: ParsedManifest
  tags: string[]
  /** Whether the client named the manifest by its digest. */
  isByDigest: boolean
}

export async function putManifest(call: ManifestCall): Promise<Reply> {
  const pushed = await readManifest(call)
  await copySkippedParts(call, pushed)
  return publishManifest(call, pushed)
}

/** Indexes that are nested more deeply must be pushed in full. */
const MAX_COPIED_DEPTH = 4

/** Completes a push to a virtual repository with the parts that the client has skipped because another member has them. */
async function copySkippedParts(call: ManifestCall, { name, document }: PushedManifest, depth = 0): Promise<void> {
  await copySkippedBlobs(call, name, document.blobs)
  for (const { digest, mediaType } of depth < MAX_COPIED_DEPTH ? document.manifests : []) {
    const found = await inOtherMember(call, name, manifestPath(name, digest))
    if (!found) continue
    const bytes = await collect(found.read(), MANIFEST_LIMIT)
    const part = { name, digest, bytes, document: parseManifest(bytes, mediaType), tags: [], isByDigest: true }
    await copySkippedParts(call, part, depth + 1)
    await publishManifest(call, part)
  }
}

export async function publishManifest(call: ManifestCall, pushed: PushedManifest): Promise<Reply> {
  await changePackage(call, pushed.name, () => changeFor(call, pushed), [blobsOf(pushed.name)])
  return acceptedReply(call, pushed)
}

/** Throws for a manifest that is malformed, or that has another digest than the client says. */
export async function readManifest(call: ManifestCall): Promise<PushedManifest> {
  const { request, params } = call
  const name = checkName(params.name)
  const asked = parseTarget(params.reference, request.query)
  call.target()
  const bytes = await readBytes(request)
  if (pace.isDue) await pace.rest()
  const digest = digestOf(bytes, asked.digest)
  if (asked.digest !== undefined && digest !== asked.digest) throw mismatch(digest, asked.digest)
  const document = parseManifest(bytes, request.headers.get('content-type'))
  return { name, digest, bytes, document, tags: asked.tags, isByDigest: asked.digest !== undefined }
}

async function changeFor(call: ManifestCall, pushed: PushedManifest): Promise<PackageChange | undefined> {
  const { name, digest, document, bytes, tags } = pushed
  const { revived, present } = await checkReferences(call, name, document)
  const known = await call.repository.version(name, digest)
  if (known) {
    if (await hasLostFiles(call.target(), known)) await storeManifest(call, pushed)
    const steps = await tagSteps(call, pushed)
    return steps.length === 0 ? undefined : { steps, isLocked: false }
  }
  const refusal = listingRefusal(document)
  if (refusal) throw refusal
  const files = [await storeManifest(call, pushed)]
  const meta = entryOf(document, bytes.length, await readConfig(call, name, document))
  const manifest = { package: name, version: digest, files, meta, publishedAt: call.target().now() }
  const tagged = tags.map((tag): Step => ({ kind: 'tag', package: name, tag, version: digest }))
  return { steps: [...revived, { kind: 'publish', manifest }, ...tagged], isLocked: false, present }
}

/** In bytes. Larger configurations are not read, nor are those of artifacts other than images. */
const CONFIG_LIMIT = 1024 * 1024

/** The configuration of an image, which names its platform. A malformed one is accepted, because registries do not check it. */
async function readConfig(
  { repository }: ManifestCall,
  name: string,
  { blobs: [config] }: ParsedManifest,
): Promise<JsonObject | undefined> {
  if (!config || !IMAGE_CONFIG.test(config.mediaType) || config.size > CONFIG_LIMIT) return undefined
  const file = await repository.file(blobPath(name, config.digest))
  const bytes = file && (await collect((await repository.open(file)).read(), CONFIG_LIMIT))
  if (pace.isDue) await pace.rest()
  try {
    const value = bytes && parseJson(bytes.toString(), 'The configuration', MANIFEST_VALUES)
    return isObject(value) ? value : undefined
  } catch {
    return undefined
  }
}

/** Stores the bytes of a manifest, to which no name refers yet. */
export async function storeManifest(
  call: Pick<RouteCall<unknown>, 'target' | 'request'>,
  { name, digest, bytes }: Pick<PushedManifest, 'name' | 'digest' | 'bytes'>,
): Promise<RecordedFile> {
  const options = {
    hashes: hashesFor(digest),
    limit: MANIFEST_LIMIT,
    signal: call.request.signal,
    length: bytes.length,
  }
  const stored = await call.target().receive(singleChunk(bytes), options)
  checkStored(stored, digest)
  return { path: manifestPath(name, digest), ...stored }
}

export function acceptedReply(call: ManifestCall, { name, digest, tags, isByDigest, document }: PushedManifest): Reply {
  const { subject } = document
  return empty(201, {
    ...VERSION_HEADER,
    location: manifestLocation(call, name, digest),
    'docker-content-digest': digest,
    ...(tags.length === 0 || !isByDigest ? {} : { 'oci-tag': tags.join(', ') }),
    ...(subject === undefined ? {} : { 'oci-subject': subject.digest }),
  })
}

function parseTarget(reference: string, query: string): { digest: string | undefined; tags: string[] } {
  if (!reference.includes(':')) return { digest: undefined, tags: [checkTag(reference)] }
  const tags = new URLSearchParams(query).getAll('tag').map(checkTag)
  if (tags.length > MAX_TAGS)
    throw failure('invalid', 'MANIFEST_INVALID', `At most ${MAX_TAGS} tags can be set at once`)
  return { digest: checkDigest(reference), tags: [...new Set(tags)] }
}

/** The steps for those tags that do not name the manifest yet. */
export async function tagSteps(
  { repository }: Pick<RouteCall<unknown>, 'repository'>,
  { name, digest, tags }: Pick<PushedManifest, 'name' | 'digest' | 'tags'>,
): Promise<Step[]> {
  const steps: Step[] = []
  for (const tag of tags)
    if ((await repository.tag(name, tag)) !== digest) steps.push({ kind: 'tag', package: name, tag, version: digest })
  return steps
}

export interface References {
  present: VersionKey[]
  /** The steps that restore what was removed after the registry had told this client that it has it. */
  revived: Step[]
}

/**
 * The image must be complete before it can be pulled, so everything that the manifest refers to must be there first. Only the subject may
 * be absent.
 */
export async function checkReferences(
  call: Pick<RouteCall<unknown>, 'repository' | 'target'>,
  name: string,
  manifest: ParsedManifest,
): Promise<References> {
  const { repository } = call
  const present: VersionKey[] = []
  const returning = new RestoredContent(repository, call.target(), name)
  for (const { digest, size } of distinct(manifest.blobs)) {
    if (pace.isDue) await pace.rest()
    const blob = await repository.file(blobPath(name, digest))
    const found = blob ?? (await returning.addBlob(digest))
    if (!found) throw failure('missing', 'MANIFEST_BLOB_UNKNOWN', `The blob ${digest} is not in ${name}; push it first`)
    if (blob && (await call.target().hasLost(blob))) {
      // A node tells its clients that it has the blob, so they do not send it there.
      const sentence = `The primary has lost the bytes of the blob ${digest}; push the image to the primary itself, not through a node`
      throw failure('missing', 'MANIFEST_BLOB_UNKNOWN', sentence)
    }
    if (found.size !== size)
      throw failure('invalid', 'MANIFEST_INVALID', `The blob ${digest} has ${found.size} bytes, not ${size}`)
    if (blob) present.push(blob)
  }
  for (const { digest } of distinct(manifest.foreign)) {
    if (pace.isDue) await pace.rest()
    const layer = await repository.file(blobPath(name, digest))
    if (layer) present.push(layer)
    else await returning.addBlob(digest)
  }
  for (const { digest } of distinct(manifest.manifests)) {
    if (pace.isDue) await pace.rest()
    const file = (await repository.file(manifestPath(name, digest))) ?? (await repository.file(blobPath(name, digest)))
    if (file) present.push(file)
    else if (!(await returning.addManifest(digest)))
      throw failure('missing', 'MANIFEST_BLOB_UNKNOWN', `The manifest ${digest} is not in ${name}; push it first`)
  }
  return { present, revived: returning.steps }
}

function distinct(descriptors: Descriptor[]): Iterable<Descriptor> {
  return new Map(descriptors.map((each) => [each.digest, each])).values()
}

async function readBytes({ body, headers, signal }: HttpRequest): Promise<Buffer> {
  if ((headers.get('content-encoding') ?? 'identity') !== 'identity')
    throw failure('invalid', 'MANIFEST_INVALID', 'A manifest is sent as it is, without a Content-Encoding')
  return collect(bounded(body, MANIFEST_LIMIT, signal))
}
