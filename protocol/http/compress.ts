/**
 * gzip compression for text in memory: on the fly for single replies, once for indexes that a cache keeps. The two forms
 * have different ETags. Partial replies (206), and bytes whose digest the client is told, are never compressed.
 */
import { pipeline } from 'node:stream'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import { acceptsEncoding } from './encoding.js'
import { isWhole, type Reply, sizeOf } from './reply.js'
import type { HttpRequest } from './request.js'

type RequestHeaders = Pick<HttpRequest, 'headers'>

/** In bytes. Below this size, gzip saves less than a packet. */
const WORTHWHILE = 1024
/** Measured on an index of 10,000 versions: level 6 is 4 % smaller than 4 and takes nearly twice as long. */
const LEVEL = 4

/** Whether the reply may be compressed if the client accepts it. */
export function isCompressible(reply: Reply): boolean {
  const { headers, body } = reply
  return (
    body !== undefined &&
    reply.status !== 206 &&
    isWhole(body) &&
    isText(headers['content-type']) &&
    headers['content-encoding'] === undefined &&
    // OCI clients compute the digest of the bytes they receive, and some do so before decoding them. Bundler does so afterwards.
    headers['docker-content-digest'] === undefined &&
    headers['repr-digest'] === undefined &&
    // Replies with `no-store` may contain secrets. Compressing a secret together with the client's own input reveals its length (BREACH).
    !/no-store|no-transform/.test(headers['cache-control'] ?? '') &&
    (sizeOf(body) ?? 0) > WORTHWHILE
  )
}

/** Ranges refer to the uncompressed form, and small parts are not worth compressing. */
export function wantsGzip(request: RequestHeaders): boolean {
  return !request.headers.has('range') && acceptsEncoding(request.headers.get('accept-encoding'), 'gzip')
}

/** Headers of the uncompressed form. `Vary` tells caches that there is another form. */
export function identityHeaders(headers: Reply['headers']): Record<string, string> {
  return { ...headers, vary: vary(headers.vary) }
}

/** The headers of the gzip form. */
export function gzipHeaders(headers: Reply['headers']): Record<string, string> {
  const result = { ...headers, vary: vary(headers.vary), 'content-encoding': 'gzip' }
  if (headers.etag !== undefined) Object.assign(result, { etag: gzipTag(headers.etag) })
  return result
}

/** Strong entity tags differ between content codings of one representation (RFC 9110, 8.8.3.3). */
export function gzipTag(etag: string): string {
  return etag.replace(/"$/, '-gzip"')
}

export async function compressed(body: string | Uint8Array): Promise<Uint8Array> {
  return await squeeze(body, { level: LEVEL })
}

/** `see` gets each chunk before it is compressed. Chunks must stay valid after the next one is requested. */
export function compressedStream(
  body: AsyncIterable<Uint8Array>,
  see: (chunk: Uint8Array) => void,
): AsyncIterable<Uint8Array> {
  async function* slices(): AsyncGenerator<Uint8Array> {
    let [collected, size]: [Uint8Array[], number] = [[], 0]
    for await (const chunk of body) {
      see(chunk)
      collected.push(chunk)
      size += chunk.byteLength
      if (size < SLICE_BYTES) continue
      yield Buffer.concat(collected)
      ;[collected, size] = [[], 0]
    }
    yield Buffer.concat(collected)
  }
  // A failure on either side destroys the result, whose reader gets the error.
  return pipeline(slices(), createGzip({ level: LEVEL, chunkSize: SLICE_BYTES }), () => undefined)
}

/** Each slice costs a trip to the thread pool. */
const SLICE_BYTES = 64 * 1024

const squeeze = promisify<string | Uint8Array, { level: number }, Buffer>(gzip)

function isText(contentType = ''): boolean {
  return /^text\/|[/+](?:json|xml|javascript|yaml|x-ndjson)\s*(?:;|$)/i.test(contentType)
}

function vary(present: string | undefined): string {
  if (present === undefined) return 'accept-encoding'
  return /(?:^|,)\s*(?:\*|accept-encoding)\s*(?:,|$)/i.test(present) ? present : `${present}, accept-encoding`
}
