/**
 * A version can inherit files from an earlier one that is still quarantined, as the commit of a model does. Its review then needs that
 * parent. Unlike the platform of an image, a parent is a version in its own right, and may have files that the reviewer has not seen.
 */
import { RegistryError } from '../../../protocol/errors.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import { NO_RULES, withholds } from '../../../protocol/rules/review.js'
import { RuleSet } from '../../../protocol/rules/rule-set.js'
import type { AdmissionContext } from './context.js'

/** Why a parent keeps the version from being approved; undefined: none does. */
export async function parentConflict(
  { format, metadata, repository, now }: AdmissionContext,
  child: VersionRecord,
): Promise<RegistryError | undefined> {
  const { composition } = format.parts ?? {}
  const { parent: version, uses } = composition?.linksOf(child) ?? {}
  if (version === undefined || !child.review?.needs?.includes(version)) return undefined
  const conflict = (fault: string) =>
    new RegistryError('conflict', `${labelOf(child)} has files of ${labelOf({ ...child, version })}, which ${fault}`)
  const advice = 'Upload the wanted files again'
  const parent = await metadata.version(repository.scope, child.package, version)
  if (!parent) return conflict(`was removed. ${advice}`)
  if (parent.review?.state === 'rejected') return conflict(`was rejected. ${advice}`)
  const rules = new RuleSet(repository.key, repository.rules ?? NO_RULES, format.grammar)
  if (rules.about(child.package, Number.POSITIVE_INFINITY)?.(parent, Date.parse(now())))
    return conflict(`is blocked. ${advice}`)
  const seen = new Set(uses)
  const hasOthers = withholds(parent.review) && composition?.linksOf(parent).uses.some((part) => !seen.has(part))
  return hasOthers ? conflict('is quarantined and has other files, too. Decide about that first') : undefined
}
