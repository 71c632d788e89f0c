/** REST endpoints for sizes and downloads over time, and for the times at which the disk and the quotas will be full. */
import type pg from 'pg'
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { type DiskJson, diskShape } from '../../../protocol/rest/shapes/disk.js'
import { limit } from '../../../protocol/rest/shapes/page.js'
import {
  quotaForecastList,
  registryHistoryShape,
  repositoryHistoryShape,
} from '../../../protocol/rest/shapes/usage-history.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { daysUpTo, KEPT_DAYS } from './days.js'
import { downloadsByDay } from './download-history.js'
import { FORECAST_DAYS, forecastOf } from './forecast.js'
import { allQuotas, quotaForecasts, type StorageQuota } from './quota-forecasts.js'
import { sizesOfRepositories } from './size-history.js'
import type { UsageReports } from './usage-reports.js'

export interface UsageHistoryParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'accessAll' | 'access'>
  gate: Pick<Gate, 'mayAudit' | 'maySeeMetadata' | 'seesProject'>
  reports: Pick<UsageReports, 'repositories'>
  /** Resolves when sizes and downloads include everything up to now. */
  countUsage: () => Promise<void>
  disk: () => Promise<DiskJson>
  nowMs: () => number
}

/** The registry's history names so many repositories. */
const LARGEST = 4
const periodQuery = z.strictObject({ days: z.coerce.number().int().min(1).max(KEPT_DAYS).default(30) })

export function usageHistoryEndpoints(parts: UsageHistoryParts) {
  const { pool, metadata, countUsage, nowMs } = parts
  return [
    endpoint({
      name: 'usage.disk',
      method: 'GET',
      path: `${API}/disk`,
      summary: "Tells how full the disk with the primary's files is, and when it will be full",
      access: 'auditor',
      reply: diskShape,
      handle: () => parts.disk(),
    }),
    endpoint({
      name: 'usage.quotas',
      method: 'GET',
      path: `${API}/usage/quotas`,
      summary: 'Lists the quotas of repositories and projects that will be full first',
      access: 'auditor',
      query: z.strictObject({ limit }),
      reply: quotaForecastList,
      handle: async ({ query }) => {
        await countUsage()
        const all = await quotaForecasts(pool, allQuotas(metadata), nowMs())
        return { items: all.slice(0, query.limit), total: all.length }
      },
    }),
    endpoint({
      name: 'usage.history',
      method: 'GET',
      path: `${API}/usage/history`,
      summary: 'Returns the size and the downloads of all repositories for each day',
      access: 'auditor',
      query: periodQuery,
      reply: registryHistoryShape,
      handle: ({ query }) => registryHistory(parts, query.days),
    }),
    endpoint({
      name: 'usage.repository_history',
      method: 'GET',
      path: `${API}/repositories/{key}/usage/history`,
      summary:
        'Returns the size and the downloads of a repository for each day, and tells when its quotas will be full',
      access: { repository: 'audit' },
      query: periodQuery,
      reply: repositoryHistoryShape,
      handle: ({ repository, principal, query }) => repositoryHistory(parts, repository, principal, query.days),
    }),
  ]
}

async function registryHistory(
  { pool, metadata, reports, countUsage, nowMs }: UsageHistoryParts,
  length: number,
): Promise<z.input<typeof registryHistoryShape>> {
  await countUsage()
  const [now, records] = [nowMs(), metadata.repositories()]
  const scopes = records.map(({ scope }) => scope)
  const uses = await reports.repositories(scopes, 0)
  const sizeOf = ({ scope }: RepositoryRecord) => uses.get(scope)?.storedBytes ?? 0
  const largest = records
    .filter((record) => sizeOf(record) > 0)
    .sort((a, b) => sizeOf(b) - sizeOf(a))
    .slice(0, LARGEST)
  const [total, ...sizes] = await sizesOfRepositories(
    pool,
    [scopes, ...largest.map(({ scope }) => [scope])],
    length,
    now,
  )
  const downloads = await downloadsByDay(pool, scopes, length, now)
  return {
    days: daysUpTo(now, length).map((day, i) => ({
      day,
      stored_bytes: total?.[i] ?? null,
      downloads: downloads[i]?.direct ?? 0,
    })),
    largest: largest.map(({ key }, i) => ({ repository: key, stored_bytes: sizes[i] ?? [] })),
  }
}

async function repositoryHistory(
  parts: UsageHistoryParts,
  record: RepositoryRecord,
  principal: Principal,
  length: number,
): Promise<z.input<typeof repositoryHistoryShape>> {
  const { pool, metadata, countUsage, nowMs } = parts
  const { key, scope, type } = record
  // Its sums would include the files of members that the principal may not see.
  if (type === 'virtual')
    throw new RegistryError(
      'invalid',
      `${key} is a virtual repository, which stores nothing. Ask for one of its members, or for its downloads at ${API}/repositories/${key}/statistics`,
    )
  await countUsage()
  const now = nowMs()
  const [sizes = []] = await sizesOfRepositories(pool, [[scope]], Math.max(length, FORECAST_DAYS), now)
  const downloads = await downloadsByDay(pool, [scope], length, now)
  const quotas = allQuotas(metadata).filter(
    (quota) => quota.repositories.some((one) => one.scope === scope) && seesQuota(parts, principal, quota),
  )
  const { full_at: _, ...growth } = forecastOf(sizes, undefined, now)
  return {
    days: daysUpTo(now, length).map((day, i) => ({
      day,
      stored_bytes: sizes.at(i - length) ?? null,
      downloads: downloads[i]?.direct ?? 0,
      downloads_through_virtual: downloads[i]?.throughVirtual ?? 0,
    })),
    ...growth,
    quotas: await quotaForecasts(pool, quotas, now),
  }
}

/** The forecast of a project tells about all its repositories. */
function seesQuota({ metadata, gate }: UsageHistoryParts, principal: Principal, quota: StorageQuota): boolean {
  if (quota.kind === 'repository' || gate.mayAudit(principal)) return true
  const project = metadata.access('project', quota.key)
  return (
    project !== undefined &&
    gate.seesProject(principal, project) &&
    quota.repositories.every((record) => gate.maySeeMetadata(principal, record))
  )
}
