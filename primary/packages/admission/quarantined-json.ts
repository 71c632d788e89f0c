/** Describes a quarantined or rejected version as REST shows it. */
import type { z } from 'zod'
import { treeBytes } from '../../../protocol/format/file-tree.js'
import type { Format } from '../../../protocol/format/format.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { wordingOf } from '../../../protocol/registry/rules/review.js'
import type { quarantinedShape } from '../../../protocol/rest/shapes/quarantine.js'
import { tagOf } from '../../events/sentence.js'
import { fingerprintOf, type ReviewedVersion } from './decisions.js'
import { includesFile, noteOf, shownAs } from './versions.js'

export async function quarantinedJson(
  format: Format,
  reviewed: ReviewedVersion,
): Promise<z.input<typeof quarantinedShape>> {
  const { state, reasons, since, by, tags = [], arrived } = reviewed.review
  return {
    package: reviewed.package,
    version: reviewed.version,
    label: labelFor(format, reviewed),
    state: state === 'rejected' ? 'rejected' : 'held',
    reasons: reasons.map(({ validator = null, reason: said }) => ({ validator, reason: wordingOf(said) })),
    since,
    by,
    tags,
    files: noteOf(format, reviewed, reviewed.review).files.map((file) => ({
      path: file.path,
      size: file.size,
      sha256: file.digest,
      is_new: includesFile(arrived, file),
    })),
    bytes: await treeBytes(format, reviewed),
    fingerprint: fingerprintOf(reviewed),
  }
}

export function labelFor(format: Format, reviewed: ReviewedVersion): string {
  // The revisions of one version are told apart by their recorded names.
  const shown = format.grammar?.release?.(reviewed.package) ? reviewed : shownAs(format, reviewed)
  const tag = tagOf({ version: shown.version, tags: reviewed.review.tags })
  return tag === undefined ? labelOf(shown) : `${shown.package}:${tag}`
}
