/** Replies of REST about what happened to a package. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const historyEntryShape = z
  .object({
    action: z.enum([
      'published',
      'files_added',
      'files_removed',
      'tagged',
      'untagged',
      'deprecated',
      'undeprecated',
      'withdrawn',
      'reinstated',
      'blocked',
      'unblocked',
      'held',
      'released',
      'rejected',
      'removed',
      'restored',
    ]),
    at: time,
    by: z
      .string()
      .nullable()
      .meta({ description: 'Null for changes of rules and for reviews if you are not logged in' }),
    repository: z.string().meta({ description: 'Where it happened; for a virtual repository, this may be a member' }),
    versions: z.array(z.object({ version: z.string(), id: z.string(), is_listed: z.boolean() })).meta({
      description:
        'The versions, with their display names and their recorded names. A block may concern several. Removed ones are not listed',
    }),
    tag: z.string().nullable(),
    reason: z
      .string()
      .nullable()
      .meta({ description: 'Why the versions were deprecated, withdrawn, blocked, quarantined or rejected' }),
  })
  .meta({ id: 'PackageHistoryEntry' })

export const historyList = pageOf(historyEntryShape)
