/**
 * A node has no index for searches by name, version or path. In a large registry it asks the primary where matching files are, and then
 * judges each of them by its own records and rights. If the primary does not answer, or cannot know all files, the node reads its own.
 */
import type { FindFiles } from '../../protocol/rest/api/search.js'
import type { Pending } from '../lease/pending.js'
import type { PrimaryLink } from '../link/link.js'
import type { BorrowedRows } from '../replica/borrowed-rows.js'
import type { Replica } from '../replica/replica.js'

export interface NodeFileSearchParts {
  borrowed: Pick<BorrowedRows, 'findFiles'>
  replica: Pick<Replica, 'head'>
  link: Pick<PrimaryLink, 'reachable'>
  pending: Pick<Pending, 'entries'>
}

/** A node reads the files of a shorter log in a moment. */
const LONG_LOG = 10_000

export function nodeFileSearch({ borrowed, replica, link, pending }: NodeFileSearchParts): FindFiles {
  return async (question) => {
    if (replica.head.number < LONG_LOG || !link.reachable || pending.entries.length > 0) return undefined
    return borrowed.findFiles(question)
  }
}
