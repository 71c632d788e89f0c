/** The reply of REST about the primary's disk. */
import { z } from 'zod'
import { time } from './records.js'

export const diskShape = z
  .object({
    total_bytes: z.number(),
    free_bytes: z.number(),
    has_files: z.boolean().meta({ description: 'False: the files are in a bucket' }),
    growth_bytes_per_day: z.number().nullable().meta({ description: 'Growth of all repositories, over up to 30 days' }),
    full_at: time
      .nullable()
      .meta({ description: 'At this growth; null if that is unknown or more than ten years away' }),
  })
  .meta({ id: 'Disk' })
