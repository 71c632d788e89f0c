/**
 * The three answers of a guard: found, clean or unknown. "Clean" says what was examined, and "unknown" says why the guard could not look.
 * Only `outcomeOf` makes an answer, so nothing is ever clean while it has a gap.
 */

/** Why a guard could not look, or could not decide. */
export const GAP_KINDS = [
  /** No source of advisories covers the ecosystem, or its list cannot be read. */
  'no_source',
  /** An advisory applies, but nobody has rated its severity. */
  'unrated',
  /** An advisory may apply, but its ranges or the package's name cannot be evaluated. */
  'uncertain',
  /** A file or a layer was not read whole, or has not been read yet. */
  'unread',
  /** The dependencies of a package are not known. */
  'chain_ends',
  /** A rule can match nothing in the format or the repository. */
  'cannot_match',
  /** A rule is about licences, and the version's licence is not known. */
  'no_licence',
] as const

export interface Gap {
  kind: (typeof GAP_KINDS)[number]
  /** One sentence that makes sense alone, and names the file if there is one. */
  reason: string
}

export type Outcome<Finding> =
  | { outcome: 'found'; findings: readonly Finding[]; gaps: readonly Gap[] }
  | { outcome: 'unknown'; gaps: readonly Gap[] }
  /** `examined`: a sentence that says what was compared with which data, and how old the data is. */
  | { outcome: 'clean'; examined: string }

export function outcomeOf<Finding>(
  findings: readonly Finding[],
  gaps: readonly Gap[],
  examined: string,
): Outcome<Finding> {
  if (findings.length > 0) return { outcome: 'found', findings, gaps }
  return gaps.length > 0 ? { outcome: 'unknown', gaps } : { outcome: 'clean', examined }
}

export function gapsIn(outcome: Outcome<unknown>): readonly Gap[] {
  return outcome.outcome === 'clean' ? [] : outcome.gaps
}

export function distinctGaps(gaps: readonly Gap[]): Gap[] {
  return [...new Map(gaps.map((gap) => [gap.reason, gap])).values()]
}
