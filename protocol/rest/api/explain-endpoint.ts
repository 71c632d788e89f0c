/** Explains why somebody can get a package, or cannot, and when the settings that decide it last changed. */

import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { explanationShape } from '../shapes/explanation.js'
import { endpoint } from './endpoint.js'
import { type Explanation, explain, explainQuery } from './explain.js'
import type { ReadOptions } from './read-options.js'

export function explainEndpoint(reads: ReadOptions) {
  return endpoint({
    name: 'repositories.explain',
    method: 'GET',
    path: '/api/v1/repositories/{key}/explain',
    summary: 'Why you get a package from a repository, or do not: where it is found, by which rule, how fresh',
    access: { repository: 'see' },
    query: explainQuery,
    reply: explanationShape,
    handle: async ({ repository, principal, query }) => {
      const explained = await explain(reads, repository, principal, query)
      const changed = await settingsChange(reads, repository, principal, explained)
      return { ...explained, settings_changed_at: changed?.at ?? null, settings_changed_by: changed?.by ?? null }
    },
  })
}

/** The newest change to the settings of the repository whose rule decides. Rights have no such time: they come from many grants. */
async function settingsChange(
  { metadata, gate, authorOf }: ReadOptions,
  repository: RepositoryRecord,
  principal: Principal,
  { rule, members }: Explanation,
): Promise<{ at: string; by: string | undefined } | undefined> {
  if (rule === null || ['access', 'withdrawn', 'malware', 'vulnerable'].includes(rule)) return undefined
  const member = members.find((one) => one.rule === rule)
  const record = (member && metadata.repository(member.key)) ?? repository
  const number = metadata.configuredBy(record.scope)
  const change = number === undefined ? undefined : await authorOf?.(number)
  return change && { at: change.at, by: gate.decide(principal, 'audit', record).allowed ? change.by : undefined }
}
