/**
 * The rules that block an image: one for its digest, and one for each platform of an index. The beginning of a rule's reason says which
 * block the rule belongs to, so a platform can have several rules, and stays blocked until the last of them is lifted.
 */
import { namesOnlyDigests } from '../../../protocol/format/tagged.js'
import type { BlockRule } from '../../../protocol/records/repositories.js'
import { hasPlatformMark, platformMark } from '../../../protocol/rules/platform-mark.js'
import type { Suspect } from './affected-packages.js'

/** The longest tag. With it, a reason still fits into a rule. */
const LONGEST_MARK = 128

export function imageRules(suspect: Suspect, reason: string): BlockRule[] {
  const { name, images = [] } = suspect
  return [...images].flatMap(([digest, platforms]) => [
    { name, versions: digest, reason: tagMark(suspect) + reason },
    ...[...new Set(platforms)].map((versions) => ({ name, versions, reason: platformMark(digest) + reason })),
  ])
}

/** The rules of the blocks of the named images. `earlier`: further images whose blocks are meant. */
export function rulesOfImages(suspect: Suspect, rules: readonly BlockRule[], earlier: readonly string[]): BlockRule[] {
  const digests = [...(suspect.images?.keys() ?? []), ...earlier]
  const marks = digests.map(platformMark)
  return rulesOfName(suspect, rules).filter(({ versions = '', reason }) =>
    hasPlatformMark(reason)
      ? marks.some((mark) => reason.startsWith(mark))
      : versions === suspect.versions || digests.includes(versions),
  )
}

/** The digests that the rules name, whichever block they belong to. */
export function blockedDigests(suspect: Suspect, rules: readonly BlockRule[]): Set<string> {
  const terms = rulesOfName(suspect, rules).flatMap(({ versions = '' }) => versions.match(/sha\d+:\w{64,}/g) ?? [])
  return new Set(terms)
}

/** The images that were blocked by the tag in the question, and have lost that tag since. */
export function formerlyTagged(suspect: Suspect, rules: readonly BlockRule[]): string[] {
  const mark = tagMark(suspect)
  const marked = rules.filter(({ reason }) => mark !== '' && reason.startsWith(mark))
  return [...blockedDigests(suspect, marked)].filter((digest) => !suspect.images?.has(digest))
}

/** The reason of a block begins with the tag that was named, so that the same words lift the block after the tag has moved. */
function tagMark({ images, versions = '' }: Suspect): string {
  return images && !namesOnlyDigests(versions) ? `Tag ${versions.slice(0, LONGEST_MARK)}: ` : ''
}

function rulesOfName({ name }: Suspect, rules: readonly BlockRule[]): BlockRule[] {
  return rules.filter((rule) => rule.name === name && rule.digest === undefined && rule.licence === undefined)
}
