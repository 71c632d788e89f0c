/** Which of a package's versions are newer: the higher ones, whatever the order in which they were published. */
import type { Grammar } from '../../format/grammar.js'

/** Single letters count with a number only: 1.1.1m is a release. What follows a plus does not count: 1.2-1+b1 was only built again. */
const PRE_RELEASE =
  /(?:^|[^a-z+])(?:(?:alpha|beta|rc|cr|pre|preview|snapshot|dev|canary|next|nightly|(?<=\d.)[pm]r)[\d.-]*|[abcm]\.?\d[\d.-]*)(?:$|[^a-z])/i

/** Begins with a version, as in 1.4.2, v2 or 3-alpine. Long numbers without dots are builds, dates or commits. */
const TAGGED_VERSION = /^v?(\d+(?:\.\d+)+|\d{1,3}(?=$|[-_+]))/i
const NUMBERS = new Intl.Collator('en', { numeric: true })
const LATEST = 'latest'

/**
 * The version that people mean when they name none: the one with the tag for the newest one, or else the highest version, where releases
 * come before pre-releases. If no label is a version, it is the last one. `versions`: in order of publication.
 */
export function newestOf<T extends { label: string; tags: readonly string[] }>(
  versions: readonly T[],
  { newest, compare = compareTags }: Grammar = {},
): T | undefined {
  const tagged = versions.find(({ tags }) => tags.includes(newest?.tag ?? LATEST))
  if (tagged) return tagged
  let best: { version: T; group: number } | undefined
  for (const version of versions) {
    const group = groupOf(version.label, compare)
    const order = best && (best.group - group || (compare(version.label, best.version.label) ?? 0))
    if (order === undefined || order >= 0) best = { version, group }
  }
  return best?.version
}

/**
 * The highest release first, then the pre-releases, and at last labels that are no versions. Where versions have no order, the last published
 * one comes first. `versions`: in order of publication.
 */
export function newestFirst<T extends { label: string }>(versions: readonly T[], { compare }: Grammar = {}): T[] {
  const lastFirst = versions.toReversed()
  if (!compare) return lastFirst
  return lastFirst
    .map((version) => ({ version, label: version.label, group: groupOf(version.label, compare) }))
    .sort((a, b) => a.group - b.group || (compare(b.label, a.label) ?? 0))
    .map(({ version }) => version)
}

/** Like `newestFirst`, but where an ecosystem has no order, labels that look like versions are ordered by their numbers. Tags do not count. */
export function highestFirst<T extends { label: string }>(
  versions: readonly T[],
  { compare = compareTags }: Grammar = {},
): T[] {
  return newestFirst(versions, { compare })
}

/** The tag that says most about an image: its version, as exactly as possible, or else `latest`, or the longest one. */
export function clearestTag(tags: readonly string[]): string | undefined {
  const groupOfTag = (tag: string) => (TAGGED_VERSION.test(tag) ? 0 : tag === LATEST ? 1 : 2)
  return tags.toSorted((a, b) => groupOfTag(a) - groupOfTag(b) || b.length - a.length)[0]
}

function groupOf(label: string, compare: NonNullable<Grammar['compare']>): number {
  return compare(label, label) === undefined ? 2 : PRE_RELEASE.test(label) ? 1 : 0
}

/** The order of tags that are versions, for ecosystems without an order of their own. 1.4.2 is higher than its variant 1.4.2-alpine. */
function compareTags(a: string, b: string): number | undefined {
  const [[beginA, numbersA], [beginB, numbersB]] = [TAGGED_VERSION.exec(a) ?? [], TAGGED_VERSION.exec(b) ?? []]
  if (numbersA === undefined || numbersB === undefined) return undefined
  return NUMBERS.compare(numbersA, numbersB) || Number(beginA === a) - Number(beginB === b)
}
