/** How full the disk with the primary's data is, and when it will be full if the content goes on growing as it has lately. */
import { statfs } from 'node:fs/promises'
import type pg from 'pg'
import type { DiskJson } from '../../../protocol/rest/shapes/disk.js'
import { DISK, readPlace } from '../content/place.js'
import { FORECAST_DAYS, forecastOf } from './forecast.js'
import { sizesOfContent } from './size-history.js'

/** `folder`: the primary's data. */
export async function diskForecast(pool: Pick<pg.Pool, 'query'>, folder: string, nowMs: number): Promise<DiskJson> {
  const [{ blocks, bavail, bsize }, place, sizes] = await Promise.all([
    statfs(folder),
    readPlace(pool),
    sizesOfContent(pool, FORECAST_DAYS, nowMs),
  ])
  const [free, hasFiles] = [bavail * bsize, (place?.url ?? DISK) === DISK]
  const forecast = forecastOf(sizes, hasFiles ? free : undefined, nowMs)
  return { total_bytes: blocks * bsize, free_bytes: free, has_files: hasFiles, ...forecast }
}
