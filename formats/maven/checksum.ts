/**
 * Checksum files: {file}.md5, .sha1, .sha256, .sha512. None of them is stored. For a download the checksum is computed. An uploaded
 * checksum is compared with the file that arrived, so that a corrupted transfer is noticed.
 */
import { createHash } from 'node:crypto'
import { type FileRecord, modifiedAt } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RenderedIndex, RouteCall } from '../../protocol/format/route.js'
import { digestsOf } from '../../protocol/http/digests.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { computeDigest } from '../generic/sidecar.js'
import { readBody } from '../text/body.js'
import { artifactAt, type Checksum } from './layout.js'
import { isMoving } from './mirrored-path.js'
import { newestPath } from './snapshot.js'

const BODY_LIMIT = 4096
const LENGTH: Readonly<Record<Checksum, number>> = { md5: 32, sha1: 40, sha256: 64, sha512: 128 }

/** The body is the digest alone, as Maven writes it. */
export async function checksumOfFile(call: RouteCall<unknown>, file: FileRecord, algorithm: Checksum): Promise<Reply> {
  const known = digestsOf(file)[algorithm]
  if (known === undefined)
    return call.index(file.package, `${algorithm} of ${file.path}`, async () => ({
      contentType: 'text/plain',
      body: await computeDigest(call.repository, file, algorithm),
      modified: modifiedAt(file),
    }))
  const { public: isPublic, redeploy } = call.repository.record
  const modified = modifiedAt(file)
  return {
    status: 200,
    headers: {
      'content-type': 'text/plain',
      etag: `"${algorithm}-${file.digest}"`,
      ...(modified === '' ? {} : { 'last-modified': new Date(modified).toUTCString() }),
      'cache-control': `${isPublic ? 'public' : 'private'}, ${redeploy || isMoving(file.path) ? 'no-cache' : 'max-age=31536000, immutable'}`,
    },
    body: known,
  }
}

/** Maven requests the checksum of a checksum when a build attached checksums as artifacts. `of`: the algorithm of the inner checksum. */
export async function checksumOfChecksum(
  { repository }: RouteCall<unknown>,
  file: FileRecord,
  of: Checksum,
  algorithm: Checksum,
): Promise<Reply> {
  const body = checksumOfText(await digest(repository, file, of), algorithm)
  return { status: 200, headers: { 'content-type': 'text/plain', 'cache-control': 'no-cache' }, body }
}

async function digest(repository: Repository, file: FileRecord, algorithm: Checksum): Promise<string> {
  return digestsOf(file)[algorithm] ?? (await computeDigest(repository, file, algorithm))
}

/** `body`: generated metadata, which is always a string. */
export function checksumOfText(body: RenderedIndex['body'], algorithm: Checksum): string {
  if (typeof body !== 'string') throw new TypeError('Metadata is made as one text')
  return createHash(algorithm).update(body).digest('hex')
}

/**
 * PUT of a checksum file. Throws `invalid` when the checksum does not match the stored file. If there is no such file, nothing is compared:
 * a build that attaches checksums as artifacts may send them before the files, and sends checksums of the checksums as well.
 */
export async function putChecksum(
  call: RouteCall<{ path: string }>,
  path: string,
  algorithm: Checksum,
): Promise<Reply> {
  const text = (await readBody(call.request, BODY_LIMIT)).toString('latin1')
  const sent = new RegExp(`(?<![0-9a-f])[0-9a-f]{${LENGTH[algorithm]}}(?![0-9a-f])`, 'i').exec(text)?.[0].toLowerCase()
  if (sent === undefined) throw invalid(`The body holds no ${algorithm}`)
  const file = await sentFile(call, path)
  if (!file) return empty(201)
  const actual = await digest(call.repository, file, algorithm)
  if (actual !== sent) throw invalid(`${path} has the ${algorithm} ${actual} here, not ${sent}`)
  return empty(201)
}

/** A file that was sent as a-1.1-SNAPSHOT.jar is stored under the name of a build (record.ts). */
async function sentFile({ repository }: RouteCall<unknown>, path: string): Promise<FileRecord | undefined> {
  const file = await repository.file(path)
  const asked = file ? undefined : artifactAt(path)
  if (!asked || asked.version !== asked.base) return file
  const newest = await newestPath(repository, asked, { alsoHidden: true })
  return newest === undefined ? undefined : repository.file(newest)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'digest_mismatch' })
}
