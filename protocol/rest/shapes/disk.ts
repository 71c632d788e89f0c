/** The reply of REST about the primary's disk. */
import { z } from 'zod'
import { dateWords, forecastShape } from './forecast.js'

const DAY_MS = 86_400_000

export const diskShape = z
  .object({
    total_bytes: z.number(),
    free_bytes: z.number(),
    has_files: z.boolean().meta({ description: 'False: the files are in a bucket' }),
    ...forecastShape.shape,
  })
  .meta({ id: 'Disk' })

export type DiskJson = z.output<typeof diskShape>

/** A sentence that says when the disk will be full. */
export function diskSentence(disk: DiskJson, nowMs: number): string {
  const { has_files, free_bytes, growth_bytes_per_day: growth, full_at } = disk
  if (free_bytes === 0) return 'The disk is full.'
  if (!has_files) return 'The files are in a bucket. This disk has a cache of them.'
  if (full_at !== null) {
    const days = Math.floor(Date.parse(full_at) / DAY_MS) - Math.floor(nowMs / DAY_MS)
    return `The disk will be full on ${dateWords(full_at)}, ${['today', 'tomorrow'][days] ?? `in ${days} days`}.`
  }
  if (growth === null) return 'It is too early to tell when the disk will be full.'
  return growth > 0 ? 'The disk will not be full within ten years.' : 'The repositories have not grown lately.'
}
