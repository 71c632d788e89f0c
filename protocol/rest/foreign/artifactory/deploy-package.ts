/**
 * Artifactory takes a package file by PUT at any path, also in formats whose own client wraps the file in a form or a document. Cairn publishes
 * such a file with the request that this client would have sent, so the format checks it and chooses its path.
 */

import type { StoredBlob } from '../../../contract/records/files.js'
import { asRequest, type BareFile } from '../../../format/bare-file.js'
import { type RouteCall, write } from '../../../format/route.js'
import { checkDigests, digestsOf, fileDigests, hashesFor } from '../../../http/digests.js'
import type { Reply } from '../../../http/reply.js'
import type { HttpRequest } from '../../../http/request.js'
import type { RepositoryCall } from '../../../registry/serving/calling.js'
import { QUARANTINE_HEADER } from '../../../registry/serving/quarantine-notice.js'
import type { RequestTarget } from '../../../registry/serving/resolver.js'
import type { OwnRequests } from '../../../registry/serving/write-dialect.js'
import { RECEIVED_DIGEST } from './uploaded-file.js'

type DeployCall = RouteCall<unknown> & Partial<Pick<RepositoryCall, 'onCommit'>>

/** In bytes. The format applies its own limit afterwards. */
const FILE_LIMIT = 16 * 1024 ** 3

/** Gives the PUT of such a file a route. Other requests keep their target, including npm's document for a package named like a file. */
export function withPackageRoute(target: RequestTarget, request: HttpRequest, registry: OwnRequests): RequestTarget {
  const { format, record, path } = target
  const support = format.bareFiles
  const name = path.slice(path.lastIndexOf('/') + 1)
  const isFile = request.method === 'PUT' && !request.headers.get('content-type')?.includes('json')
  if (!isFile || !support?.isWrapped || !support.endings.some((ending) => name.endsWith(ending))) return target

  const publish = async (call: DeployCall): Promise<Reply> => {
    const { repository, principal, base } = call
    const stored = await receive(call, target)
    const bytes = await repository.open({ path: name, ...stored })
    const { signal } = request
    const file: BareFile = { name, bytes, sha256: stored.digest, repository, base, signal, field: () => undefined }
    const headers: Record<string, string> = { [RECEIVED_DIGEST]: stored.digest }
    for await (const sent of support.requests(file)) {
      const wrapped = asRequest(request, `/repository/${record.key}`, sent, stored)
      const reply = await registry.handleFor(principal, wrapped, call.onCommit)
      if (reply.status >= 400) return reply
      const notice = reply.headers?.[QUARANTINE_HEADER]
      if (notice !== undefined) headers[QUARANTINE_HEADER] = notice
    }
    return { status: 201, headers }
  }
  return { ...target, route: write('PUT', '/', publish, { checksAccess: true }), allow: undefined, params: {} }
}

async function receive(call: DeployCall, { format }: RequestTarget): Promise<StoredBlob> {
  // Only the file tells which package it belongs to, so the format's route checks access to the package.
  if (call.allowedPrefixes('write').length === 0) call.requireAccess('write', '')
  const { headers, body, length, signal } = call.request
  const expected = fileDigests(headers)
  const hashes = [...new Set([...(format.hashes ?? []), ...hashesFor(expected)])]
  const size = length === undefined ? {} : { length }
  const stored = await call.target().receive(body, { limit: FILE_LIMIT, hashes, signal, ...size })
  checkDigests(expected, digestsOf(stored))
  return stored
}
