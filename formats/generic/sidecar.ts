/**
 * Checksum files: {path}.sha256, .sha512, .sha1 and .md5 give the digest of the file at {path}, in the format that `sha256sum -c` reads. A
 * digest that was not computed at upload is computed on the first request, and cached.
 */

import { createHash } from 'node:crypto'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { type Algorithm, digestsOf } from '../../protocol/http/digests.js'
import type { Reply } from '../../protocol/http/reply.js'
import { deadline } from '../../protocol/runtime/deadline.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { Site } from './site/site.js'

/** In bytes. Hashing larger files for such a small reply would let any client keep the disk busy. */
const HASHED_ON_DEMAND = 8 * 1024 ** 3
/** The time allowed for reading and hashing a file. */
const DEADLINE_MS = 300_000

/** Returns undefined when the path does not name a checksum, or when there is no such file. */
export async function sidecar(call: RouteCall<{ path: string }>, sites: readonly Site[]): Promise<Reply | undefined> {
  const [, path, algorithm] = /^(.+)\.(sha256|sha512|sha1|md5)$/.exec(call.params.path) ?? []
  if (path === undefined || !isAlgorithm(algorithm)) return undefined
  const file = call.may('read', path) ? await call.repository.file(path) : undefined
  if (!file) return undefined
  const contentType = 'text/plain; charset=utf-8'
  const line = async () =>
    `${digestsOf(file)[algorithm] ?? (await computeDigest(call.repository, file, algorithm))}  ${path.slice(path.lastIndexOf('/') + 1)}\n`
  const render = async () => ({ contentType, body: await line(), modified: file.publishedAt })
  if (sites.length === 0) return call.index(path, algorithm, render)
  // A rendered index would be repeated without asking whether the file has moved.
  const body = await call.piece(`${algorithm} ${file.digest} ${path}`, async () => Buffer.from(await line()))
  const headers = {
    'content-type': contentType,
    'cache-control': 'private, no-cache',
    etag: `"${algorithm}-${file.digest}"`,
  }
  return { status: 200, headers, body }
}

/** Takes no signal from the client: other requests may be waiting for the same result. */
export async function computeDigest(
  repository: Pick<Repository, 'open'>,
  file: FileRecord,
  algorithm: Algorithm,
): Promise<string> {
  if (file.size > HASHED_ON_DEMAND)
    throw new RegistryError('missing', `The ${algorithm} of so large a file is not known here; its sha256 is`)
  const hash = createHash(algorithm)
  const bytes = await repository.open(file)
  for await (const chunk of bytes.read(undefined, deadline(DEADLINE_MS))) hash.update(chunk)
  return hash.digest('hex')
}

function isAlgorithm(name: string | undefined): name is Algorithm {
  return name === 'sha256' || name === 'sha512' || name === 'sha1' || name === 'md5'
}
