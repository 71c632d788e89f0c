/**
 * The lists of an upstream that has no documents about them, such as a Debian repository without a Release file. A remote repository holds
 * them like other files that may change, so no record of a set names them.
 */

import type { FileRecord } from '../../contract/records/packages.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { UpstreamIndexSupport } from '../../format/index-set.js'
import { ignoreMissing } from './checks.js'

/** The first form of each list that `find` has. Nobody has signed such lists, so a repository with keys of its upstream has none. */
export async function loneListsOf(
  { upstreamKeys }: RepositoryRecord,
  { loneLists }: UpstreamIndexSupport,
  set: string,
  find: (path: string) => Promise<FileRecord | undefined>,
): Promise<FileRecord[]> {
  const found: FileRecord[] = []
  for (const forms of (!upstreamKeys && loneLists?.(set)) || []) {
    let file: FileRecord | undefined
    for (const path of forms) file ??= await find(path).catch(ignoreMissing)
    if (!file) break
    found.push(file)
  }
  return found
}
