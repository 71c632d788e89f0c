/**
 * A version can inherit files from an earlier one that is still quarantined, as the commit of a model does. Its review then needs that
 * parent. Unlike the platform of an image, a parent is a version in its own right, and may have files that the reviewer has not seen.
 * The version also inherits from its base, the nearest approved ancestor, which may have been blocked since the upload.
 */

import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { NO_RULES } from '../../../protocol/contract/records/repositories.js'
import { labelOf } from '../../../protocol/format/reason.js'
import { RuleSet } from '../../../protocol/registry/rules/rule-set.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import type { AdmissionContext } from './context.js'

/** Why a parent keeps the version from being approved; undefined: none does. */
export async function parentConflict(
  { format, metadata, repository, now }: AdmissionContext,
  child: VersionRecord,
): Promise<RegistryError | undefined> {
  const { composition } = format.parts ?? {}
  const { parent: version, uses } = composition?.linksOf(child) ?? {}
  if (version === undefined) return undefined
  const conflict = (fault: string, id = version) =>
    new RegistryError('conflict', `${labelOf(child)} builds on ${labelOf({ ...child, version: id })}, which ${fault}`)
  const advice = 'Upload the wanted files again'
  const read = async (id?: string) => (id ? metadata.version(repository.scope, child.package, id) : undefined)
  const rules = new RuleSet(repository.key, repository.rules ?? NO_RULES, format.grammar)
  const isBlocked = (one: VersionRecord) =>
    rules.about(child.package, Number.POSITIVE_INFINITY)?.(one, Date.parse(now()))
  const seen = new Set(uses)
  const parent = await read(version)
  let base = parent
  // Imported records may name each other as parents.
  for (const passed = new Set<string>(); base && withholds(base.review) && !passed.has(base.version);) {
    passed.add(base.version)
    base = await read(composition?.linksOf(base).parent)
  }
  if (base && isBlocked(base) && composition?.linksOf(base).uses.some((part) => seen.has(part)))
    return conflict(`is blocked. ${advice}`, base.version)
  if (!child.review?.needs?.includes(version)) return undefined
  if (!parent) return conflict(`was removed. ${advice}`)
  if (parent.review?.state === 'rejected') return conflict(`was rejected. ${advice}`)
  if (isBlocked(parent)) return conflict(`is blocked. ${advice}`)
  const hasOthers = withholds(parent.review) && composition?.linksOf(parent).uses.some((part) => !seen.has(part))
  return hasOthers ? conflict('is quarantined and has other files, too. Decide about that first') : undefined
}
