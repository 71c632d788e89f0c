/** How full the disk with the primary's files is, and when it will be full if the content goes on growing as it has lately. */
import { statfs } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import type { DiskJson } from '../../../protocol/rest/shapes/disk.js'
import { DISK, readPlace } from '../content/place.js'
import { FORECAST_DAYS, forecastOf } from './forecast.js'
import { sizesOfContent } from './size-history.js'

/** `folder`: the primary's data. */
export async function diskForecast(pool: Pick<pg.Pool, 'query'>, folder: string, nowMs: number): Promise<DiskJson> {
  const [place, sizes] = await Promise.all([readPlace(pool), sizesOfContent(pool, FORECAST_DAYS, nowMs)])
  const hasFiles = (place?.url ?? DISK) === DISK
  // Another disk may be mounted at the folder with the files.
  const { blocks, bavail, bsize } = await statfs(hasFiles ? join(folder, 'store') : folder)
  const free = bavail * bsize
  const forecast = forecastOf(sizes, hasFiles ? free : undefined, nowMs)
  return { total_bytes: blocks * bsize, free_bytes: free, has_files: hasFiles, ...forecast }
}
