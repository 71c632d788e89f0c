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
}
