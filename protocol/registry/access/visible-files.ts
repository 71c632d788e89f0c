/**
 * Reads one file, or the files that a principal may see, searching only below prefixes where there can be some. A cursor is the path of the
 * last file that was shown.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { prefixesToSearch } from '../../runtime/prefixes.js'
import { withholdsBytes } from './denied-copies.js'

const READ_PAGE = 1000

export interface FilePage {
  files: FileRecord[]
  next: string | null
}

export interface FilesRequest {
  prefix?: string | undefined
  after?: string | undefined
  /** Prefixes of the paths to search, sorted; none is a prefix of another. */
  allowedPrefixes?: readonly string[]
  signal?: AbortSignal | undefined
}

/** All files that the principal may see, in byte order, some at a time. `first`: how many are read at first. */
export async function* readVisible(
  repository: Pick<Repository, 'files'>,
  { prefix = '', after, allowedPrefixes = [''], signal }: FilesRequest,
  maySee: (path: string) => boolean,
  first = READ_PAGE,
): AsyncGenerator<FileRecord[], void, undefined> {
  let cursor = after
  let size = first
  for (const within of prefixesToSearch(allowedPrefixes, prefix, after))
    for (let isEnd = false; !isEnd; size = READ_PAGE) {
      signal?.throwIfAborted()
      const read = await repository.files({
        limit: size,
        ...(within === '' ? {} : { prefix: within }),
        ...(cursor === undefined ? {} : { after: cursor }),
      })
      cursor = read.at(-1)?.path ?? cursor
      isEnd = read.length < size
      yield read.filter(({ path }) => maySee(path))
    }
}

export async function visibleFiles(
  repository: Pick<Repository, 'files'>,
  { limit, ...request }: FilesRequest & { limit: number },
  maySee: (path: string) => boolean,
): Promise<FilePage> {
  const files: FileRecord[] = []
  for await (const some of readVisible(repository, request, maySee, Math.min(READ_PAGE, limit + 1))) {
    files.push(...some)
    if (files.length > limit) return { files: files.slice(0, limit), next: files[limit - 1]?.path ?? null }
  }
  return { files, next: null }
}

/** Throws `missing` if the file does not exist. */
export async function requireFile(repository: Repository, path: string): Promise<FileRecord> {
  const file = await repository.file(path)
  if (!file) throw noFile(repository.key, path)
  return file
}

/** `requireFile` for a client that is to get the file's bytes. */
export async function requireDownload(
  reads: Parameters<typeof withholdsBytes>[0],
  principal: Principal,
  repository: Repository,
  path: string,
): Promise<FileRecord> {
  const file = await requireFile(repository, path)
  if (await withholdsBytes(reads, principal, repository, file)) throw noFile(repository.key, path)
  return file
}

export function noFile(key: string, path: string): RegistryError {
  return new RegistryError('missing', `${key} has no file ${path}`, { code: 'artifact_missing' })
}
