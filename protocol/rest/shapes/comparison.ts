/** Reply of REST about what differs between two versions of a package. */
import { z } from 'zod'

const place = z
  .object({
    path: z.string().meta({ description: 'The file of the version' }),
    entry: z.string().meta({ description: 'The file in that archive; empty: the file itself' }),
    size: z.number().nullable(),
  })
  .nullable()

const changedFileShape = z
  .object({
    name: z.string(),
    change: z.enum(['added', 'removed', 'changed', 'unknown']).meta({
      description: '`unknown`: the file is too large to be compared, and both have the same size',
    }),
    from: place,
    to: place,
  })
  .meta({ id: 'ChangedFile' })

export const comparisonShape = z
  .object({
    repository: z.string(),
    package: z.string(),
    from: z.string(),
    to: z.string(),
    unchanged: z.number().meta({ description: 'Number of files that are the same' }),
    is_complete: z.boolean().meta({ description: 'False if an archive is too large to be read to its end' }),
    items: z.array(changedFileShape),
    next: z.string().nullable(),
  })
  .meta({ id: 'Comparison' })
