/**
 * PUT: uploads from `mvn deploy`, Gradle, sbt and Ivy. Each file is streamed into the store and recorded on its own. Checksum files are
 * compared and not stored. Metadata is not stored either, because it is generated from the records here; its arrival only says that a
 * deploy has ended.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { waivable, waivableReading } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import {
  bodyDigests,
  checkDigests,
  type Digests,
  digestsOf,
  fileDigests,
  mergeDigests,
} from '../../protocol/http/digests.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { storeAgain } from '../generic/repeated.js'
import { putChecksum } from './checksum.js'
import { showFinishedVersions } from './finished.js'
import { passLicenceDown, withParentLicence } from './inherited-licence.js'
import { readIvyFacts } from './ivy.reader.js'
import { isIvyDescriptor } from './ivy-layout.js'
import { type ArtifactPath, checksumOf, isSnapshot, metadataFolder, parseArtifact } from './layout.js'
import { checkVersionPolicy } from './policy.js'
import { POM_LIMIT, type Pom } from './pom.js'
import { readPom } from './pom.reader.js'
import { recordFile } from './record.js'

type FileCall = RouteCall<{ path: string }>

/** In bytes. An operator can set a lower limit (`CAIRN_MAX_UPLOAD_BYTES`). */
const FILE_LIMIT = 1024 ** 4
const METADATA_LIMIT = 16 * 1024 * 1024
/** Maven requests the first two, Gradle all of them. */
const HASHES = ['md5', 'sha1', 'sha512'] as const

export async function put(call: FileCall): Promise<Reply> {
  const { path } = call.params
  const target = call.target()
  const sum = checksumOf(path)
  const folder = metadataFolder(sum?.path ?? path)
  if (folder !== undefined) return endDeploy(call, sum ? undefined : folder)
  if (sum) return putChecksum(call, sum.path, sum.algorithm)
  const at = parseArtifact(path)
  waivable(call.request, () => checkVersionPolicy(target.record, at.base))
  const expected = mergeDigests(fileDigests(call.request.headers), bodyDigests(call.request.headers))
  const present = await call.repository.file(path)
  if (present && !target.record.redeploy) {
    await storeAgain(call, present, expected)
    return empty(200)
  }
  const { stored, pom } = await receive(call, target, at, expected)
  const described = pom && (await withParentLicence(call, pom))
  const reply = await recordFile(call, target, at, stored, described)
  const licence = described?.packaging === 'pom' ? described.about.licence : undefined
  if (licence !== undefined && !isSnapshot(at.base)) await passLicenceDown(call, at, licence)
  return reply
}

/** `folder`: the folder that the metadata describes; undefined when the body is only the checksum of the metadata. */
async function endDeploy(call: FileCall, folder: string | undefined): Promise<Reply> {
  const { body, signal } = call.request
  const chunks: Buffer[] = []
  let size = 0
  // The body is read to its end even if it is too large to be parsed, so that the client receives the reply.
  for await (const chunk of bounded(body, METADATA_LIMIT, signal)) {
    size += chunk.length
    if (size <= POM_LIMIT) chunks.push(Buffer.from(chunk))
  }
  if (folder !== undefined && size <= POM_LIMIT) await showFinishedVersions(call, folder, Buffer.concat(chunks))
  return empty(201)
}

async function receive(
  { request, principal }: FileCall,
  target: PublishTarget,
  at: ArtifactPath,
  expected: Digests,
): Promise<{ stored: StoredBlob; pom: Pom | undefined }> {
  const { body, length, signal, headers } = request
  if ((headers.get('content-encoding') ?? 'identity').toLowerCase() !== 'identity')
    throw new RegistryError('invalid', 'Send the file without a Content-Encoding: it is stored as it arrives')
  const poms: Pom[] = []
  const isPom = at.rest === '.pom' || isIvyDescriptor(at.path)
  const stored = await target.receive(isPom ? parseWhileStreaming({ request, principal }, at, poms) : body, {
    hashes: HASHES,
    limit: isPom ? POM_LIMIT : FILE_LIMIT,
    signal,
    ...(length === undefined ? {} : { length }),
  })
  checkDigests(expected, digestsOf(stored))
  return { stored, pom: poms[0] }
}

/** Yields the same bytes. The stream only ends normally when they are a valid POM or Ivy's descriptor, so that no invalid POM is stored. */
async function* parseWhileStreaming(
  { request, principal }: Pick<FileCall, 'request' | 'principal'>,
  at: ArtifactPath,
  poms: Pom[],
): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks: Buffer[] = []
  for await (const chunk of bounded(request.body, POM_LIMIT)) {
    chunks.push(Buffer.from(chunk))
    yield chunk
  }
  const [bytes, client] = [Buffer.concat(chunks), clientOf(request, principal)]
  const reading =
    at.rest === '.pom'
      ? readPom(bytes, at, client)
      : readIvyFacts(bytes, undefined, client).then((about): Pom => ({ packaging: '', about }), ignoreMalformed)
  poms.push((await waivableReading(request, reading)) ?? { packaging: '', about: {} })
}

/** Ivy reads more of XML than Cairn does, such as document types. Such a descriptor is stored without its facts. */
function ignoreMalformed(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'invalid')) throw error
}
