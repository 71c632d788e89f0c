/** Replies whose body is a file of a repository, either recorded or still arriving from an upstream. */

import { type FileRecord, modifiedAt } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { NODE_HEADER } from '../../contract/wire/identity.js'
import type { Format } from '../../format/format.js'
import { isMutable } from '../../format/moving-paths.js'
import type { Repository } from '../../format/repository.js'
import { contentTypeOf, downloadHeaders } from '../../http/mime.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import type { Downloader } from '../../process/observe/tally.js'
import type { Bytes } from '../../runtime/bytes.js'
import type { Arrival } from '../../stores/arrival.js'
import { PENDING, PENDING_HEADER } from '../../stores/metadata/lease.js'

/**
 * Called for each file that a client downloads. `times: 0`: the client uses the copy that it has, since it only asked whether that is still
 * the current one.
 */
export type CountDownload = (record: RepositoryRecord, path: string, times?: 0 | 1, by?: Downloader) => void

/** The client may need no bytes, or only with the headers of this reply. */
const CONDITIONS = ['if-match', 'if-none-match', 'if-modified-since', 'if-unmodified-since', 'if-range']
const IMMUTABLE = 'max-age=31536000, immutable'

export interface FileReplyContext {
  format: Format
  repository: Repository
  request: HttpRequest
  /** Whether shared caches may keep the reply. */
  isPublic: boolean
  count: CountDownload | undefined
  /** Whether the file was recorded while this request waited. It is in the cache by now, but it is no hit. */
  hasJustArrived?: (file: FileRecord) => boolean
}

export async function fileReply(
  { format, repository, request, isPublic, count, hasJustArrived }: FileReplyContext,
  file: FileRecord,
  headers: Record<string, string> = {},
): Promise<Reply> {
  const { record } = repository
  const bytes = request.method === 'HEAD' ? unread(file.size) : await repository.open(file)
  if (request.method === 'GET') count?.(record, file.path)
  const about = described(format, repository, file.path, isPublic)
  // The clients of a node may be unable to reach the bucket.
  if (bytes.link && !request.headers.has(NODE_HEADER) && !CONDITIONS.some((name) => request.headers.has(name)))
    return {
      status: 307,
      headers: { location: await bytes.link(about), 'cache-control': 'no-store', 'x-cairn-source': 'bucket' },
    }
  // Assigning is several times as fast as spreading, and this runs for each download.
  about.etag = `"${file.digest}"`
  const modified = modifiedAt(file)
  if (modified !== '') about['last-modified'] = new Date(modified).toUTCString()
  about['x-checksum-sha256'] = file.digest
  if (file.hashes.sha1) about['x-checksum-sha1'] = file.hashes.sha1
  if (file.hashes.md5) about['x-checksum-md5'] = file.hashes.md5
  about['x-cairn-source'] = bytes.source === 'cache' && hasJustArrived?.(file) ? 'upstream' : bytes.source
  if ((file.number ?? 0) >= PENDING) Object.assign(about, PENDING_HEADER)
  return { status: 200, headers: Object.assign(about, headers), body: bytes }
}

/** The reply for a file whose digest is not known yet. It ends only after the whole file has been verified, unless it is a range that is passed on. */
export function arrivingReply(
  { format, repository, request, isPublic, count }: FileReplyContext,
  path: string,
  arrival: Arrival,
): Reply {
  const { record } = repository
  const { size } = arrival
  const read: Bytes['read'] = (range, signal) => arrival.readAhead(range, signal)
  if (request.method === 'GET') count?.(record, path)
  return {
    status: 200,
    headers: {
      ...described(format, repository, path, isPublic),
      ...lastModifiedHeader(arrival),
      'x-cairn-source': 'upstream',
    },
    body: size === undefined ? read() : { size, source: 'upstream', read },
  }
}

/** The upstream's date of a file that is arriving, if it told one. */
export function lastModifiedHeader({ upstreamAt }: Arrival): Record<string, string> {
  return upstreamAt === '' ? {} : { 'last-modified': new Date(upstreamAt).toUTCString() }
}

/** The headers that follow from the path alone. */
function described(format: Format, repository: Repository, path: string, isPublic: boolean): Record<string, string> {
  const type = format.contentType?.(path) ?? contentTypeOf(path)
  // The members of a virtual repository have their own settings for what moves at a download site.
  const members = format.upstream?.site && repository.virtual?.members
  const changes =
    isMutable(repository.record, format, path) || members?.some(({ record }) => isMutable(record, format, path))
  const caching = `${isPublic ? 'public' : 'private'}, ${changes ? 'no-cache' : IMMUTABLE}`
  return Object.assign({ 'content-type': type, 'cache-control': caching }, downloadHeaders(path, type))
}

/** Takes the place of the bytes in a HEAD reply, which are never read. */
export function unread(size: number): Bytes {
  return {
    size,
    source: 'cache',
    read() {
      throw new Error('a HEAD reply has no body to read')
    },
  }
}
