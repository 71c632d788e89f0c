/** Notes on a gem as a whole: its owners. They are a list for display; grants decide who may publish. */
import type { Package } from '../../protocol/contract/records/packages.js'
import { isObject, parseJson } from '../text/json.js'

export interface GemNotes {
  owners: string[]
}

/** Empty when the gem has no versions here: the owners of a gem that was removed do not bind a later publisher. */
export function ownersOf(entry: Pick<Package, 'meta' | 'versions'> | undefined): string[] {
  if (entry === undefined || entry.versions === 0 || entry.meta === '') return []
  const notes = parseJson(entry.meta, 'A stored entry')
  return isObject(notes) && Array.isArray(notes.owners) ? notes.owners.filter((one) => typeof one === 'string') : []
}

export function writeNotes(notes: GemNotes): string {
  return JSON.stringify(notes)
}
