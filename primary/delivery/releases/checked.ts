/** The inputs and results of checking a stage's conditions. */
import type { Gap } from '../../../protocol/format/outcome.js'
import type { ConditionKind } from '../../../protocol/rest/resources/stage.js'
import type { SourceVersion } from './contents.js'
import type { StageRepository } from './stage-repository.js'

export interface CheckedVersion extends SourceVersion {
  source: StageRepository
  /** undefined: the stage has no repository of this format. */
  target: StageRepository | undefined
}

export interface CheckedCondition {
  kind: ConditionKind
  /** `unknown`: the check could not be made. This never counts as `met`. */
  state: 'met' | 'unmet' | 'unknown'
  sentence: string
  /** One line for each version or person that the sentence is about. */
  details: string[]
  /** The condition on advisories also says what it found. It can be `met` with gaps that the stage tolerates. */
  outcome?: 'found' | 'clean' | 'unknown'
  gaps?: Gap[]
  examined?: string | null
  unrated?: number
  /** The state is `unknown`, and an administrator has accepted that for one promotion. */
  accepted?: true
}
