/** Reads request bodies that may be compressed, up to a limit. */

import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import type { HttpRequest } from '../../protocol/http/request.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import { collect, copiedChunks } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { parseJson } from './json.js'

type Asked = Pick<HttpRequest, 'body' | 'signal' | 'headers'>

const CHUNK_BYTES = 256 * 1024

/** The bytes, decompressed if the client sent gzip. The limit applies before and after decompression. Throws `too_large` and `invalid`. */
export async function* decodedBody(request: Asked, limit: number): AsyncGenerator<Uint8Array, void, undefined> {
  const coding = request.headers.get('content-encoding') ?? 'identity'
  const sent = bounded(request.body, limit, request.signal)
  if (coding === 'identity') return yield* sent
  if (coding !== 'gzip') throw new RegistryError('invalid', 'The Content-Encoding must be gzip or none')
  // The stream that is read reports the errors of the whole pipeline.
  const inflated = pipeline(copiedChunks(sent), createGunzip({ chunkSize: CHUNK_BYTES }), () => undefined)
  try {
    yield* bounded(inflated, limit)
  } catch (cause) {
    if (cause instanceof RegistryError) throw cause
    throw new RegistryError('invalid', 'The body is not gzip, as its Content-Encoding says', { cause })
  }
}

/** `decodedBody` in memory, for small bodies. */
export function readBody(request: Asked, limit: number): Promise<Buffer> {
  return collect(decodedBody(request, limit))
}

/** The body as JSON. Throws `too_large` and `invalid`. */
export async function readJson(request: Asked, limit: number): Promise<unknown> {
  return parseJson(await readBody(request, limit))
}
