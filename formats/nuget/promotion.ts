/** The notes on a package, which searches read, follow from its versions in each repository. */
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import { readEntry } from './entry.js'
import { notesAfter, type PackageNotes, writeNotes } from './notes.js'

export const promotion: PromotionSupport = {
  notes(versions, present) {
    let notes: PackageNotes | undefined
    for (const { meta } of versions) notes = notesAfter(notes, readEntry(meta))
    return notes ? writeNotes(notes) : present
  },
}
