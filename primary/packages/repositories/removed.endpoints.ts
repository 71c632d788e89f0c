/** REST endpoint for removed versions that can still be restored. */
import type pg from 'pg'
import { z } from 'zod'
import type { Format } from '../../../protocol/format/format.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { shownPage } from '../../../protocol/registry/catalogue/shown-page.js'
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { afterNumber, limit, packageName } from '../../../protocol/rest/shapes/page.js'
import { removedList } from '../../../protocol/rest/shapes/records.js'
import { PackagePast } from '../history/past-rows.js'
import { type RemovedVersion, removedVersions } from './removed-versions.js'

export interface RemovedOptions {
  pool: Pick<pg.Pool, 'query'>
  gate: Gate
  formats: readonly Format[]
  /** Number of days during which a removed version can be restored. */
  restoreDays: number
  nowMs: () => number
}

const DAY_MS = 86_400_000

export function removedEndpoint({ pool, gate, formats, restoreDays, nowMs }: RemovedOptions) {
  return endpoint({
    name: 'artifacts.removed',
    method: 'GET',
    path: `${API}/repositories/{key}/removed`,
    summary: 'Versions that were removed and can be restored, the newest removal first',
    access: { repository: 'see' },
    query: z.strictObject({
      package: packageName.optional().meta({ description: 'Only versions of this package' }),
      after: afterNumber,
      limit,
    }),
    reply: removedList,
    handle: async ({ repository, principal, query }) => {
      const format = formats.find(({ name }) => name === repository.format)
      const wanted = query.package && (format?.grammar?.name?.(query.package) ?? query.package)
      const start = query.after === undefined ? undefined : Number(query.after)
      const since = nowMs() - restoreDays * DAY_MS
      const find = async (last: RemovedVersion | undefined, most: number) => {
        const all = await removedVersions(pool, repository.scope, {
          before: last?.number ?? start,
          name: wanted,
          limit: most,
        })
        const inTime = all.filter(({ removedAt }) => Date.parse(removedAt) > since)
        return { values: () => inTime, isCut: inTime.length > 0 && inTime.length === all.length }
      }
      // Parts of packages, such as layers and unfinished uploads, are recorded under names that nobody knows.
      const isPackage = (name: string) =>
        !/[#/]$|#uploads$/.test(name) && (format?.parts?.packageOf(name) ?? name) === name
      const show = async (one: RemovedVersion) =>
        isPackage(one.package) && gate.maySeeMetadata(principal, repository, one.path) ? one : undefined
      const { found, last } = await shownPage(query.limit, find, show)
      const pasts = new Map(
        found.map((one) => [one.package, new PackagePast(pool, format, repository.scope, one.package)]),
      )
      const labels = await Promise.all(found.map((one) => pasts.get(one.package)?.labelOf(one)))
      return {
        items: found.map((one, i) => ({
          package: one.package,
          version: one.version,
          label: labels[i] ?? one.version,
          path: one.path,
          removed_at: one.removedAt,
          restorable_until: new Date(Date.parse(one.removedAt) + restoreDays * DAY_MS).toISOString(),
        })),
        next: last ? String(last.number) : null,
      }
    },
  })
}
