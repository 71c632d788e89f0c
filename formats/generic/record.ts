/**
 * Records received bytes under their path and builds the reply. Each file is a package of its own: its name is the path, and its only
 * version is ''.
 */

import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { digestHeaders } from '../../protocol/http/digests.js'
import { encodePath } from '../../protocol/http/path.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { isConditional, preconditionFailed } from './preconditions.js'

type FileCall = RouteCall<{ path: string }>

/** `present`: the file that was at the path when the request's preconditions were checked. */
export async function recordFile(
  call: FileCall,
  target: PublishTarget,
  stored: StoredBlob,
  present: FileRecord | undefined,
): Promise<Reply> {
  const { path } = call.params
  if (present?.digest === stored.digest) return storedReply(call, present, 200)
  if (present && !target.record.redeploy) throw refuseOtherBytes(present)
  const file: RecordedFile = { path, ...stored }
  const before = present && (await call.repository.version(path, ''))
  const manifest = { package: path, version: '', files: [file], meta: before?.meta ?? '', publishedAt: target.now() }
  const lock = isConditional(call.request.headers) ? [{ package: path, last: await lockNumber(call, present) }] : []
  try {
    await target.commit([{ kind: 'publish', manifest }], call.principal, ...lock)
  } catch (error) {
    return await replyAfterConflict(error, call, stored)
  }
  return storedReply(call, file, present ? 200 : 201)
}

/** The reply for a file that is stored, whether by this request or an earlier one. */
export function storedReply({ base, params }: FileCall, stored: StoredBlob, status: 200 | 201): Reply {
  const { digest, size, hashes } = stored
  return json({ path: params.path, size, sha256: digest, ...hashes }, status, {
    'cache-control': 'no-store',
    location: `${base}/${encodePath(params.path)}`,
    etag: `"${digest}"`,
    ...digestHeaders(stored),
  })
}

export function refuseOtherBytes({ path, digest }: FileRecord): RegistryError {
  return new RegistryError(
    'conflict',
    `${path} is there already with other bytes (sha256 ${digest}), and files here are never replaced`,
    {
      code: 'path_taken',
    },
  )
}

/** The number for the optimistic lock. Throws `precondition` when the file has changed since the preconditions were checked. */
async function lockNumber({ repository, params }: FileCall, present: FileRecord | undefined): Promise<number> {
  const [entry, now] = [await repository.package(params.path), await repository.file(params.path)]
  if (now?.digest !== present?.digest) throw preconditionFailed('The file changed while it was sent')
  return entry?.last ?? 0
}

/** When two clients send the same bytes at the same time, both succeed. */
async function replyAfterConflict(error: unknown, call: FileCall, stored: StoredBlob): Promise<Reply> {
  if (!(error instanceof RegistryError) || error.kind !== 'conflict') throw error
  if (isConditional(call.request.headers)) throw preconditionFailed('The file changed while it was sent')
  const now = await call.repository.file(call.params.path)
  if (now?.digest === stored.digest) return storedReply(call, now, 200)
  throw error
}
