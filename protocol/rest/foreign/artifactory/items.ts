/** Artifactory's items are files and folders. Cairn records only files, so a folder exists while the caller sees a file in it. */

import type { FileRecord } from '../../../contract/records/packages.js'
import { contentTypeOf } from '../../../http/mime.js'
import { encodePath } from '../../../http/path.js'
import type { ScannedRepository } from '../scan.js'

export interface StoredItem {
  repository: ScannedRepository
  /** Without a slash at either end. */
  path: string
  /** undefined: the item is a folder. */
  file: FileRecord | undefined
  /** ISO 8601. A folder has the date of the first file that was read in it. */
  date: string
}

/** The files below the prefixes, each after the folders that lead to it. */
export async function* itemsIn(
  repository: ScannedRepository,
  prefixes: readonly string[],
  withFolders: boolean,
): AsyncGenerator<StoredItem> {
  let previous = ''
  for await (const file of repository.files(prefixes)) {
    const { path, publishedAt: date } = file
    for (let slash = withFolders ? path.indexOf('/') : -1; slash >= 0; slash = path.indexOf('/', slash + 1))
      if (!previous.startsWith(path.slice(0, slash + 1)))
        yield { repository, path: path.slice(0, slash), file: undefined, date }
    yield { repository, path, file, date }
    previous = path
  }
}

export function storageUrl(base: string, repo: string, path: string): string {
  return `${base}/api/storage/${encodePath(path === '' ? repo : `${repo}/${path}`)}`
}

/** The fields that the documents about files and folders have in common. */
export function itemInfo(base: string, repo: string, path: string, date: string): object {
  return {
    repo,
    path: `/${path}`,
    created: date,
    lastModified: date,
    lastUpdated: date,
    uri: storageUrl(base, repo, path),
  }
}

export function fileInfo(base: string, repo: string, { path, size, digest, hashes, publishedAt }: FileRecord): object {
  const checksums = { sha1: hashes.sha1, md5: hashes.md5, sha256: digest }
  return {
    ...itemInfo(base, repo, path, publishedAt),
    downloadUri: `${base}/${encodePath(`${repo}/${path}`)}`,
    mimeType: contentTypeOf(path),
    size: String(size),
    checksums,
    originalChecksums: checksums,
  }
}
