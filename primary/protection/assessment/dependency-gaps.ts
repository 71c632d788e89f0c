/** Tells SBOMs what the assessment says about the dependencies of a version that are not known. */
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { AssessedVersion } from './assessment.js'
import { accessOf, type ComponentParts } from './components.js'
import { declaredComponents } from './declared.js'
import { recordedRows } from './recorded-rows.js'

/** Returns a sentence for each gap. */
export type DependencyGaps = (version: AssessedVersion, reader: Principal) => Promise<string[]>

const PATIENCE_MS = 20_000

export function dependencyGaps(parts: ComponentParts): DependencyGaps {
  return async (version, reader) => {
    const recorded = await recordedRows(parts, [version], { patienceMs: PATIENCE_MS, withContents: false })
    const gaps = recorded.flatMap((one) => [...one.gaps, ...declaredComponents(one, accessOf(parts, reader)).gaps])
    return gaps.map(({ reason }) => reason)
  }
}
