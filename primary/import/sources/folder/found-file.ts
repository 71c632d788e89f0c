import type { SourceItem } from '../../source.js'
import type { TreeFile, UnusableEntry } from './tree.js'

/** What a folder has: an item for the repository of a format, or something that belongs to none. */
export type FoundFile = { format: string; item: SourceItem } | UnusableEntry

/** The file under its own path, with its time as the date of publication. */
export function itemOf({ path, size, modified }: TreeFile): SourceItem {
  return { path, location: path, size, revision: modified, publishedAt: modified }
}
