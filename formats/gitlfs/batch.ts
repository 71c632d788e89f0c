/**
 * POST objects/batch: tells the client where to get or send each object. The addresses are not signed, because git-lfs sends them the same
 * credentials as this request. A refusal of one object is a part of the reply, so that the others are still transferred.
 */

import { hasUpstream } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { encodePath } from '../../protocol/http/path.js'
import type { Reply } from '../../protocol/http/reply.js'
import { statusOf } from '../../protocol/http/status.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import { asIncomplete } from '../../protocol/registry/serving/upstream-questions.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { ParallelQueue } from '../../protocol/runtime/parallel.js'
import { jsonIn } from '../../protocol/runtime/reading/json-in.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { checkPath } from '../generic/path.js'
import { isObject } from '../text/json.js'
import { batchReply, type LfsAnswer, readBatch } from '../text/lfs-batch.js'
import { askUpstreams, holdingOf, outageIn } from './availability.js'
import { objectPath, type PlacedObject } from './paths.js'
import { BATCH_FORBIDDEN, ObjectRefusal } from './upstream.js'

type BatchCall = RouteCall<{ objects: string }>
/** Whether the client is to transfer the object, or why it cannot. */
type TransferVerdict = boolean | RegistryError

interface CheckedBatch {
  verdicts: TransferVerdict[]
  /** An object is offered on the strength of its record alone. */
  isUnconfirmed?: boolean
}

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
  const placed = objects.map((object) => ({ folder, ...object }))
  for (const object of placed) checkPath(objectPath(object))
  const { verdicts, isUnconfirmed }: CheckedBatch =
    operation === 'upload' ? { verdicts: await checkUploads(call, placed) } : await checkDownloads(call, placed)
  const reply = batchReply(
    objects.map((object, at): LfsAnswer => {
      const verdict = verdicts[at]
      if (verdict instanceof RegistryError)
        return {
          ...object,
          error: {
            code: verdict instanceof ObjectRefusal ? verdict.status : statusOf(verdict),
            message: verdict.message,
          },
        }
      const href = `${call.base}/${encodePath(objectPath({ folder, ...object }))}`
      return verdict ? { ...object, actions: { [operation]: { href } } } : object
    }),
  )
  // Only the primary knows whether it still has the bytes that a node lacks. A node that is cut off goes by the records.
  return isUnconfirmed ? asIncomplete(reply) : reply
}

/** Only this folder counts as having an object: knowing a hash must neither reveal nor grant the files of others. */
function checkUploads(call: BatchCall, objects: readonly PlacedObject[]): Promise<TransferVerdict[]> {
  const target = call.target()
  return checkEach(objects, async (object) => {
    const path = objectPath(object)
    call.requireAccess('write', path)
    const present = await call.repository.file(path)
    if (present) return target.hasLost(present)
    await target.checkRoom(object.size)
    return true
  })
}

/** While an upstream cannot be asked, clients still get the objects that are here. A batch without any of those fails as a whole. */
async function checkDownloads(call: BatchCall, objects: readonly PlacedObject[]): Promise<CheckedBatch> {
  const { repository } = call
  const held = repository.held()
  const holdings = await checkEach(objects, async (object) => {
    call.requireAccess('read', objectPath(object))
    return holdingOf(repository, held, objectPath(object))
  })
  const open = objects.filter((_, at) => holdings[at] === 'fetched' || holdings[at] === 'unknown')
  const isOffered = open.length > 0 && hasUpstream(repository) ? await askUpstreams(call, open) : undefined
  const verdicts = await checkEach(objects, async (object, at): Promise<TransferVerdict> => {
    const holding = holdings[at] ?? 'unknown'
    if (holding instanceof RegistryError) return holding
    const found = holding === 'here' || holding === 'pushed' || (await isOffered?.(object, holding).catch(outageIn))
    const sentence = `There is no object with this id and ${object.size} bytes in ${repository.key}`
    return found || new RegistryError('missing', sentence)
  })
  const outage = verdicts.filter(isOutage).find((verdict) => !(verdict instanceof ObjectRefusal))
  if (outage && !verdicts.includes(true))
    throw outage.code === BATCH_FORBIDDEN ? new RegistryError('forbidden', outage.message) : outage
  return { verdicts, isUnconfirmed: holdings.includes('pushed') }
}

function checkEach<T>(
  objects: readonly PlacedObject[],
  check: (object: PlacedObject, at: number) => Promise<T>,
): Promise<(T | RegistryError)[]> {
  const lookups = new ParallelQueue(LOOKUPS_AT_ONCE)
  const checkOne = async (object: PlacedObject, at: number): Promise<T | RegistryError> => {
    if (pace.isDue) await pace.rest()
    return check(object, at).catch((error: unknown) => {
      if (error instanceof RegistryError && ABOUT_ONE_OBJECT.includes(error.kind)) return error
      throw error
    })
  }
  return Promise.all(objects.map((object, at) => lookups.run(() => checkOne(object, at))))
}
