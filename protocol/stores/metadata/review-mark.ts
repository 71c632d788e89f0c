/**
 * How the review of a version is stored: as a mark among its files, which looks like a file that an upstream offers. Every release of Cairn
 * therefore writes the same rows for it, by steps that it knows: `publish` and `add` set the mark, `withdraw` removes it. Readers of the
 * metadata get the review as a field, and never see the mark.
 */

import type { Digest, PackageFile, UpstreamFile } from '../../contract/records/files.js'
import type { Manifest, VersionRecord, VersionReview } from '../../contract/records/packages.js'

/** "held for review" in ASCII, then zeros. */
export const REVIEW_DIGEST = '68656c6420666f7220726576696577'.padEnd(64, '0') as Digest

/** Whether a review keeps its version from being used. */
export function withholds(review: VersionReview | undefined): review is VersionReview {
  return review !== undefined && review.state !== 'released'
}

/** No file has such a path, and no request can name it. */
export const REVIEW_PATH = '../review'

export interface ReviewMark extends UpstreamFile {
  review: VersionReview
}

/** The index of reviews in Postgres finds rows by the text `"review":{"state":`, so the state comes first. */
export function markOf(review: VersionReview): ReviewMark {
  const { state, ...rest } = review
  // Older nodes must tell pushing clients that a part exists. They cannot serve it, because the primary keeps its bytes from them.
  const promised = withholds(review) && state !== 'part' ? { promised: { sha256: REVIEW_DIGEST } } : {}
  return { path: REVIEW_PATH, offered: true, ...promised, review: { state, ...rest } }
}

export function isMark(file: PackageFile): file is ReviewMark {
  return file.path === REVIEW_PATH && 'review' in file
}

/** Converts a row to what readers get. */
export function unmarked(row: VersionRecord): VersionRecord {
  const mark = row.files.find(isMark)
  return mark ? { ...row, files: row.files.filter((file) => file !== mark), review: mark.review } : row
}

/** The manifest that publishes a version as it is, with its review. */
export function marked({ first: _, formerTags: __, review, ...manifest }: VersionRecord): Manifest {
  return review ? { ...manifest, files: [...manifest.files, markOf(review)] } : manifest
}
