/** The dates of an upstream's file, from which its age counts (kinds/dates.ts). */
import type { RecordedFile } from '../contract/records/files.js'
import type { FileRecord, UpstreamDates } from '../contract/records/packages.js'

/** A recorded file, or one that is still arriving and has no `publishedAt` yet. */
export type DatedFile = Pick<RecordedFile, 'upstreamAt' | 'declaredAt'> & Partial<Pick<FileRecord, 'publishedAt'>>

export interface FileDates extends UpstreamDates {
  /** The upstream may know more than the record of the file says. */
  canAsk?: boolean
}
