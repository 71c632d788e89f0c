/** The facts about a run of a CI system, as tokens and build records store them. */

export const BUILD_FACTS = ['system', 'name', 'number', 'url', 'source', 'commit', 'ref'] as const
export type BuildFact = (typeof BUILD_FACTS)[number]
export type BuildFacts = Partial<Record<BuildFact, string>>

/** The job that a token was issued to, as the verified token of its CI system describes it. */
export interface Workload {
  issuer: string
  subject: string
  /** Equal for all jobs of one run. Absent if the claims name no run. */
  run?: string
  facts: BuildFacts
  /** Absent if the CI system does not say what has started the job, and in tokens of earlier versions. */
  trigger?: JobTrigger
}

/**
 * Says whose code a job runs. `branch` and `tag`: the code that was pushed there. `change`: that of one pull request. `other`: the job may run
 * anybody's code under any ref, as after `pull_request_target` or a comment.
 */
export interface JobTrigger {
  kind: 'branch' | 'tag' | 'change' | 'other'
  /** The id of the source repository at the CI system, or else its path. */
  repository: string
  /** Exactly as the token has it. The ref among the facts is cleaned, so two refs can look alike there. */
  ref: string
}
