import { z } from 'zod'
import { pageOf } from './page.js'

export const snapshotShape = z
  .object({
    key: z.string().meta({ description: 'The snapshot is a repository with this key, and is deleted like one' }),
    description: z.string(),
    created_at: z.string(),
    url: z.string().meta({ description: 'Where clients of the format find it' }),
    time: z.string().meta({
      description: "For apt's --snapshot. The repository KEY@TIME is the newest snapshot of KEY at or before TIME",
    }),
    has_upstream: z.boolean().meta({
      description: 'Files that were listed but not cached are fetched on first use; names never requested are unknown',
    }),
    warning: z.string().optional().meta({ description: 'Only when it is taken: which indexes it may lack' }),
  })
  .meta({ id: 'Snapshot' })
export const snapshotList = pageOf(snapshotShape)
