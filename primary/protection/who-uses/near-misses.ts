/**
 * Finds packages in use that a question may have meant: those with a similar name, and those that it did not name as their format demands.
 * They become gaps, so that a slip in the question does not look like an all-clear.
 */
import type { Gap } from '../../../protocol/format/outcome.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { lastPartOf } from '../inventory/naming.js'
import type { UseQuestion } from './affected-packages.js'
import { type NamePlaceParts, namesInUse, type UsedName } from './name-places.js'
import type { ResemblingName, UsedNames } from './used-names.js'
import type { UseVisibility } from './visibility.js'

export interface NearMissParts extends NamePlaceParts {
  usedNames: Pick<UsedNames, 'resembling'>
  knownAdvisories: Pick<KnownAdvisories, 'lists'>
}

export interface NearMisses {
  /** Other names in use that resemble the one in the question. */
  similar: UsedName[]
  /** They count only if no certain use was found. */
  gaps: Gap[]
}

const MOST_OFFERED = 10

export async function nearMisses(
  parts: NearMissParts,
  question: UseQuestion,
  visibility: UseVisibility,
): Promise<NearMisses> {
  const { typed, packages, unsearched = [] } = question
  if (typed === undefined) return { similar: [], gaps: [] }
  const inUse = (some: readonly ResemblingName[], limit: number) => namesInUse(parts, visibility, some, limit)
  const formats = packages.map(({ format }) => format.name)
  const { names, isWhole } = await parts.usedNames.resembling(typed.name, formats)
  const asked = new Set(packages.map(({ key }) => key))
  const others = names.filter(({ key }) => !asked.has(key))
  const { used: similar, hasMore } = await inUse(others, MOST_OFFERED)

  const reasons: string[] = []
  for (const { key, reason } of unsearched) if ((await inUse([nameOf(key)], 1)).used.length > 0) reasons.push(reason)
  const ungrouped = others.filter((one) => lacksGroup(question, one))
  for (const { format, package: name } of (await inUse(ungrouped, MOST_OFFERED)).used)
    reasons.push(`The ${format} package ${name} was not searched for: ask for it with its group`)
  const isExact = typed.isExact || (await inUse([...asked].map(nameOf), 1)).used.length > 0
  // Malware is often named like a popular package with a typo, and whoever asks for it means that spelling.
  const isAdvised = packages.some(({ format, name }) => parts.knownAdvisories.lists.about(format.name, name).length > 0)
  const meant = similar.find(({ likeness }) => likeness !== 'typo' || !isAdvised)
  if (!isExact && reasons.length === 0) {
    if (meant)
      reasons.push(
        `Nothing has the name ${typed.name}, and similar names such as ${meant.package} were not searched for`,
      )
    else if (!isWhole || (hasMore && similar.length === 0)) reasons.push('Not all similar names were looked at')
  }
  return { similar, gaps: reasons.map((reason) => ({ kind: 'uncertain', reason })) }
}

/** Whether the question has only the last part of this name, in a format that demands the whole. */
function lacksGroup({ packages }: UseQuestion, other: ResemblingName): boolean {
  return packages.some(
    ({ format, name }) =>
      format.name === other.format && name === lastPartOf(other.name) && format.grammar?.whyNoName?.(name),
  )
}

function nameOf(key: string): ResemblingName {
  const space = key.indexOf(' ')
  return { key, format: key.slice(0, space), name: key.slice(space + 1), likeness: 'name' }
}
