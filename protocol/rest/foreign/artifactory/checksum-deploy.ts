/**
 * A deploy by checksum names bytes instead of sending them. If the caller could download such a file from a local repository, the primary
 * makes it the request's body, and the format checks it like any upload. Otherwise the format answers 404, and the client sends the bytes.
 */

import { commonCredentials } from '../../../format/format.js'
import { type HttpRequest, withRequestView } from '../../../http/request.js'
import { withholdsBytes } from '../../../registry/access/denied-copies.js'
import { RegistryError } from '../../../runtime/errors.js'
import { searchArtifacts } from '../../api/search.js'
import type { ForeignParts } from '../call.js'

const DEPLOY = 'x-checksum-deploy'
/** The second one may also hold a shorter checksum. */
export const SHA256_HEADERS = ['x-checksum-sha256', 'x-checksum']
const CHECKSUMS = [...SHA256_HEADERS, 'x-checksum-sha1']
/** If none of so many files with the checksum can be used, the client sends the bytes. */
const MOST_TRIED = 20

export function isChecksumDeploy({ method, path, headers }: HttpRequest): boolean {
  return method === 'PUT' && /^\/artifactory\/(?!api\/)/.test(path) && headers.get(DEPLOY)?.toLowerCase() === 'true'
}

/** Returns the request as it is if the caller may read no such bytes. Throws `unauthenticated`. */
export async function withKnownBytes(parts: ForeignParts, request: HttpRequest): Promise<HttpRequest> {
  const { gate, metadata, blobs } = parts
  const credentials = commonCredentials(request)
  const checksum = CHECKSUMS.map((name) => request.headers.get(name) ?? '').find((sum) =>
    /^(?:[0-9a-f]{40}|[0-9a-f]{64})$/i.test(sum),
  )
  if (credentials === undefined || checksum === undefined) return request
  const principal = await gate.authenticate(credentials, request.remote)
  const { found } = await searchArtifacts(parts, principal, { checksum, limit: MOST_TRIED }, request.signal)
  for (const { key, file } of found) {
    const record = metadata.repository(key)
    if (record?.type !== 'local' || !gate.decide(principal, 'read', record, file.path).allowed) continue
    const source = parts.open(record, principal)
    const served = await source.file(file.path).catch(unlessRefused)
    if (served?.digest !== file.digest || !(await blobs.has(file.digest))) continue
    if (await withholdsBytes(parts, principal, source, served)) continue
    async function* body(): AsyncGenerator<Uint8Array> {
      yield* (await source.open(file)).read(undefined, request.signal)
    }
    const headers = new Map([...request.headers].filter(([name]) => name !== DEPLOY && !name.startsWith('content-')))
    // Formats spread the blob into the new file's record, so it must not carry the source's path.
    const { digest, size, root, hashes } = file
    return { ...withRequestView(request), headers, length: size, body: body(), stored: { digest, size, root, hashes } }
  }
  return request
}

export function unlessRefused(error: unknown): undefined {
  if (!(error instanceof RegistryError) || error.kind !== 'forbidden') throw error
}
