/** The REST endpoint that tells how full the primary's disk is. */
import { endpoint } from '../../../protocol/rest/api/endpoint.js'
import { API } from '../../../protocol/rest/api/reads.js'
import { diskShape } from '../../../protocol/rest/shapes/disk.js'
import type { DiskForecast } from './disk-forecast.js'

export function diskEndpoint({ disk }: { disk: () => Promise<DiskForecast> }) {
  return endpoint({
    name: 'usage.disk',
    method: 'GET',
    path: `${API}/disk`,
    summary: "Tells how full the disk with the primary's data is, and when it will be full",
    access: 'auditor',
    reply: diskShape,
    handle: async () => {
      const { totalBytes, freeBytes, hasFiles, growthPerDay, fullAtMs } = await disk()
      return {
        total_bytes: totalBytes,
        free_bytes: freeBytes,
        has_files: hasFiles,
        growth_bytes_per_day: growthPerDay ?? null,
        full_at: fullAtMs === undefined ? null : new Date(fullAtMs).toISOString(),
      }
    },
  })
}
