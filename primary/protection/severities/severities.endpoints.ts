/** REST endpoints for the counts by severity and for the versions behind each. Both cover only repositories that the caller sees as a whole. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { after, firstPage, limit } from '../../../protocol/rest/shapes/page.js'
import {
  countedSeverityShape,
  countedVersionList,
  severityCountsShape,
} from '../../../protocol/rest/shapes/severities.js'
import { cursorAt, placeOf } from '../../../protocol/runtime/cursor.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { type ProtectionOverviewParts, questionOf } from '../overview/overview.endpoints.js'
import { imageNamesOf } from '../who-uses/image-names.js'
import type { WhoUses } from '../who-uses/open.js'
import { refusalOf } from '../who-uses/refusal.js'
import { visibleTo } from '../who-uses/report.js'
import { accessIn, holdsFor } from '../who-uses/visibility.js'
import { isCounted, type SeverityCensus } from './census.js'
import { readDays, readUncovered } from './day-table.js'
import { rankOf } from './ranks.js'
import { rankedVersions } from './version-table.js'

export interface SeverityEndpointParts extends Pick<ProtectionOverviewParts, 'metadata' | 'members'> {
  whoUses: WhoUses
  severityCensus: SeverityCensus
}

const repository = z.string().max(128).optional().meta({ description: 'Only this repository and its members' })
const keyText = z.string().regex(/^[^\0]*$/)

const placeShape = z.tuple([keyText, keyText, keyText])

export function severityEndpoints(parts: SeverityEndpointParts) {
  return [
    endpoint({
      name: 'protection.severities',
      method: 'GET',
      path: `${API}/protection/severities`,
      summary: 'Counts the stored versions by their worst advisory, now and on each of the last 90 days',
      access: 'auditor',
      query: z.strictObject({ repository }),
      reply: severityCountsShape,
      handle: async ({ query, principal }) => {
        const { whole, partly } = countedFor(parts, principal, query.repository)
        const isCurrent = await parts.severityCensus.renewBriefly()
        const days = await readDays(parts.whoUses.pool, [...whole.keys()])
        return {
          counts: days.at(-1)?.counts ?? null,
          counted_at: days.at(-1)?.countedAt.toISOString() ?? null,
          is_current: isCurrent,
          left_out: partly,
          days: days.map(({ day, counts }) => ({ day, counts })),
        }
      },
    }),
    endpoint({
      name: 'protection.versions',
      method: 'GET',
      path: `${API}/protection/severities/{severity}`,
      summary: 'Lists the stored versions behind one of the counts by severity',
      access: 'auditor',
      query: z.strictObject({ repository, after, limit }),
      reply: countedVersionList,
      handle: async ({ params, query, principal }) => {
        const { whoUses } = parts
        const severity = countedSeverityShape.safeParse(params.severity).data
        if (severity === undefined) throw noSeverity(params.severity)
        const { whole } = countedFor(parts, principal, query.repository)
        const from = query.after === undefined ? ['', '', ''] : placeOf(query.after, placeShape)
        await parts.severityCensus.renewBriefly()
        const asked = { rank: rankOf(severity), scopes: [...whole.keys()], after: from, limit: query.limit + 1 }
        const rows = await rankedVersions(whoUses.pool, asked)
        const page = firstPage(rows, query.limit, (row) => cursorAt([row.scope, row.package, row.version]))
        const versions = page.items.flatMap((row) => {
          const record = whole.get(row.scope)
          return record ? { ...row, repository: record } : []
        })
        const names = await imageNamesOf(whoUses, versions)
        const access = accessIn(visibleTo(whoUses, principal))
        const items = []
        for (const [i, one] of versions.entries()) {
          const { advisory, inside, reason, details, repository: record } = one
          // The name of a package inside may come from a file that the caller may not see.
          const finding = holdsFor(details, access) ? { advisory, inside } : { advisory: null, inside: null }
          const { tags = [], platform = null } = names[i] ?? {}
          const place = { repository: record.key, format: record.format, ...details.shown, tags, platform }
          items.push({ ...place, ...finding, reason, refusal: await refusalOf(whoUses, one) })
        }
        const uncovered = severity === 'unexamined' ? await readUncovered(whoUses.pool) : []
        const repositories = uncovered.flatMap(({ scope, ...rest }) => {
          const record = whole.get(scope)
          return record ? { repository: record.key, ...rest } : []
        })
        return { items, next: page.next, repositories }
      },
    }),
  ]
}

function noSeverity(word: string): RegistryError {
  return new RegistryError('invalid', `${word} is no severity. Choose from ${countedSeverityShape.options.join(', ')}`)
}

/** `whole`: the repositories whose versions are counted for this principal, by scope. `partly`: the keys of those that are left out. */
function countedFor(
  parts: SeverityEndpointParts,
  principal: Principal,
  key: string | undefined,
): { whole: Map<string, RepositoryRecord>; partly: string[] } {
  const asked = new Set(
    questionOf(parts, principal, key)
      .repositories.filter(isCounted)
      .map(({ scope }) => scope),
  )
  const seen = visibleTo(parts.whoUses, principal).repositories.filter(({ record }) => asked.has(record.scope))
  return {
    whole: new Map(seen.flatMap(({ record, isWhole }) => (isWhole ? [[record.scope, record]] : []))),
    partly: seen.flatMap(({ record, isWhole }) => (isWhole ? [] : record.key)),
  }
}
