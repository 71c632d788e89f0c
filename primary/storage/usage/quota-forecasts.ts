/** The quotas of repositories and projects, each with the time at which it will be full. */
import type pg from 'pg'
import type { ProjectRecord } from '../../../protocol/contract/records/people.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { QuotaForecast } from '../../../protocol/rest/shapes/usage-history.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { FORECAST_DAYS, forecastOf } from './forecast.js'
import { sizesOfRepositories } from './size-history.js'

/** A quota, and the repositories that count towards it. */
export interface StorageQuota extends Pick<QuotaForecast, 'kind' | 'key'> {
  bytes: number
  repositories: readonly RepositoryRecord[]
}

/** Virtual repositories store nothing. */
export function allQuotas(metadata: Pick<Metadata, 'repositories' | 'accessAll'>): StorageQuota[] {
  const storing = metadata.repositories().filter(({ type }) => type !== 'virtual')
  const members = Map.groupBy(storing, ({ project }) => project)
  const quotaOf = (
    kind: StorageQuota['kind'],
    { key, quota }: RepositoryRecord | ProjectRecord,
    repositories: readonly RepositoryRecord[],
  ): StorageQuota[] => (quota === undefined ? [] : [{ kind, key, bytes: quota, repositories }])
  return [
    ...storing.flatMap((record) => quotaOf('repository', record, [record])),
    ...metadata.accessAll('project').flatMap((project) => quotaOf('project', project, members.get(project.key) ?? [])),
  ]
}

/** The quota that fills first comes first. Those without a date follow, the fullest first. */
export async function quotaForecasts(
  pool: Pick<pg.Pool, 'query'>,
  quotas: readonly StorageQuota[],
  nowMs: number,
): Promise<QuotaForecast[]> {
  const groups = quotas.map(({ repositories }) => repositories.map(({ scope }) => scope))
  const sizes = await sizesOfRepositories(pool, groups, FORECAST_DAYS, nowMs)
  const forecasts = quotas.map(({ kind, key, bytes }, i): QuotaForecast => {
    const own = sizes[i] ?? []
    const used = own.at(-1) ?? 0
    return { kind, key, quota_bytes: bytes, used_bytes: used, ...forecastOf(own, bytes - used, nowMs) }
  })
  const fullMs = ({ full_at }: QuotaForecast) => (full_at === null ? Number.MAX_SAFE_INTEGER : Date.parse(full_at))
  const share = ({ used_bytes, quota_bytes }: QuotaForecast) => used_bytes / Math.max(1, quota_bytes)
  return forecasts.sort((a, b) => fullMs(a) - fullMs(b) || share(b) - share(a))
}
