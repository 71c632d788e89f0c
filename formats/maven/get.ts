/**
 * GET: a stored file. Otherwise something generated from the records: metadata, the newest build of a snapshot, or a checksum of any of
 * these. A path with a trailing slash gives the listing of the folder.
 */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import { errorOf } from '../../protocol/format/reason.js'
import { membersOf, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { needsBuild } from './assigned-build.js'
import { checksumOfChecksum, checksumOfFile, checksumOfText } from './checksum.js'
import { type ArtifactPath, artifactAt, checksumOf, metadataFolder, PREFIXES } from './layout.js'
import { mergedSnapshot } from './merged-snapshot.js'
import { metadataOf } from './metadata.js'
import { folderReply } from './module-folder.js'
import { newestPath } from './snapshot.js'

type FileCall = RouteCall<{ path: string }>

/** The newest build can change at any time. */
const MOVING = { 'cache-control': 'no-cache' }

export async function get(call: FileCall): Promise<Reply> {
  const { path } = call.params
  if (path === '' || path.endsWith('/')) return folderReply(call)
  if (isPartial(call)) throw missing(call)
  const reply = (await mergedReply(call, path)) ?? (await call.send(path))
  if (reply) return reply
  const folder = metadataFolder(path)
  if (folder !== undefined) return metadata(call, folder)
  const sum = checksumOf(path)
  const made = sum ? await checksum(call, sum) : await newestReply(call, path)
  if (!made) throw missing(call)
  return made
}

function missing({ params, repository }: FileCall): RegistryError {
  return new RegistryError('missing', `There is no ${params.path} in ${repository.key}`)
}

/** In a virtual repository, the prefixes file of one member would hide the content of the other members from Maven 4. */
function isPartial({ params, repository }: FileCall): boolean {
  return repository.record.type === 'virtual' && (checksumOf(params.path)?.path ?? params.path) === PREFIXES
}

/** The metadata of a snapshot that several upstreams have, or its checksum. */
async function mergedReply({ repository }: FileCall, path: string): Promise<Reply | undefined> {
  const sum = checksumOf(path)
  const merged = await mergedSnapshot(repository, sum?.path ?? path)
  if (!merged) return undefined
  const headers = {
    'content-type': sum ? 'text/plain' : merged.contentType,
    'last-modified': new Date(merged.modified).toUTCString(),
    'cache-control': `${repository.record.public ? 'public' : 'private'}, no-cache`,
  }
  return { status: 200, headers, body: sum ? checksumOfText(merged.body, sum.algorithm) : merged.body }
}

async function metadata(call: FileCall, folder: string): Promise<Reply> {
  const { package: name, variant, render } = await metadataOf(call.repository, folder)
  return call.index(name, `metadata ${variant}`, async () => {
    const rendered = await render()
    if (!rendered) return undefined
    const sums = (['sha1', 'md5', 'sha256'] as const).map(
      (algorithm) => [`x-checksum-${algorithm}`, checksumOfText(rendered.body, algorithm)] as const,
    )
    return { ...rendered, headers: Object.fromEntries(sums) }
  })
}

async function checksum(
  call: FileCall,
  { path, algorithm }: NonNullable<ReturnType<typeof checksumOf>>,
): Promise<Reply | undefined> {
  call.requireAccess('read', path)
  const file = await call.repository.file(path)
  if (file) return checksumOfFile(call, file, algorithm)
  const inner = checksumOf(path)
  const summed = inner && (await call.repository.file(inner.path))
  if (summed) return checksumOfChecksum(call, summed, inner.algorithm, algorithm)
  const folder = metadataFolder(path)
  if (folder !== undefined) {
    const { package: name, variant, render } = await metadataOf(call.repository, folder)
    return call.index(name, `${algorithm} of ${variant}`, async () => {
      const rendered = await render()
      return rendered && { ...rendered, contentType: 'text/plain', body: checksumOfText(rendered.body, algorithm) }
    })
  }
  const moving = await newestFile(call, path)
  if (!moving) return undefined
  const { headers, ...reply } = await checksumOfFile(call, moving, algorithm)
  return { ...reply, headers: { ...headers, ...MOVING } }
}

async function newestReply(call: FileCall, path: string): Promise<Reply | undefined> {
  const file = await newestFile(call, path)
  return file && call.file(file, MOVING)
}

/** Resolves paths such as a-1.1-SNAPSHOT.jar. No file is stored under such a name. */
async function newestFile({ repository }: FileCall, path: string): Promise<FileRecord | undefined> {
  const asked = artifactAt(path)
  if (!asked || !needsBuild(asked)) return undefined
  const found = await newestPath(repository, asked)
  return found === undefined ? refuseBlocked(repository, asked, path) : repository.file(found)
}

/** The builds of a blocked snapshot are hidden. A 404 would give no reason, and would make the client look elsewhere. */
function refuseBlocked(repository: Repository, { package: name, base }: ArtifactPath, path: string): undefined {
  const snapshot = { package: name, version: base, publishedAt: '', files: [], meta: '' }
  for (const { record, screen, restriction } of membersOf(repository)) {
    if (restriction && !restriction.showsFile(path)) continue
    const refusal = record.type === 'local' ? screen?.judge(snapshot) : undefined
    if (refusal?.rule === 'blocked') throw errorOf(refusal, snapshot)
  }
}
