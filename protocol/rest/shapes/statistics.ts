/** Reply of REST about downloads. */
import { z } from 'zod'

export const statisticsShape = z
  .object({
    total: z.number(),
    last_download_at: z.string().nullable(),
    days: z.array(z.object({ day: z.string(), count: z.number() })),
    top: z.array(z.object({ path: z.string(), count: z.number() })),
  })
  .meta({ id: 'Statistics' })
