/** The rules of the whole registry in REST. */
import { z } from 'zod'
import { UNDATED_CHOICES } from '../../contract/records/safeguards.js'

const days = z.int().min(0).max(3650)

export const safeguardsShape = z
  .object({
    minimum_age_days: days.meta({
      description:
        'Younger versions of upstreams are refused, unless the remote repository has its own minimum_age_days',
    }),
    exceptions: z.array(z.string().trim().min(1).max(300)).max(1000).meta({
      description: 'Names (globs) or name@version that need not wait, and may be newer than nothing_newer_than',
    }),
    undated: z.enum(UNDATED_CHOICES).meta({
      description:
        'What every minimum age does with versions for which the upstream tells no date: wait counts from when they were first seen here, allow serves them',
    }),
    nothing_newer_than: z
      .string()
      .max(64)
      .nullable()
      .meta({ description: 'Versions that upstreams published after this time are refused' }),
    downloader_days: days.meta({ description: 'For how long it is recorded who downloads what. 0: it is not' }),
  })
  .meta({ id: 'Safeguards' })
