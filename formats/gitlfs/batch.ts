/**
 * POST objects/batch: tells the client where to get or send each object. The addresses are not signed, because git-lfs sends them the same
 * credentials as this request. A refusal of one object is a part of the reply, so that the others are still transferred.
 */
import { RegistryError } from '../../protocol/errors.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { statusOf } from '../../protocol/http/status.js'
import { ignoreOutage } from '../../protocol/kinds/checks.js'
import { pace } from '../../protocol/reading/pace.js'
import { jsonIn } from '../../protocol/runtime/json-in.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { checkPath } from '../generic/path.js'
import { isObject } from '../text/json.js'
import { batchReply, type LfsAnswer, type LfsObject, readBatch } from '../text/lfs-batch.js'
import { objectPath } from './paths.js'

type BatchCall = RouteCall<{ objects: string }>
/** Tells whether the client is to transfer the object, or throws why it cannot. */
type TransferCheck = (path: string, size: number) => Promise<boolean>

const LOOKUPS_AT_ONCE = 32
/** Other errors fail the whole batch, so that the client logs in or tries again. */
const ABOUT_ONE_OBJECT = ['missing', 'forbidden', 'too_large', 'over_quota']

export function isUpload(body: Uint8Array): boolean {
  const batch = jsonIn(body)
  return isObject(batch) && batch.operation === 'upload'
}

export async function answerBatch(call: BatchCall): Promise<Reply> {
  const { operation, objects } = await readBatch(call.request)
  const folder = call.params.objects.slice(0, -'objects'.length)
  const needsTransfer = operation === 'upload' ? uploadCheck(call) : downloadCheck(call)
  const answer = async (object: LfsObject): Promise<LfsAnswer> => {
    const path = objectPath({ folder, ...object })
    checkPath(path)
    if (pace.isDue) await pace.rest()
    try {
      if (!(await needsTransfer(path, object.size))) return object
      return { ...object, actions: { [operation]: { href: `${call.base}/${encodePath(path)}` } } }
    } catch (error) {
      if (!(error instanceof RegistryError && ABOUT_ONE_OBJECT.includes(error.kind))) throw error
      return { ...object, error: { code: statusOf(error), message: error.message } }
    }
  }
  const lookups = new ParallelQueue(LOOKUPS_AT_ONCE)
  return batchReply(await Promise.all(objects.map((object) => lookups.run(() => answer(object)))))
}

/** Only this folder counts as having an object: knowing a hash must neither reveal nor grant the files of others. */
function uploadCheck(call: BatchCall): TransferCheck {
  const target = call.target()
  return async (path, size) => {
    call.requireAccess('write', path)
    const present = await call.repository.file(path)
    if (present) return target.hasLost(present)
    await target.checkRoom(size)
    return true
  }
}

/** An upstream is asked only when the client downloads the object, so that a node answers every batch by itself. */
function downloadCheck(call: BatchCall): TransferCheck {
  const { repository } = call
  const held = repository.record.type === 'remote' || repository.hasRemoteMember ? repository.held() : undefined
  return async (path, size) => {
    call.requireAccess('read', path)
    // This throws if a rule refuses the object.
    if (held) await held.file(path).catch(ignoreOutage)
    else if (!(await repository.file(path)))
      throw new RegistryError('missing', `There is no object with this id and ${size} bytes in ${repository.key}`)
    return true
  }
}
