/** The last step of every blob upload: compares the digest, records the blob, and replies with its location. */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { checkStored } from './digest.js'
import { VERSION_HEADER } from './failure.js'
import { recordBlob } from './record-blob.js'
import { blobLocation } from './view.js'

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
export const BLOB_LIMIT = 1024 ** 4

/** Throws DIGEST_INVALID. */
export async function acceptBlob(
  call: RouteCall<unknown>,
  name: string,
  digest: string,
  received: StoredBlob,
): Promise<Reply> {
  checkStored(received, digest)
  await recordBlob(call, { name, digest, stored: received })
  return blobReply(call, name, digest)
}

export function blobReply(call: RouteCall<unknown>, name: string, digest: string): Reply {
  return empty(201, { ...VERSION_HEADER, location: blobLocation(call, name, digest), 'docker-content-digest': digest })
}
