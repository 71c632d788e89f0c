import type { SourceItem } from '../../source.js'
import type { TreeFile, UnusableEntry } from './tree.js'

/** A file that was found in a folder: either an item for the repository of a format, or a file that belongs to no format. */
export type FoundFile = { format: string; item: SourceItem } | UnusableEntry

/** The file under its own path, with its time as the date of publication. */
export function itemOf({ path, size, modified }: TreeFile): SourceItem {
  return { path, location: path, size, revision: modified, publishedAt: modified }
}
