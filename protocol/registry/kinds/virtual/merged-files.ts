/**
 * Lists the files of a virtual repository's members in one order. A reader that goes through many pages, or skips whole folders, would ask
 * every member again for each page. What a member has returned is therefore kept, and it is asked again only when the reader has passed that.
 */

import type { FileRecord } from '../../../contract/records/packages.js'
import type { Repository } from '../../../format/repository.js'
import { byBytes } from '../../../runtime/byte-order.js'
import type { PageRequest } from '../../../stores/metadata/metadata.js'

interface MemberFiles {
  member: Pick<Repository, 'files'>
  /** Files that were read, and that the reader has not passed yet. */
  ahead: FileRecord[]
  /** No file follows them. */
  isEnd: boolean
}

export class MergedFiles {
  readonly #members: readonly Pick<Repository, 'files'>[]
  #before: { page: PageRequest; sources: readonly MemberFiles[] } | undefined

  /** `members`: in order of priority. The first one that has a path provides it. */
  constructor(members: readonly Pick<Repository, 'files'>[]) {
    this.#members = members
  }

  async page(page: PageRequest): Promise<FileRecord[]> {
    const left = this.#leftFor(page)
    const end = merged(left, page.limit)[page.limit - 1]?.path
    const readIfShort = async (source: MemberFiles): Promise<MemberFiles> => {
      const last = source.ahead.at(-1)?.path
      if (source.isEnd || (last !== undefined && end !== undefined && byBytes(last, end) >= 0)) return source
      if (source.ahead.length >= page.limit) return source
      const ahead = await source.member.files(page)
      return { member: source.member, ahead, isEnd: ahead.length < page.limit }
    }
    const sources = await Promise.all(left.map(readIfShort))
    this.#before = { page, sources }
    return merged(sources, page.limit)
  }

  /** What is known of each member from the page before, if this page goes on behind its beginning. */
  #leftFor({ prefix, after, anyCase }: PageRequest): MemberFiles[] {
    const before = anyCase === this.#before?.page.anyCase ? this.#before : undefined
    if (!before || after === undefined || prefix !== before.page.prefix || byBytes(after, before.page.after ?? '') <= 0)
      return this.#members.map((member) => ({ member, ahead: [], isEnd: false }))
    return before.sources.map((source) => {
      const next = source.ahead.findIndex(({ path }) => byBytes(path, after) > 0)
      return { ...source, ahead: next < 0 ? [] : source.ahead.slice(next) }
    })
  }
}

function merged(sources: readonly MemberFiles[], limit: number): FileRecord[] {
  const byPath = new Map<string, FileRecord>()
  for (const { ahead } of sources)
    for (const file of ahead.slice(0, limit)) if (!byPath.has(file.path)) byPath.set(file.path, file)
  return [...byPath.values()].sort((a, b) => byBytes(a.path, b.path)).slice(0, limit)
}
