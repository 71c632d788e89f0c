/** What the conditions of a stage look at, and what they find. */
import type { SourceVersion } from './contents.js'
import type { StageRepository } from './stage-repository.js'

export interface CheckedVersion extends SourceVersion {
  source: StageRepository
  /** undefined: the stage has no repository of this format. */
  target: StageRepository | undefined
}

export interface CheckedCondition {
  kind: 'provenance' | 'advisories' | 'validator' | 'approvals'
  /** `unknown`: it cannot be told, which is never taken for `met`. */
  state: 'met' | 'unmet' | 'unknown'
  sentence: string
  /** One line for each version or person that the sentence is about. */
  details: string[]
}
