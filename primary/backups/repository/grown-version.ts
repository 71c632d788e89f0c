/**
 * Brings files back into a version that is still there, but has other files than in the backup. What the version has gained since stays,
 * and nothing changes if no file is missing.
 */

import type { Step } from '../../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { MergeSupport, VersionMerge } from '../../../protocol/format/growth.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import { includesFile } from '../../packages/admission/versions.js'
import { undated } from '../../packages/repositories/version-files.js'

export interface MergeTarget extends Pick<VersionMerge, 'sign'> {
  merging: MergeSupport | undefined
  /** Whether files may be replaced. */
  redeploy: boolean
}

export interface VersionRepair {
  steps: Step[]
  /** The files that the steps record. */
  returning: RecordedFile[]
  /** The paths that have other bytes now, and may not be replaced. */
  taken: string[]
}

/** `earlier`: the version in the backup. undefined: the version was replaced as a whole, so the two cannot be merged. */
export async function repairOf(
  present: VersionRecord,
  earlier: VersionRecord,
  { merging, redeploy, sign }: MergeTarget,
): Promise<VersionRepair | undefined> {
  // A file that waited for a reviewer then, and is gone now, was rejected.
  const unapproved = withholds(earlier.review) ? (earlier.review?.arrived ?? []) : []
  const lacking = recordedFiles(earlier).filter(
    (file) => !includesFile(present.files, file) && !includesFile(unapproved, file),
  )
  const paths = new Set(present.files.map(({ path }) => path))
  const isTaken = ({ path }: RecordedFile): boolean => !redeploy && paths.has(path)
  const taken = lacking.filter(isTaken).map(({ path }) => path)
  const returning = lacking.filter((file) => !isTaken(file)).map(undated)
  if (lacking.length === 0) return { steps: [], returning, taken }
  const files = [...present.files.filter(({ path }) => !returning.some((one) => one.path === path)), ...returning]
  const merged = await merging?.entry?.({ present, earlierEntry: earlier.meta, returning, files, sign })
  if (merged === undefined && present.publishedAt !== earlier.publishedAt) return undefined
  if (returning.length === 0) return { steps: [], returning, taken }
  const hasGained = files.some((file) => 'digest' in file && !includesFile(earlier.files, file))
  const isAsEarlier = !hasGained && files.length === earlier.files.length
  const meta = isAsEarlier ? earlier.meta : (merged ?? present.meta)
  const key = { package: present.package, version: present.version }
  const amended: Step[] = meta === present.meta ? [] : [{ kind: 'amend', ...key, meta }]
  return { steps: [{ kind: 'add', ...key, files: returning }, ...amended], returning, taken }
}
