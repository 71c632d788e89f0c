/** Reads a document of an upstream whole, and decompresses it. The size limit holds for both forms. */

import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import { collect } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { tooSlow, type UpstreamReply } from './client.js'

const inflate = promisify<Uint8Array, { maxOutputLength: number }, Buffer>(gunzip)

export const DOCUMENT_MS = 10 * 60_000
/** Somebody is waiting for the answer to an audit, a search or a check, and such an answer is short. */
export const ANSWER_MS = 60_000

/** Throws `upstream`. */
export async function readDocument(reply: UpstreamReply, limit: number, withinMs = DOCUMENT_MS): Promise<Buffer> {
  const coding = codingOf(reply)
  const tooLong = () => invalidReply(reply.url, `a document of more than ${limit} bytes`)
  const bytes = await collect(bodyWithin(reply, withinMs), limit, tooLong)
  const document = coding === 'gzip' ? await gunzipWithin(bytes, reply.url, limit) : bytes
  if (document) return document
  throw tooLong()
}

/** The client's lowest speed would let a document take hours. Its limit on pauses makes sure that the time is looked at. */
export async function* bodyWithin(
  { body, url }: Pick<UpstreamReply, 'body' | 'url'>,
  ms: number,
  nowMs = () => performance.now(),
): AsyncIterable<Uint8Array> {
  const endMs = nowMs() + ms
  for await (const chunk of body) {
    if (nowMs() > endMs) throw tooSlow(url)
    yield chunk
  }
}

/** Throws `upstream` for an encoding that was not asked for. */
export function codingOf({ headers, url, cancel }: UpstreamReply): 'identity' | 'gzip' {
  const coding = headers.get('content-encoding')?.toLowerCase() ?? 'identity'
  if (coding === 'identity') return 'identity'
  if (coding === 'gzip' || coding === 'x-gzip') return 'gzip'
  cancel()
  throw invalidReply(url, 'an encoding that was not asked for')
}

/** undefined: the document is longer than the limit. Throws `upstream` for damaged bytes. */
export async function gunzipWithin(bytes: Uint8Array, url: URL, limit: number): Promise<Buffer | undefined> {
  try {
    return await inflate(bytes, { maxOutputLength: limit })
  } catch (cause) {
    if (cause instanceof Error && 'code' in cause && cause.code === 'ERR_BUFFER_TOO_LARGE') return undefined
    throw invalidReply(url, 'a document that cannot be unpacked', cause)
  }
}

export function invalidReply(url: URL, what: string, cause?: unknown): RegistryError {
  return new RegistryError('upstream', `The upstream ${url.host} sent ${what}`, { cause })
}
