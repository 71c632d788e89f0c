/** REST endpoints for what a rule would have refused, and for what the guards have stopped. */
import { z } from 'zod'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { limit } from '../../../protocol/rest/shapes/page.js'
import { refusalList, ruleReportShape } from '../../../protocol/rest/shapes/rules.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Refusals } from '../../packages/repositories/refusals.js'
import type { RulesInForce } from './in-force.js'
import { type RuleReportParts, reportOn } from './report.js'

export interface ReportEndpointParts extends RuleReportParts {
  rulesInForce: RulesInForce
  refusals: Pick<Refusals, 'lately'>
}

export function ruleReportEndpoints(parts: ReportEndpointParts) {
  const { metadata, gate, rulesInForce, refusals } = parts
  return [
    endpoint({
      name: 'rules.report',
      method: 'GET',
      path: `${API}/rules/{id}/report`,
      summary: 'Lists what a rule would have refused among recent downloads, and what it could not have examined',
      access: 'auditor',
      query: z.strictObject({ days: z.coerce.number().int().min(1).max(90).default(30) }),
      reply: ruleReportShape,
      handle: async ({ params: { id }, query, principal }) => {
        const rule = rulesInForce.one(id)
        if (!rule) throw new RegistryError('missing', `There is no rule ${id}`)
        return reportOn(parts, rule, principal, query.days)
      },
    }),
    endpoint({
      name: 'refusals.list',
      method: 'GET',
      path: `${API}/refusals`,
      summary: 'Lists the versions that guards refused to clients within the last 30 days, the newest first',
      access: 'auditor',
      query: z.strictObject({ limit }),
      reply: refusalList,
      handle: async ({ query, principal }) => {
        const isSeen = ({ repository }: { repository: string }) => {
          const record = metadata.repository(repository)
          return record !== undefined && gate.decide(principal, 'audit', record).allowed
        }
        const stopped = (await refusals.lately(query)).filter(isSeen)
        return { items: stopped.map(({ lastAt, ...one }) => ({ ...one, last_at: lastAt })), next: null }
      },
    }),
  ]
}
