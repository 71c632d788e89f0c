/** Decides which records count as versions for validators and reviewers, and gives their display names. */

import type { PackageFile, RecordedFile } from '../../../protocol/contract/records/files.js'
import {
  isIndexSet,
  type Manifest,
  type ReviewNote,
  type VersionKey,
  type VersionReview,
} from '../../../protocol/contract/records/packages.js'
import type { Format } from '../../../protocol/format/format.js'
import { reasonsOf } from '../../../protocol/registry/rules/review.js'

/** False for indexes, layers, unfinished uploads and other records that only the format uses. A revision counts as a version. */
export function isAdmitted(format: Format, key: VersionKey): boolean {
  if (isIndexSet(key.package)) return false
  return format.isVersion?.(key) !== false || format.grammar?.release?.(key.package) !== undefined
}

/** The name and version as people know them, and as rules are written. */
export function shownAs({ grammar }: Format, record: Pick<Manifest, 'package' | 'version' | 'meta'>): VersionKey {
  const { package: name, version, meta } = record
  return grammar?.release?.(name) ?? { package: name, version: grammar?.version?.(meta) ?? version }
}

export function storedFiles(files: readonly PackageFile[]): RecordedFile[] {
  return files.filter((file): file is RecordedFile => !('offered' in file))
}

export function includesFile(
  files: readonly PackageFile[],
  { path, digest }: Pick<RecordedFile, 'path' | 'digest'>,
): boolean {
  return files.some((file) => file.path === path && 'digest' in file && file.digest === digest)
}

/** `manifest`: the version with all its files. */
export function noteOf(format: Format, manifest: Manifest, review: VersionReview): ReviewNote {
  const own = storedFiles(manifest.files)
  return {
    outcome: review.state === 'released' || review.state === 'rejected' ? review.state : 'held',
    shown: shownAs(format, manifest),
    reason: reasonsOf(review),
    tags: review.tags ?? [],
    files: [...own, ...review.arrived.filter((file) => !includesFile(own, file))],
  }
}
