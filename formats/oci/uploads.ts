/**
 * POST /{name}/blobs/uploads/: begins an upload, stores a whole blob at once (?digest=), or mounts an existing blob (?mount=, with or
 * without ?from=).
 */

import { randomBytes } from 'node:crypto'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { acceptBlob, BLOB_LIMIT, blobReply } from './accept.js'
import { blobName, checkDigest, hashesFor } from './digest.js'
import { blobPath, checkName, imageOf } from './name.js'
import { progressHeaders, uploadKey } from './progress.js'
import { recordBlob } from './record-blob.js'
import { repositoryUrlOf } from './view.js'

type ImageCall = RouteCall<{ name: string }>

export async function beginUpload(call: ImageCall): Promise<Reply> {
  const name = checkName(call.params.name)
  const target = call.target()
  const asked = new URLSearchParams(call.request.query)
  const [digest, mounted] = [asked.get('digest'), asked.get('mount')]
  if (digest !== null) return takeWhole(call, name, checkDigest(digest))
  if (mounted !== null) {
    const source = await mountable(call, checkDigest(mounted), asked.get('from') ?? undefined)
    if (source && !(await target.hasLost(source))) {
      await recordBlob(call, { name, digest: mounted, stored: source })
      return blobReply(call, name, mounted)
    }
  }
  await target.checkRoom(0)
  // The id must be unique and impossible to guess. It contains no information.
  const id = randomBytes(16).toString('hex')
  await target.begin(uploadKey(call, name, id))
  return empty(202, progressHeaders(call, { name, id, offset: 0 }))
}

async function takeWhole(call: ImageCall, name: string, digest: string): Promise<Reply> {
  const { body, length, signal } = call.request
  const options = { hashes: hashesFor(digest), limit: BLOB_LIMIT, signal, ...(length === undefined ? {} : { length }) }
  return acceptBlob(call, name, digest, await call.target().receive(body, options))
}

/** Finds a blob that the client may read, in the image given by `from` or anywhere. Returns undefined when the client has to upload it. */
async function mountable(call: ImageCall, digest: string, from: string | undefined): Promise<RecordedFile | undefined> {
  const here = await call.repository.file(blobPath(call.params.name, digest))
  if (here) return here
  if (from !== undefined) return mountedFrom(call, digest, from)
  const sha256 = blobName(digest)
  return sha256 === undefined ? inOtherImages(call, digest) : call.copyOf(sha256)
}

/** The content store finds bytes by their SHA-256. For other digests, a limited number of images in this repository is searched. */
async function inOtherImages(call: ImageCall, digest: string): Promise<RecordedFile | undefined> {
  const { repository } = call
  const names = (await repository.packages({ limit: LOOKED_THROUGH })).map(({ name }) => imageOf(name))
  for (const name of names) {
    const file =
      name !== undefined && call.may('read', blobPath(name, digest))
        ? await repository.file(blobPath(name, digest))
        : undefined
    if (file && !(await call.hidesPart(repository, file))) return file
  }
  return undefined
}

const LOOKED_THROUGH = 500

async function mountedFrom(call: ImageCall, digest: string, from: string): Promise<RecordedFile | undefined> {
  const { before } = repositoryUrlOf(call)
  const slash = from.indexOf('/')
  const [key, name] = from.startsWith(before)
    ? [call.repository.key, from.slice(before.length)]
    : [from.slice(0, slash), from.slice(slash + 1)]
  try {
    const source = call.elsewhere(key, blobPath(name, digest))
    const file = await source?.file(blobPath(name, digest))
    return source && file && !(await call.hidesPart(source, file)) ? file : undefined
  } catch (error) {
    // The layer is withheld there. The client uploads it instead, if it has the bytes.
    if (error instanceof RegistryError && error.kind === 'forbidden') return undefined
    throw error
  }
}
