/** REST endpoints for the space that repositories, packages and versions occupy, and for what deleting them would free. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { after, limit, pageFrom, pageQuery } from '../../../protocol/rest/shapes/page.js'
import {
  packageUsageList,
  repositoryUsageList,
  type repositoryUsageShape,
  versionUsageList,
} from '../../../protocol/rest/shapes/usage.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { RepositoryUse, UsageReports } from './usage-reports.js'

const MAX_DAYS = 3650
const DAY_MS = 86_400_000

const repositoryOrder = z.enum(['key', 'largest', 'freed', 'grown', 'least_used'])

export interface UsageEndpointsParts {
  reports: UsageReports
  metadata: Pick<Metadata, 'repositories'>
  gate: Pick<Gate, 'mayAudit' | 'maySeeMetadata'>
  jobs: Pick<Jobs, 'list'>
}

/** The repositories that a principal may see; undefined: all. Totals must not reveal what other repositories store. */
export function seenBy(
  principal: Principal,
  { metadata, gate }: Pick<UsageEndpointsParts, 'metadata' | 'gate'>,
): RepositoryRecord[] | undefined {
  if (gate.mayAudit(principal)) return undefined
  return metadata.repositories().filter((record) => gate.maySeeMetadata(principal, record))
}

export function usageEndpoints({ reports, metadata, gate, jobs }: UsageEndpointsParts) {
  return [
    endpoint({
      name: 'usage.repositories',
      method: 'GET',
      path: `${API}/usage`,
      summary: 'Returns the space that each repository and the whole content store occupy',
      access: 'auditor',
      query: pageQuery.extend({
        days: z.coerce.number().int().min(1).max(MAX_DAYS).default(30),
        order: repositoryOrder
          .default('key')
          .meta({ description: 'freed: by what deleting the repository would free' }),
      }),
      reply: repositoryUsageList,
      handle: async ({ query }) => {
        const withFiles = metadata.repositories().filter(({ type }) => type !== 'virtual')
        // Every other order needs the figures of all repositories.
        const page = query.order === 'key' ? pageFrom(withFiles, ({ key }) => key, query) : undefined
        const records = page?.items ?? withFiles
        const found = await reports.repositories(
          records.map(({ scope }) => scope),
          query.days,
        )
        const figures = records.map((record) => figuresOf(record, found.get(record.scope), query.days))
        const { items, next } = page
          ? { items: figures, next: page.next }
          : pageFrom(sorted(figures, query.order), (one) => rankOf(one, query.order), query)
        const [last] = await jobs.list({ kind: 'garbage', state: 'done', limit: 1 })
        const stored = last?.result?.storedBytes
        return {
          items,
          next,
          store: typeof stored === 'number' && last?.endedAt !== undefined ? { bytes: stored, at: last.endedAt } : null,
        }
      },
    }),
    endpoint({
      name: 'usage.packages',
      method: 'GET',
      path: `${API}/repositories/{key}/usage`,
      summary:
        'Lists the packages that occupy the most space in a repository, or whose last download was the longest ago',
      access: { repository: 'audit' },
      query: z.strictObject({ limit, after, order: z.enum(['largest', 'least_used']).default('largest') }),
      reply: packageUsageList,
      handle: async ({ repository, principal, query }) => {
        const { items, next } = await reports.packages(repository, {
          ...query,
          seen: seenBy(principal, { metadata, gate }),
        })
        const json = items.map(({ usedAt, ownBytes, ...use }) => {
          return { ...use, own_bytes: ownBytes, last_download_at: usedAt ?? null }
        })
        return { items: json, next }
      },
    }),
    endpoint({
      name: 'usage.versions',
      method: 'GET',
      path: `${API}/repositories/{key}/usage/versions`,
      summary: 'Lists the newest versions of a package in a local repository, with the space that they occupy',
      access: { repository: 'audit' },
      query: z.strictObject({ limit, after, package: z.string().min(1).max(1000) }),
      reply: versionUsageList,
      handle: async ({ repository, principal, query }) => {
        const page = { ...query, seen: seenBy(principal, { metadata, gate }) }
        const { items, next } = await reports.versions(repository, query.package, page)
        const json = items.map(({ version, tags, publishedAt, ownBytes, bytes: size }) => {
          return { version, tags: [...tags], published_at: publishedAt, bytes: size, own_bytes: ownBytes }
        })
        return { items: json, next }
      },
    }),
  ]
}

type Figures = z.input<typeof repositoryUsageShape>

function figuresOf({ key, quota, createdAt }: RepositoryRecord, use: RepositoryUse | undefined, days: number): Figures {
  const isNew = Date.now() - Date.parse(createdAt) < days * DAY_MS
  return {
    repository: key,
    files: use?.files ?? 0,
    bytes: use?.bytes ?? 0,
    stored_bytes: use?.storedBytes ?? 0,
    own_bytes: use?.ownBytes ?? 0,
    grown_bytes: use ? (use.grownBytes ?? (isNew ? use.storedBytes : null)) : 0,
    quota_bytes: quota ?? null,
    last_download_at: use?.usedAt ?? null,
  }
}

function sorted(figures: readonly Figures[], order: z.output<typeof repositoryOrder>): Figures[] {
  const ranked = figures.map((one) => ({ one, rank: rankOf(one, order) }))
  return ranked.sort((a, b) => (a.rank < b.rank ? -1 : 1)).map(({ one }) => one)
}

/** Text that sorts like the repositories. It ends with the key, since figures may be equal. */
function rankOf(one: Figures, order: z.output<typeof repositoryOrder>): string {
  if (order === 'least_used') return `${one.last_download_at ?? ''} ${one.repository}`
  const figure = { key: 0, largest: one.stored_bytes, freed: one.own_bytes, grown: one.grown_bytes ?? 0 }[order]
  return `${String(Number.MAX_SAFE_INTEGER - figure).padStart(17, '0')} ${one.repository}`
}
