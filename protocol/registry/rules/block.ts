/** Blocked versions, named by administrators and by the verdicts of webhooks. */

import type { PackageFile } from '../../contract/records/files.js'
import type { BlockRule } from '../../contract/records/repositories.js'
import type { Grammar } from '../../format/grammar.js'
import { type JudgedVersion, labelOf, UNDECIDED, type VersionJudge } from '../../format/reason.js'
import { normalLicence } from '../../runtime/licences/normal.js'
import { namesLicence } from './licence.js'
import { namesPackage } from './minimum-age.js'
import { parseBlockedRange } from './range.js'

/** Refuses the versions of a package that match everything but the name. `key`: the repository that has the rule. */
export function blockJudge(key: string, block: BlockRule, grammar: Grammar): VersionJudge {
  const { versions, digest, licence, reason } = block
  const includes = versions === undefined ? undefined : parseBlockedRange(versions, grammar)
  return (judged) => {
    if (includes?.(judged.version) === false) return undefined
    const digests = digest === undefined ? [] : judged.files.map(digestOf)
    const isHit = digest === undefined || digests.includes(digest)
    const isOpen = !isHit && (digests.length === 0 || digests.includes(undefined))
    if (!isHit && !isOpen) return undefined
    if (licence !== undefined && !namesLicence(licence, licenceOf(judged, grammar))) return undefined
    if (!isHit) return UNDECIDED
    const { path = '' } = judged.files[digests.indexOf(digest)] ?? {}
    const build = grammar.buildOf?.(path) ? `${path.slice(path.lastIndexOf('/') + 1)} of ` : ''
    return { rule: 'blocked', reason: `${build}${labelOf(judged)} is blocked in ${key}: ${reason}` }
  }
}

/** '': it is not known. */
function licenceOf({ meta, licenceInFile }: JudgedVersion, grammar: Grammar): string {
  return grammar.licence?.(meta) || (licenceInFile?.() ?? '')
}

function digestOf(file: PackageFile): string | undefined {
  return 'offered' in file ? file.promised?.sha256 : file.digest
}

/** Says that a version passed a licence block only because its licence is not known. undefined: it is known, or no such block concerns it. */
export function unknownLicence(
  blocks: readonly BlockRule[],
  recorded: JudgedVersion,
  grammar: Grammar,
): string | undefined {
  const version = grammar.version?.(recorded.meta) ?? recorded.version
  const judged = { ...recorded, version, ...grammar.release?.(recorded.package) }
  const concerning = blocks.find(
    ({ licence, ...others }) =>
      licence !== undefined &&
      namesPackage(others.name ?? '*', judged.package, grammar) &&
      blockJudge('', others, grammar)(judged, 0) !== undefined,
  )
  const written = concerning && licenceOf(judged, grammar)
  if (written === undefined || normalLicence(written) !== undefined) return undefined
  const why =
    written === ''
      ? 'Its licence is not known'
      : `Its licence, ${JSON.stringify(written.slice(0, 100))}, is not recognised`
  return `${why}, so the block of ${concerning?.licence} could not examine it`
}
