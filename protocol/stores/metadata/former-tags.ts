/**
 * A version that is a digest or a commit remembers the tags that have moved on from it, since nothing else orders such versions. A tag
 * whose version is withheld falls back to these (rules/whole-versions.ts).
 */
import type { VersionRecord } from '../../contract/records/packages.js'

const MOST_FORMER_TAGS = 100

export function isDigestVersion(version: string | null): version is string {
  return version !== null && /^(?:sha\d+:|[0-9a-f]{40}$)/.test(version)
}

/** `until`: the log number of the change that has moved the tag. */
export function withFormerTag<Row extends VersionRecord>(row: Row, tag: string, until: number): Row {
  const others = row.formerTags?.filter((one) => one.tag !== tag) ?? []
  return { ...row, formerTags: [...others.slice(1 - MOST_FORMER_TAGS), { tag, until }] }
}
