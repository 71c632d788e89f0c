/**
 * An upload in progress, at /{name}/blobs/uploads/{id}: PATCH appends to it, PUT completes it, GET reports its progress, and DELETE cancels
 * it. It belongs to its user, image and repository. The data survives a restart, and is then hashed again.
 */

import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Upload } from '../../protocol/stores/blobs/store.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { acceptBlob, BLOB_LIMIT, blobReply } from './accept.js'
import { checkDigest, hashesFor } from './digest.js'
import { errorReply, failure, VERSION_HEADER } from './failure.js'
import { blobPath, checkName } from './name.js'
import { progressHeaders, uploadKey } from './progress.js'

type UploadCall = RouteCall<{ name: string; id: string }>

export async function readUpload(call: UploadCall): Promise<Reply> {
  const { offset } = await resumeUpload(call)
  return empty(204, progressHeaders(call, { ...call.params, offset }))
}

export async function cancelUpload(call: UploadCall): Promise<Reply> {
  await (await resumeUpload(call)).abort()
  return empty(204, VERSION_HEADER)
}

/** PATCH: appends the part given in Content-Range, or the whole body if there is no such header. */
export async function addToUpload(call: UploadCall): Promise<Reply> {
  const upload = await resumeUpload(call)
  const refused = await append(call, upload)
  return refused ?? empty(202, progressHeaders(call, { ...call.params, offset: upload.offset }))
}

/** PUT ?digest=: appends the last part, if any, and completes the blob. */
export async function endUpload(call: UploadCall): Promise<Reply> {
  const { params, request, repository } = call
  const target = call.target()
  const digest = checkDigest(new URLSearchParams(request.query).get('digest') ?? '')
  const upload = await target.resume(keyOf(call))
  // A client that did not receive the reply repeats the request.
  if (!upload && (await repository.file(blobPath(params.name, digest)))) return blobReply(call, params.name, digest)
  if (!upload) throw unknownUpload()
  const refused = await append(call, upload)
  if (refused) return refused
  return acceptBlob(call, params.name, digest, await upload.commit({ hashes: hashesFor(digest) }))
}

function keyOf(call: UploadCall): string {
  checkName(call.params.name)
  return uploadKey(call, call.params.name, call.params.id)
}

async function resumeUpload(call: UploadCall): Promise<Upload> {
  const upload = await call.target().resume(keyOf(call))
  if (!upload) throw unknownUpload()
  return upload
}

function unknownUpload(): RegistryError {
  return failure('missing', 'BLOB_UPLOAD_UNKNOWN', 'There is no such upload; it has ended, or was given up')
}

/** Returns undefined on success, otherwise a reply with the offset at which to continue. */
async function append(call: UploadCall, upload: Upload): Promise<Reply | undefined> {
  const { request } = call
  const { length } = request
  const part = parseContentRange(request.headers.get('content-range'))
  if (part && part.first !== upload.offset) return outOfOrder(call, upload.offset)
  const size = part && part.last - part.first + 1
  if (size !== undefined && length !== undefined && length !== size)
    throw failure('invalid', 'SIZE_INVALID', 'Content-Length and Content-Range contradict each other')
  if (length === 0) return undefined
  const target = call.target()
  await target.checkRoom(upload.offset + (length ?? 0))
  const before = upload.offset
  const body = withinRoom(request.body, target, before)
  const limit = size === undefined ? BLOB_LIMIT : before + size
  const after = await added(upload.append(body, { limit, signal: request.signal }))
  if (size !== undefined && after !== before + size)
    throw failure(
      'invalid',
      'SIZE_INVALID',
      `The part has ${after - before} bytes, not the ${size} of its Content-Range`,
    )
  return undefined
}

async function added(appending: Promise<number>): Promise<number> {
  try {
    return await appending
  } catch (error) {
    if (error instanceof RegistryError && error.kind === 'conflict')
      throw new RegistryError('conflict', error.message, { code: 'BLOB_UPLOAD_INVALID', cause: error })
    throw error
  }
}

/** For a body of unknown length, repeatedly checks whether there is still room for it. */
async function* withinRoom(
  body: AsyncIterable<Uint8Array>,
  target: PublishTarget,
  before: number,
): AsyncGenerator<Uint8Array, void, undefined> {
  let size = before
  let asked = before
  for await (const chunk of body) {
    size += chunk.length
    if (size - asked > ASK_AFTER_BYTES) {
      asked = size
      await target.checkRoom(size)
    }
    yield chunk
  }
}

const ASK_AFTER_BYTES = 64 * 1024 * 1024

function outOfOrder(call: UploadCall, offset: number): Reply {
  const error = failure('range', 'BLOB_UPLOAD_INVALID', `The upload goes on at byte ${offset}`)
  const reply = errorReply(error, 416, call.request)
  return { ...reply, headers: { ...reply.headers, ...progressHeaders(call, { ...call.params, offset }) } }
}

/** Parses 'FIRST-LAST', both inclusive. This is not the Content-Range of RFC 9110, although some clients send that. */
function parseContentRange(header: string | undefined): { first: number; last: number } | undefined {
  if (header === undefined) return undefined
  const [, first, last] = /^(?:bytes[ =])?(\d{1,15})-(\d{1,15})(?:\/(?:\d{1,15}|\*))?$/.exec(header.trim()) ?? []
  if (first === undefined || Number(last) < Number(first))
    throw failure('invalid', 'BLOB_UPLOAD_INVALID', 'Content-Range is not of the form FIRST-LAST')
  return { first: Number(first), last: Number(last) }
}
