/** GET and HEAD /{name}/manifests/{reference}: the manifest exactly as it was pushed, whatever the Accept header says. */

import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { checkDigest } from './digest.js'
import { readEntry } from './entry.js'
import { failure, VERSION_HEADER } from './failure.js'
import { checkName, checkTag, manifestPath } from './name.js'

type ManifestCall = RouteCall<{ name: string; reference: string }>

/** Manifests are cached in memory, by tag and by digest, because every pull begins with one. */
export async function getManifest(call: ManifestCall): Promise<Reply> {
  const { repository, params } = call
  const name = checkName(params.name)
  const isDigest = params.reference.includes(':')
  const reference = isDigest ? checkDigest(params.reference) : checkTag(params.reference)
  const render = async () => {
    const digest = isDigest ? reference : await repository.tag(name, reference)
    const version = digest === undefined ? undefined : await repository.version(name, digest)
    const file = version && (await repository.file(manifestPath(name, version.version)))
    if (!version || !file) throw unknownManifest(name, reference)
    return {
      contentType: readEntry(version.meta).mediaType,
      body: await bytesOf(repository, file),
      modified: version.seenAt === undefined ? version.publishedAt : '',
      file: file.path,
      headers: manifestHeaders(version.version),
    }
  }
  return call.index(name, `manifest ${reference}`, render, reference)
}

export function manifestHeaders(digest: string): Record<string, string> {
  return { ...VERSION_HEADER, 'docker-content-digest': digest, etag: `"${digest}"` }
}

export function unknownManifest(name: string, reference: string): Error {
  return failure('missing', 'MANIFEST_UNKNOWN', `There is no manifest ${reference} in ${name}`)
}

async function bytesOf(repository: Repository, file: FileRecord): Promise<Buffer> {
  return collect((await repository.open(file)).read(), file.size)
}
