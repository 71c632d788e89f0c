/**
 * How a node forwards a client's request to the node that has leased the name (requests of the peer wire):
 *
 *     lease-publish  JSON {id, method, target, headers, length?, remote, origin, prefix?}
 *                    ->  line feeds while it works | one line of JSON {status, reason?, headers, accepted?, last?} | the reply's body
 *     lease-body     JSON {id}  ->  the body of that request, once
 *
 * `accepted`: by lease, the number of the newest entry (lease.ts) that the node accepted since the request. Older nodes know only `last`,
 * the highest of these numbers.
 */
import { z } from 'zod'
import { RegistryError } from '../../runtime/errors.js'
import { checked } from '../../runtime/reading/checked.js'
import { jsonIn } from '../../runtime/reading/json-in.js'

export const WORKING = 10

const headers = z.record(z.string(), z.string())
const requestShape = z.object({
  id: z.uuid(),
  method: z.string().regex(/^[A-Z]{1,16}$/),
  /** Path and query, as sent. */
  target: z.string().startsWith('/'),
  headers,
  length: z.int().nonnegative().optional(),
  remote: z.string(),
  origin: z.string(),
  /** Older nodes do not send it. */
  prefix: z.string().optional(),
})
const replyShape = z.object({
  status: z.int().min(200).max(599),
  reason: z.string().optional(),
  headers,
  accepted: z.record(z.string(), z.int()).optional(),
  last: z.int().optional(),
})
const bodyShape = z.object({ id: z.uuid() })

export type PassedRequest = z.infer<typeof requestShape>
export type PassedReply = z.infer<typeof replyShape>

export const encodePassed = (passed: PassedRequest | z.infer<typeof bodyShape>): Buffer =>
  Buffer.from(JSON.stringify(passed))
export const encodeHead = (reply: PassedReply): Buffer => Buffer.from(`${JSON.stringify(reply)}\n`)

/** Throws `invalid`. */
export const decodePassed = (payload: Uint8Array): PassedRequest => parsed(requestShape, payload)
/** Throws `invalid`. */
export const decodeBodyAsk = (payload: Uint8Array): { id: string } => parsed(bodyShape, payload)

/** Throws `invalid` if the answer is incomplete. */
export function decodeAnswer(answer: Buffer): PassedReply & { body: Buffer } {
  const start = answer.findIndex((byte) => byte !== WORKING)
  const end = start < 0 ? -1 : answer.indexOf(WORKING, start)
  return { ...parsed(replyShape, answer.subarray(start, Math.max(end, 0))), body: answer.subarray(end + 1) }
}

function parsed<T>(shape: z.ZodType<T>, payload: Uint8Array): T {
  const { data, problems } = checked(shape, jsonIn(payload))
  if (!problems) return data
  throw new RegistryError('invalid', 'That is no request that was passed on, nor its answer', {
    code: 'malformed_message',
  })
}
