/** Decides from the checked conditions whether a promotion is refused, and says why. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { CheckedCondition } from './checked.js'

/** An error names this many reasons, each with one example. A dry run lists everything. */
const REASONS_SHOWN = 4

/** Only the gaps of the condition on advisories can be accepted. Findings need an exception. */
export function hasAcceptableGaps({ kind, state }: CheckedCondition): boolean {
  return kind === 'advisories' && state === 'unknown'
}

/** undefined: the release may enter. `problems`: other reasons against it, as sentences. */
export function refusalOf(
  release: string,
  stage: string,
  conditions: readonly CheckedCondition[],
  problems: readonly string[],
): RegistryError | undefined {
  const open = conditions.filter(({ state, accepted }) => state !== 'met' && !accepted)
  const reasons = [...open.map(reasonOf), ...problems]
  if (reasons.length === 0) return undefined
  const code = problems.length > 0 ? 'release_conflict' : 'conditions_unmet'
  const advice =
    problems.length === 0 && open.some(hasAcceptableGaps)
      ? '. An administrator can accept these gaps with --accept-gaps REASON'
      : ''
  return new RegistryError('conflict', `${release} cannot enter ${stage}: ${listed(reasons, REASONS_SHOWN)}${advice}`, {
    code,
  })
}

function reasonOf({ kind, sentence, details }: CheckedCondition): string {
  return kind === 'approvals' || details.length === 0 ? sentence : `${sentence} (${listed(details, 1)})`
}

export function listed(lines: readonly string[], most: number): string {
  const more = lines.length - most
  return [...lines.slice(0, most), ...(more > 0 ? [`and ${more} more`] : [])].join('; ')
}
