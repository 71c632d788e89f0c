/** Artifacts that refer to an image enter a stage with it and can hold any file, so they are assessed with it. */
import type { Format } from '../../../protocol/format/format.js'
import type { AssessedVersion, Assessment } from '../../protection/assessment/assessment.js'
import type { TaggedRecord } from './stage-repository.js'

/** `descriptions`: the signatures and other records that travel with the version. */
export function attachmentsOf(
  version: AssessedVersion,
  format: Format,
  descriptions: readonly TaggedRecord[],
): AssessedVersion[] {
  return descriptions
    .filter(({ record }) => format.facts?.(record, undefined).layers?.length)
    .map(({ record }) => ({ ...version, record, shown: { ...version.shown, version: record.version } }))
}

/** False for signatures, notes and the like: everything was read, and no package was found. */
export function mayHavePackages({ components, unsupported }: Assessment): boolean {
  return components.length > 0 || unsupported.length === 0
}
