/**
 * Lists one folder of a repository: its files, and each folder in it once. The metadata store knows paths only, so everything below a
 * folder is skipped by a cursor behind it. The work for one page is limited, and a client sees only names that it may read.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { Repository } from '../../format/repository.js'
import { RegistryError } from '../../runtime/errors.js'
import { prefixesToSearch } from '../../runtime/prefixes.js'

export interface FolderRequest {
  /** '' for the repository itself, otherwise with a trailing slash. */
  folder: string
  /** The `next` of the page before. */
  after: string | undefined
  limit: number
  /** Lists the files of all subfolders instead of the subfolders. */
  recursive?: boolean
  /** Prefixes of the paths to search, sorted; none is a prefix of another. */
  allowedPrefixes: readonly string[]
}

export interface FolderEntry {
  /** Relative to the folder. Names of folders end with a slash. */
  name: string
  /** undefined: the entry is a folder. */
  file: FileRecord | undefined
}

export interface FolderPage {
  /** In byte order. */
  entries: FolderEntry[]
  /** null on the last page. */
  next: string | null
}

/** Records per read. Fewer are read at a time where most of them lie in a subfolder, since they are skipped. */
const READ = { first: 100, least: 8, most: 1000 }
/** The work for one page, in records. */
const MAX_WORK = 100_000
/** What a read costs besides its records. */
const READ_WORK = 50

/** Throws `too_large` if the client may read none of the many files here. */
export async function readFolder(
  repository: Pick<Repository, 'files'>,
  { folder, after, limit, recursive = false, allowedPrefixes }: FolderRequest,
  mayRead: (path: string) => boolean,
): Promise<FolderPage> {
  const page: FolderPage = { entries: [], next: null }
  let cursor = after === undefined ? undefined : behind(folder + after)
  let size = Math.min(READ.most, Math.max(READ.first, recursive ? limit + 1 : 0))
  let work = 0
  for (const within of prefixesToSearch(allowedPrefixes, folder, cursor)) {
    for (;;) {
      if (work > MAX_WORK) return unfinished(page)
      const found = await repository.files({
        limit: size,
        ...(within === '' ? {} : { prefix: within }),
        ...(cursor === undefined ? {} : { after: cursor }),
      })
      work += found.length + READ_WORK
      let skipped = 0
      let inside = '/'
      for (const file of found) {
        if (file.path.startsWith(inside)) {
          skipped++
          continue
        }
        cursor = file.path
        if (!mayRead(file.path)) continue
        if (page.entries.length === limit) return page
        const slash = recursive ? -1 : file.path.indexOf('/', folder.length)
        if (slash >= 0) {
          inside = file.path.slice(0, slash + 1)
          cursor = behind(inside)
        }
        const name = (slash < 0 ? file.path : inside).slice(folder.length)
        page.entries.push({ name, file: slash < 0 ? file : undefined })
        page.next = name
      }
      if (found.length < size) break
      size = 2 * skipped > size ? Math.max(READ.least, size >> 2) : Math.min(READ.most, size * 2)
    }
  }
  return { ...page, next: null }
}

function unfinished(page: FolderPage): FolderPage {
  if (page.next !== null) return page
  throw new RegistryError('too_large', 'There is too much here that you may not read; ask for a narrower folder')
}

/**
 * A cursor that sorts after the path. For a folder, it sorts after everything in the folder, because no path contains the last Unicode
 * character.
 */
function behind(path: string): string {
  return path.endsWith('/') ? `${path}\u{10ffff}` : path
}
