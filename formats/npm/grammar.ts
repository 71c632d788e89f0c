/**
 * Tells the rules about npm: the order of versions, the tag `latest`, and the licence in a manifest, in the current notation and in older
 * ones.
 */
import semver from 'semver'
import type { Grammar } from '../../protocol/format/grammar.js'
import { isObject, type JsonObject } from '../text/json.js'
import { admitsSemver, compareSemver } from '../text/semver.js'
import { readEntry } from './entry.js'
import { highest } from './name.js'
import { text } from './notes.js'

export const grammar: Grammar = {
  compare: compareSemver,
  admits: admitsSemver,
  listsNoSiblingDigests: true,
  // A range or a tag has no colon and no slash, and `owner/name` is a repository at GitHub.
  isElsewhere: (requirement) => /[:/\\]|^\s*\.|\.(?:tgz|tar|tar\.gz)\s*$/i.test(requirement),
  whyNoName: (glob) =>
    glob.includes(':') ? `No npm package can have the name ${glob}. Write NAME@VERSIONS` : undefined,
  installsOptionalAndPeers: true,
  newest: { tag: 'latest', of: highest, canReplace },
  licence: (meta) => licenceIn(meta === '' ? {} : readEntry(meta)),
}

/**
 * A deprecated version is no substitute, because authors deprecate what is broken or compromised. A prerelease is one only for a later
 * prerelease of the same major version.
 */
function canReplace({ version, meta }: { version: string; meta: string }, withheld: string): boolean {
  if (meta.includes('"deprecated":') && readEntry(meta).deprecated) return false
  if (semver.prerelease(version) === null) return true
  return semver.prerelease(withheld) !== null && semver.major(version) === semver.major(withheld)
}

/** Several licences in a list are alternatives. */
export function licenceIn({ license, licenses }: JsonObject): string {
  const all = Array.isArray(licenses) ? licenses : [license]
  return all
    .map((one) => text(isObject(one) ? one.type : one))
    .filter(Boolean)
    .join(' OR ')
}
