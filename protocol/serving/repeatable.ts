/**
 * Replies that can be repeated. Each knows what it was made from, and is repeated only while a new one would be the same. Access is checked
 * before, by hot.ts.
 */
import type { IndexCache } from '../http/index-cache.js'
import { chooseEncoding, type PreparedReply } from '../http/prepared.js'
import type { Reply } from '../http/reply.js'
import type { HttpRequest } from '../http/request.js'
import { atOnce } from '../kinds/at-once.js'
import type { FileRecord } from '../records/packages.js'
import type { Repository } from '../repository.js'
import type { CountDownload } from './file-reply.js'

export interface Repeatable {
  /** Does not wait. undefined: a new reply must be made. */
  again(request: HttpRequest, count: CountDownload | undefined): Reply | undefined
}

export interface IndexParts {
  repository: Repository
  name: string
  reference: string | undefined
  stamp: string
  indexes: IndexCache
  /** Key in `indexes`, which alone decides how long the reply stays in memory. */
  key: string
}

export class RepeatableIndex implements Repeatable {
  readonly #parts: IndexParts

  constructor(parts: IndexParts) {
    this.#parts = parts
  }

  again(request: HttpRequest, count: CountDownload | undefined): Reply | undefined {
    const { name, reference, stamp, indexes, key } = this.#parts
    const repository = honourCacheControl(request, this.#parts.repository)
    if (atOnce(repository.stamp(name, reference)) !== stamp || repository.freshness?.(name, reference)?.stale)
      return undefined
    const kept = indexes.get(key)
    return kept && countedReply(request, kept, repository, count)
  }
}

/** The reply for this client. The contents of a file, such as an image's manifest, count as a download of the file. */
export function countedReply(
  request: HttpRequest,
  prepared: PreparedReply,
  { record }: Pick<Repository, 'record'>,
  count: CountDownload | undefined,
): Reply {
  if (prepared.file !== undefined) count?.(record, prepared.file, request.method === 'GET' ? 1 : 0)
  return chooseEncoding(request, prepared)
}

export interface FileParts {
  repository: Repository
  file: FileRecord
  /** The repository's `fileStamp` for the file when the reply was made. */
  stamp: string
  headers: Reply['headers']
}

/** The bytes stay in the content store, so a file that was deleted there is not served from here. */
export class RepeatableFile implements Repeatable {
  readonly #parts: FileParts

  constructor(parts: FileParts) {
    // Frozen headers are serialised only once.
    this.#parts = { ...parts, headers: Object.freeze({ ...parts.headers, 'accept-ranges': 'bytes' }) }
  }

  again(request: HttpRequest, count: CountDownload | undefined): Reply | undefined {
    const { repository, file, stamp, headers } = this.#parts
    if (repository.fileStamp?.(file) !== stamp || repository.freshness?.(file.path)?.stale) return undefined
    const bytes = repository.ready?.(file)
    if (!bytes) return undefined
    if (request.method === 'GET') count?.(repository.record, file.path)
    return { status: 200, headers, body: bytes.whole ?? bytes }
  }
}

/** RFC 9111 sections 5.2.1.1, 5.2.1.4 and 5.4. */
const DEMANDS = /(?:^|[\s,])(?:no-cache|max-age="?0+"?)(?=$|[\s,])/i

/** Some clients demand that the upstream be asked before anything is served from a cache. */
export function honourCacheControl({ headers }: Pick<HttpRequest, 'headers'>, repository: Repository): Repository {
  const control = headers.get('cache-control')
  const mustRevalidate = control === undefined ? headers.get('pragma') === 'no-cache' : DEMANDS.test(control)
  return (mustRevalidate ? repository.revalidating?.() : undefined) ?? repository
}
