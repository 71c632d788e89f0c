/**
 * Sends one event to its receiver. It connects only to addresses that the guard allows, follows no redirect, and reads a limited part of the
 * reply in limited time. Errors name the host only, because the rest of the URL may be a credential.
 */

import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { hashedId } from '../../events/event.js'
import type { Egress } from '../../network/egress.js'
import { retryAfterMs } from '../../network/retry-after.js'
import { WEBHOOK_FORMATS } from './format.js'
import { signedHeaders } from './signature.js'
import type { Attempt, Delivery, WebhookAddress, WebhookSettings } from './webhook.js'

export interface SendParts {
  egress: Pick<Egress, 'to'>
  nowMs: () => number
  /** Default: 30 s. */
  deadlineMs?: number
}

export interface Sent extends Attempt {
  /** The reply, if it is short enough to be read completely. */
  whole: string | undefined
  /** The delay that the receiver asks for before the next attempt. */
  retryAfterMs: number | undefined
  /** After how many attempts the event is given up, because another one would fail in the same way. undefined: the receiver may recover. */
  mostAttempts: number | undefined
}

const DEADLINE_MS = 30_000
const MAX_REPLY_BYTES = 64 * 1024
const KEPT_CHARACTERS = 1000
/**
 * The number of attempts, over ten minutes, for an event that the receiver refuses as invalid. The receiver may be about to be repaired.
 */
export const ATTEMPTS_IF_REFUSED = 8
/** Statuses that are about this event, not about the receiver. */
const MOST_ATTEMPTS: Readonly<Record<number, number>> = {
  400: ATTEMPTS_IF_REFUSED,
  413: 1,
  422: ATTEMPTS_IF_REFUSED,
}
/** Earlier versions stored ids that contain names, which may not fit into a header. */
const PLAIN_ID = /^[\x21-\x7e]+$/

/** Never throws. `signal`: ends the attempt, as a failure. */
export function send(
  { url, secret, previous, header, format = 'cloudevents' }: WebhookAddress & Pick<WebhookSettings, 'format'>,
  { event, body: cloudEvent }: Pick<Delivery, 'event' | 'body'>,
  parts: SendParts,
  signal: AbortSignal,
): Promise<Sent> {
  const atMs = parts.nowMs()
  const id = PLAIN_ID.test(event) ? event : hashedId(event)
  const secrets = [secret, ...(previous && Date.parse(previous.until) > atMs ? [previous.secret] : [])]
  const { contentType, bodyOf } = WEBHOOK_FORMATS[format]
  const body = bodyOf(cloudEvent)
  const headers = {
    ...(header ? { [header.name]: header.value } : {}),
    'content-type': contentType,
    ...signedHeaders(secrets, { id, atMs, body }),
  }
  return post(new URL(url), { headers, body }, parts, signal)
}

/** Like `send`, for any body. */
export async function post(
  url: URL,
  request: { headers: Record<string, string>; body: string },
  { egress, nowMs, deadlineMs = DEADLINE_MS }: SendParts,
  signal: AbortSignal,
): Promise<Sent> {
  const startMs = nowMs()
  const done = (sent: Partial<Sent>): Sent => ({
    at: new Date(startMs).toISOString(),
    tookMs: nowMs() - startMs,
    status: undefined,
    reply: '',
    error: undefined,
    whole: undefined,
    retryAfterMs: undefined,
    mostAttempts: undefined,
    ...sent,
  })
  try {
    const {
      statusCode,
      headers,
      body: replied,
    } = await egress.to(url).request({
      origin: url.origin,
      path: url.pathname + url.search,
      method: 'POST',
      headers: { ...request.headers, 'user-agent': 'cairn' },
      body: request.body,
      signal: deadline(deadlineMs, signal),
    })
    const { bytes, isWhole } = await beginningOf(replied)
    const text = bytes.toString('utf8').replaceAll('\0', '')
    const retryAfter = headers['retry-after']
    return done({
      status: statusCode,
      reply: text.slice(0, KEPT_CHARACTERS),
      error: refusal(statusCode),
      whole: isWhole ? text : undefined,
      retryAfterMs: retryAfterMs(typeof retryAfter === 'string' ? retryAfter : undefined, nowMs()),
      mostAttempts: MOST_ATTEMPTS[statusCode],
    })
  } catch (error) {
    const isUnsendable = error instanceof RegistryError && error.kind === 'invalid'
    return done({ error: sentence(error, url.host), mostAttempts: isUnsendable ? 1 : undefined })
  }
}

/** Closes the connection instead of reading a reply that is too long. */
async function beginningOf(reply: AsyncIterable<Uint8Array>): Promise<{ bytes: Buffer; isWhole: boolean }> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of reply) {
    chunks.push(chunk)
    size += chunk.length
    if (size > MAX_REPLY_BYTES) return { bytes: Buffer.concat(chunks).subarray(0, MAX_REPLY_BYTES), isWhole: false }
  }
  return { bytes: Buffer.concat(chunks), isWhole: true }
}

function refusal(status: number): string | undefined {
  if (status >= 200 && status < 300) return undefined
  if (status >= 300 && status < 400) return `The receiver redirects (${status}), which is not followed`
  return `The receiver answered ${status}`
}

function sentence(cause: unknown, host: string): string {
  for (let error = cause; error instanceof Error; error = error.cause)
    if (error instanceof RegistryError)
      return error.code === 'upstream_forbidden'
        ? `The address of ${host} is not allowed here; an administrator can allow it (CAIRN_UPSTREAM_ALLOW)`
        : error.message
  const isLate = cause instanceof Error && cause.name === 'TimeoutError'
  return `${host} ${isLate ? 'did not answer in time' : 'cannot be reached'}`
}
