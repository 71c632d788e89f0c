/**
 * PUT /{path}: stores the request body as a file, sent in one request or in several (upload.ts). The status is 201 for a new file, 200 when
 * the same bytes are already stored, and 409 when other bytes are and the repository does not allow files to be replaced.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import {
  bodyDigests,
  checkDigests,
  type Digests,
  digestsOf,
  fileDigests,
  hashesFor,
  mergeDigests,
} from '../../protocol/http/digests.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { checkPath } from './path.js'
import { checkPreconditions } from './preconditions.js'
import { recordFile, refuseOtherBytes, storedReply } from './record.js'
import { storeAgain } from './repeated.js'
import { putPart } from './upload.js'

type FileCall = RouteCall<{ path: string }>

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4

export async function put(call: FileCall): Promise<Reply> {
  const { request, repository, params } = call
  const target = call.target()
  checkPath(params.path)
  checkForm(request.headers)
  await target.lookUp(params.path, '', params.path)
  const present = await repository.file(params.path)
  checkPreconditions(request.headers, present)
  if (/^true$/i.test(request.headers.get('x-checksum-deploy') ?? '')) return deployByChecksum(call, present)
  if (request.headers.has('content-range')) return putPart(call, target, present)
  const expected = mergeDigests(fileDigests(request.headers), bodyDigests(request.headers))
  if (!present || target.record.redeploy) return storeNew(call, target, present, expected)
  if (expected.sha256 !== undefined && expected.sha256 !== present.digest) throw refuseOtherBytes(present)
  await storeAgain(call, present, expected)
  return storedReply(call, present, 200)
}

async function storeNew(
  call: FileCall,
  target: PublishTarget,
  present: FileRecord | undefined,
  expected: Digests,
): Promise<Reply> {
  const { body, length, signal } = call.request
  const options = {
    hashes: hashesFor(expected),
    limit: FILE_LIMIT,
    signal,
    ...(length === undefined ? {} : { length }),
  }
  const stored = await target.receive(body, options)
  checkDigests(expected, digestsOf(stored))
  return recordFile(call, target, stored, present)
}

/**
 * Conan and other clients first ask whether the registry has the bytes, and send them only if it has not. Only this path is checked: a
 * digest alone must not let a client copy a file out of a repository that it may not read.
 */
async function deployByChecksum(call: FileCall, present: FileRecord | undefined): Promise<Reply> {
  const expected = fileDigests(call.request.headers)
  if (expected.sha256 === undefined && expected.sha1 === undefined)
    throw new RegistryError('invalid', 'X-Checksum-Deploy needs X-Checksum-Sha256 or X-Checksum-Sha1')
  const known = present && digestsOf(present)
  const isHere =
    known &&
    (['sha256', 'sha1'] as const).every((name) => expected[name] === undefined || expected[name] === known[name])
  if (!present || !isHere) throw new RegistryError('missing', 'These bytes are not here; send them')
  if (await call.target().hasLost(present))
    throw new RegistryError('missing', 'These bytes were lost here; send them', { code: 'bytes_lost' })
  return storedReply(call, present, 201)
}

function checkForm(headers: ReadonlyMap<string, string>): void {
  if (/^multipart\//i.test(headers.get('content-type') ?? ''))
    throw new RegistryError(
      'invalid',
      'Send the file itself as the body, not as a form (curl --upload-file, not --form)',
    )
  if ((headers.get('content-encoding') ?? 'identity').toLowerCase() !== 'identity')
    throw new RegistryError('invalid', 'Send the file without a Content-Encoding: it is stored as it arrives')
}
