/**
 * Replies that can be repeated. Each knows what it was made from, and is repeated only while a new one would be the same. Access is checked
 * before, by hot.ts. A reply of a virtual repository is repeated for everybody to whom the same members would provide it.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { FileProvider, Repository, SingleRepository } from '../../format/repository.js'
import { wantsGzip } from '../../http/compress.js'
import type { IndexCache } from '../../http/index-cache.js'
import type { PreparedReply } from '../../http/prepared.js'
import { isBackwardsRange } from '../../http/range.js'
import type { Reply } from '../../http/reply.js'
import type { HttpRequest } from '../../http/request.js'
import { atOnce } from '../kinds/virtual/at-once.js'
import type { CountDownload } from './file-reply.js'

export interface Repeatable {
  /** An estimate of its memory. */
  readonly bytes: number
  /** Tells apart replies to one request that are all valid: by their encoding, and by the members of a virtual repository that provide them. */
  readonly variant: string
  /** Does not wait. `seen`: the virtual repository as the client sees it. undefined: a new reply must be made. */
  again(
    request: HttpRequest,
    seen: Repository | undefined,
    count: CountDownload | undefined,
    scratch?: Buffer,
  ): Reply | undefined
}

export interface IndexParts {
  /** undefined for a virtual repository. */
  repository: Repository | undefined
  name: string
  reference: string | undefined
  stamp: string
  isGzipWanted: boolean
  indexes: IndexCache
  /** Key in `indexes`, which alone decides how long the reply is kept. */
  key: string
}

export class RepeatableIndex implements Repeatable {
  readonly #parts: IndexParts

  constructor(parts: IndexParts) {
    this.#parts = parts
  }

  get bytes(): number {
    return 200 + this.#parts.key.length
  }

  get variant(): string {
    const { repository, stamp, isGzipWanted } = this.#parts
    return `${isGzipWanted} ${repository ? '' : stamp}`
  }

  again(
    request: HttpRequest,
    seen: Repository | undefined,
    count: CountDownload | undefined,
    scratch?: Buffer,
  ): Reply | undefined {
    const { name, reference, stamp, indexes, key, isGzipWanted, repository: plain = seen } = this.#parts
    if (wantsGzip(request) !== isGzipWanted) return undefined
    const repository = plain && honourCacheControl(request, plain)
    if (!repository || atOnce(repository.stamp(name, reference)) !== stamp) return undefined
    const kept = repository.upstream?.freshness(name, reference)?.stale ? undefined : indexes.get(key, scratch)
    return kept && countedReply(request, kept, repository, count)
  }
}

/** The contents of a file, such as an image's manifest, count as a download of the file. */
export function countedReply(
  request: HttpRequest,
  { reply, file }: PreparedReply,
  { record }: Pick<Repository, 'record'>,
  count: CountDownload | undefined,
): Reply {
  if (file !== undefined) count?.(record, file, request.method === 'GET' ? 1 : 0)
  return reply
}

export interface FileParts {
  /** The repository that the client has asked. */
  record: RepositoryRecord
  /** The repository that holds the file: the one that was asked, or one of its members. */
  holder: SingleRepository
  /** undefined unless the repository is virtual. */
  provider: FileProvider | undefined
  file: FileRecord
  /** The holder's `fileStamp` for the file when the reply was made. */
  stamp: string
  /** Frozen, so that they are serialised only once. */
  headers: Reply['headers']
}

/** The bytes stay in the content store, so a file that was deleted there is not served from here. */
export class RepeatableFile implements Repeatable {
  readonly #parts: FileParts

  constructor(parts: FileParts) {
    this.#parts = parts
  }

  /** The file's record, and the headers as an object and as text. */
  get bytes(): number {
    return 1600
  }

  get variant(): string {
    return this.#parts.provider?.member.key ?? ''
  }

  again(request: HttpRequest, seen: Repository | undefined, count: CountDownload | undefined): Reply | undefined {
    const { record, holder, provider, file, stamp, headers } = this.#parts
    // The format decides what such a range gets.
    if (isBackwardsRange(request.headers.get('range'))) return undefined
    if (provider && !seen?.virtual?.agreesWith(provider)) return undefined
    if (holder.fileStamp(file) !== stamp || holder.upstream?.freshness(file.path)?.stale) return undefined
    const bytes = holder.ready(file)
    if (!bytes) return undefined
    if (request.method === 'GET') count?.(record, file.path)
    return { status: 200, headers, body: bytes.whole ?? bytes }
  }
}

/** RFC 9111 sections 5.2.1.1, 5.2.1.4 and 5.4. */
const DEMANDS = /(?:^|[\s,])(?:no-cache|max-age="?0+"?)(?=$|[\s,])/i

/** Some clients demand that the upstream be asked before anything is served from a cache. */
export function honourCacheControl({ headers }: Pick<HttpRequest, 'headers'>, repository: Repository): Repository {
  const control = headers.get('cache-control')
  const mustRevalidate = control === undefined ? headers.get('pragma') === 'no-cache' : DEMANDS.test(control)
  return (mustRevalidate ? repository.upstream?.revalidating() : undefined) ?? repository
}
