/** GET, HEAD and DELETE /{name}/blobs/{digest}. */
import type { RouteCall } from '../../protocol/format/route.js'
import { isBackwardsRange } from '../../protocol/http/range.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { checkDigest } from './digest.js'
import { failure, VERSION_HEADER } from './failure.js'
import { blobPath, checkName } from './name.js'
import { Relations } from './relations.js'
import { neededMessage } from './remove-manifest.js'

type BlobCall = RouteCall<{ name: string; digest: string }>

export async function getBlob(call: BlobCall): Promise<Reply> {
  const { name, digest } = call.params
  const path = pathOf(call)
  // The specification's conformance tests expect this refusal.
  if (isBackwardsRange(call.request.headers.get('range')))
    throw failure('range', 'SIZE_INVALID', 'The range ends before it begins')
  const reply = await call.send(path, () => blobHeaders(digest))
  if (!reply || (await asksForLostBlob(call, path))) throw unknownBlob(name, digest)
  return asBlobReply(reply, digest)
}

/** A redirect, and the reply for a blob that is still arriving, lack the headers. Other replies can be repeated only if they stay as they are. */
export function asBlobReply(reply: Reply, digest: string): Reply {
  if (reply.headers['docker-content-digest']) return reply
  const own = blobHeaders(digest)
  const { location = own.location } = reply.headers
  return { ...reply, headers: { ...reply.headers, ...own, location } }
}

export function blobHeaders(digest: string) {
  return {
    ...VERSION_HEADER,
    'content-type': 'application/octet-stream',
    'docker-content-digest': digest,
    etag: `"${digest}"`,
    // Ollama expects a redirect, and fetches the blob in ranges from this address, whatever the status.
    location: `./${digest}`,
  }
}

/** Removes a blob from an image, unless a manifest refers to it. The bytes stay for other images that have the blob. */
export async function removeBlob(call: BlobCall): Promise<Reply> {
  const { repository, params } = call
  const { name, digest } = params
  call.target()
  await changePackage(call, name, async () => {
    const file = await repository.file(pathOf(call))
    if (!file) throw unknownBlob(name, digest)
    const user = (await Relations.of(repository, name)).user(digest)
    if (user !== undefined) throw failure('unsupported', 'DENIED', neededMessage(user, digest))
    return { steps: [{ kind: 'remove', package: file.package, version: file.version }] }
  })
  return empty(202, VERSION_HEADER)
}

/** Clients upload a blob only if HEAD says that it is missing. */
async function asksForLostBlob({ request, repository }: BlobCall, path: string): Promise<boolean> {
  const { type, publishTo } = repository.record
  if (request.method !== 'HEAD' || (type !== 'local' && publishTo === undefined)) return false
  // This waits for a blob that is arriving from an upstream, so that a push which skips it finds it recorded.
  const file = await repository.file(path)
  if (!file) return false
  const holder = repository.virtual?.providerOf(file)?.member ?? repository
  return (await holder.target?.hasLost(file)) === true
}

function pathOf({ params }: BlobCall): string {
  return blobPath(checkName(params.name), checkDigest(params.digest))
}

function unknownBlob(name: string, digest: string): Error {
  return failure('missing', 'BLOB_UNKNOWN', `There is no blob ${digest} in ${name}`)
}
