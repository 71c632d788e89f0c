/**
 * The rules that block an image under any name: one for its digest, and one for each platform of an index. The beginning of a rule's
 * reason says which block the rule belongs to, so a platform can have several rules, and stays blocked until the last of them is lifted.
 */

import type { BlockRule } from '../../../protocol/contract/records/repositories.js'
import { namesOnlyDigests } from '../../../protocol/format/tagged.js'
import { hasPlatformMark, platformMark } from '../../../protocol/registry/rules/platform-mark.js'
import type { AffectedPackage } from './affected-packages.js'

/** The longest tag. With it, a reason still fits into a rule. */
const LONGEST_MARK = 128

export function imageRules(affected: AffectedPackage, reason: string): BlockRule[] {
  const { name, images = [] } = affected
  const rule = (versions: string, mark: string): BlockRule => ({
    name,
    versions,
    isUnderAnyName: true,
    reason: mark + reason,
  })
  return [...images].flatMap(([digest, platforms]) => [
    rule(digest, tagMark(affected)),
    ...[...new Set(platforms)].map((platform) => rule(platform, platformMark(digest))),
  ])
}

/** The rules of the blocks of the named images. `earlier`: further images whose blocks are meant. */
export function rulesOfImages(
  affected: AffectedPackage,
  rules: readonly BlockRule[],
  earlier: readonly string[],
): BlockRule[] {
  const digests = [...(affected.images?.keys() ?? []), ...earlier]
  const marks = digests.map(platformMark)
  return rulesOfName(affected, rules).filter(({ versions = '', reason }) =>
    hasPlatformMark(reason)
      ? marks.some((mark) => reason.startsWith(mark))
      : versions === affected.versions || digests.includes(versions),
  )
}

/** The digests that the rules name, whichever block they belong to. */
export function blockedDigests(affected: AffectedPackage, rules: readonly BlockRule[]): Set<string> {
  const naming = [...rulesOfName(affected, rules), ...rules.filter(({ isUnderAnyName }) => isUnderAnyName)]
  return new Set(naming.flatMap(({ versions = '' }) => versions.match(/sha\d+:\w{64,}/g) ?? []))
}

/** The images that were blocked by the tag in the question, and have lost that tag since. */
export function formerlyTagged(affected: AffectedPackage, rules: readonly BlockRule[]): string[] {
  const mark = tagMark(affected)
  const marked = rulesOfName(affected, rules).filter(({ reason }) => mark !== '' && reason.startsWith(mark))
  return [...blockedDigests(affected, marked)].filter((digest) => !affected.images?.has(digest))
}

/** The reason of a block begins with the tag that was named, so that the same words lift the block after the tag has moved. */
function tagMark({ images, versions = '' }: AffectedPackage): string {
  return images && !namesOnlyDigests(versions) ? `Tag ${versions.slice(0, LONGEST_MARK)}: ` : ''
}

function rulesOfName({ name }: AffectedPackage, rules: readonly BlockRule[]): BlockRule[] {
  return rules.filter((rule) => rule.name === name && rule.digest === undefined && rule.licence === undefined)
}
