/** Files that an upstream compresses while it sends them, although it was asked not to. */
import { pipeline } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { UpstreamReply } from './client.js'
import { invalidReply } from './document.js'
import { contentLengthOf } from './reply.js'

/** Servers also label stored archives as encoded. `size`, which a document has given for the file, tells the two apart, or else its name. */
export function isGzippedInTransit(reply: UpstreamReply, path: string, size: number | undefined): boolean {
  const isLabelled = /^(?:x-)?gzip$/i.test(reply.headers.get('content-encoding') ?? '')
  const length = contentLengthOf(reply)
  return isLabelled && size !== undefined && (length === undefined ? !/\.t?gz$/.test(path) : length !== size)
}

/** The reader must stop at the size of the file. Throws `upstream`. */
export async function* gunzippedBody({ body, url }: UpstreamReply): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* pipeline(body, createGunzip(), () => undefined)
  } catch (cause) {
    throw cause instanceof RegistryError ? cause : invalidReply(url, 'a file that cannot be unpacked', cause)
  }
}
