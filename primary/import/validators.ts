/** Which validators the versions of an import meet, or skip if its plan says `validate: false`. */
import type { SkippedValidators } from '../../protocol/rest/shapes/imports.js'
import type { ImportParts } from './parts.js'
import { type ImportPlan, wantedIn } from './plan.js'

type ValidatorParts = Pick<ImportParts, 'metadata' | 'admission'>

/** Today's validators, for each local repository of the plan that has any. The repository need not exist yet. */
function validatorsIn({ metadata, admission }: ValidatorParts, plan: ImportPlan): SkippedValidators {
  const local = new Map(wantedIn(plan).flatMap((one) => (one.type === 'local' ? [[one.key, one] as const] : [])))
  return [...local.values()]
    .map(({ key, format }) => ({
      repository: key,
      validators: admission.validatorsOf(metadata.repository(key) ?? { key, format }),
    }))
    .filter(({ validators }) => validators.length > 0)
}

export function skippedValidators(parts: ValidatorParts, plan: ImportPlan): SkippedValidators {
  return plan.validate ? [] : validatorsIn(parts, plan)
}

/** A sentence for the survey and the head of the plan. */
export function validatorsNote(parts: ValidatorParts, plan: ImportPlan): string {
  const names = [...new Set(validatorsIn(parts, plan).flatMap(({ validators }) => validators))].join(', ')
  if (names === '') return 'No plugin, signature policy or quarantine applies to these repositories today.'
  return plan.validate
    ? `Imported versions meet these validators: ${names}.`
    : `The plan says validate: false, so imported versions SKIP these validators: ${names}.`
}
