/** Stores the body of an upload, and checks it against the digests in the request's headers. */

import type { HashName, StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import {
  bodyDigests,
  checkDigests,
  digestsOf,
  fileDigests,
  hashesFor,
  mergeDigests,
} from '../../protocol/http/digests.js'

export interface ReceiveOptions {
  /** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
  limit: number
  /** The hashes that the format needs besides SHA-256. */
  hashes?: readonly HashName[]
  /** The request's bytes, as a reader passes them on. Default: the body itself. */
  body?: AsyncIterable<Uint8Array>
}

export async function receiveBody(
  call: RouteCall<unknown>,
  { limit, hashes: needed = [], body = call.request.body }: ReceiveOptions,
): Promise<StoredBlob> {
  const { headers, length, signal } = call.request
  const expected = mergeDigests(fileDigests(headers), bodyDigests(headers))
  const hashes = [...new Set([...needed, ...hashesFor(expected)])]
  const stored = await call.target().receive(body, { hashes, limit, signal, ...(length !== undefined && { length }) })
  checkDigests(expected, digestsOf(stored))
  return stored
}
