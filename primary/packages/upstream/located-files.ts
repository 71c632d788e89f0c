/** Files whose address only a further document of the upstream tells (`UpstreamProtocol.locateFile`). Addresses may expire, so none is stored. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { SiteReader } from '../../../protocol/format/download-site.js'
import { isMutable } from '../../../protocol/format/moving-paths.js'
import type { FileLocator, LocatedFile, OwningVersion } from '../../../protocol/format/upstream.js'
import type { OriginFileRequest } from '../../../protocol/registry/kinds/origin.js'
import { copiedChunks } from '../../../protocol/runtime/chunks.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { UpstreamReply } from './client.js'
import { bodyWithin, codingOf, DOCUMENT_MS, readDocument } from './document.js'
import { type Documents, documentOf } from './documents.js'
import { gunzippedBody } from './gzipped-body.js'
import { blamingUpstream, GONE, requireFound } from './reply.js'
import type { UpstreamRequester } from './requests.js'
import type { SideDocuments } from './side-documents.js'

interface LocatingParts {
  requests: UpstreamRequester
  sideDocuments: Pick<SideDocuments, 'sourceOf'>
  documents: Pick<Documents, 'get'>
  metadata: Pick<Metadata, 'file'>
  blobs: Pick<Blobs, 'open'>
}

const MAX_BYTES = 256 * 1024
const SHOWN_BYTES = 200

/** `subject`: the package of the file. undefined: the upstream has no such file. */
export function locateFile(
  parts: LocatingParts,
  repository: RepositoryRecord,
  subject: string,
  path: string,
): Promise<LocatedFile | undefined> {
  const { requests } = parts
  const source = locatorOf(parts, repository, subject)
  return blamingUpstream(requests.baseOf(repository), () =>
    requests.formatOf(repository).upstream?.locateFile?.(path, source),
  )
}

export function locatorOf(
  parts: LocatingParts,
  repository: RepositoryRecord,
  subject: string,
): FileLocator & SiteReader {
  const { requests, sideDocuments, documents, metadata, blobs } = parts
  const base = requests.baseOf(repository)
  const get: FileLocator['get'] = async (address, query, mostBytes = MAX_BYTES) => {
    const reply = await requests.get(repository, { subject, url: new URL(address, base), headers: {}, ...query })
    // A server that refuses a query, as when a quota is used up, says nothing about the file.
    if (query?.body && reply.status === 403) throw await queryRefusal(reply)
    if (GONE.has(reply.status)) return void reply.cancel()
    if (reply.status !== 204) requireFound(reply)
    return { url: reply.url.href, headers: reply.headers, body: await readDocument(reply, mostBytes) }
  }
  async function* stream(address: string): AsyncGenerator<Uint8Array, void, undefined> {
    const headers = { 'accept-encoding': 'gzip' }
    const reply = await requests.get(repository, { subject, url: new URL(address, base), headers })
    try {
      if (reply.status !== 200) return
      const body = bodyWithin(reply, DOCUMENT_MS)
      yield* codingOf(reply) === 'gzip' ? gunzippedBody({ ...reply, body }) : body
    } finally {
      reply.cancel()
    }
  }
  const recorded: FileLocator['recorded'] = async (path) => {
    const file = await metadata.file(repository.scope, path)
    const isFixed = !isMutable(repository, requests.formatOf(repository), path)
    return file && { digest: file.digest, isFixed, open: () => blobs.open(file, repository.scope) }
  }
  const listedUrls = async () => (await documentOf(documents, repository, subject))?.urls ?? {}
  return { ...sideDocuments.sourceOf(repository, subject), get, stream, recorded, listedUrls }
}

async function queryRefusal(reply: UpstreamReply): Promise<RegistryError> {
  const reason = JSON.stringify((await readDocument(reply, MAX_BYTES)).toString('utf8', 0, SHOWN_BYTES))
  return new RegistryError('upstream', `The upstream ${reply.url.host} refuses to say where the file is: ${reason}`)
}

/** The bytes to record for a file that the format converts. The download is stored without a record, so garbage collection removes it. */
export async function* convertedBody(
  { blobs, maxFileBytes }: { blobs: Pick<Blobs, 'write' | 'open'>; maxFileBytes: number },
  scope: string,
  { held, promised }: Pick<OriginFileRequest, 'held'> & Pick<OwningVersion, 'promised'>,
  download: AsyncIterable<Uint8Array>,
  convert: NonNullable<LocatedFile['convert']>,
): AsyncGenerator<Uint8Array, void, undefined> {
  const stored = await blobs.write(download, { limit: maxFileBytes })
  const bytes = await blobs.open(stored, scope)
  // A lost file that was recorded without a conversion must come back as it was.
  const isWanted = stored.digest === promised?.sha256
  const converted = isWanted ? undefined : await convert(bytes, held && (await blobs.open(held, scope)))
  yield* copiedChunks(converted ?? bytes.read())
}
