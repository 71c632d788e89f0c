/** The reply of REST about the registry as a whole. */
import { z } from 'zod'
import { nodeShape } from './nodes.js'
import { repositoryShape, time } from './records.js'

export const overviewNode = nodeShape
  .pick({
    name: true,
    status: true,
    url: true,
    version: true,
    lag: true,
    last_heartbeat: true,
    cache_used_bytes: true,
    cache_limit_bytes: true,
  })
  .extend({ id: nodeShape.shape.id.optional().meta({ description: 'Only for those who may see the node itself' }) })

export const overviewRepository = repositoryShape
  .pick({
    key: true,
    format: true,
    repo_type: true,
    is_public: true,
    description: true,
    url: true,
    used_bytes: true,
    quota_bytes: true,
  })
  .extend({ snippet: z.string().meta({ description: 'Lines that point a client at the repository' }) })

export const overviewShape = z
  .object({
    version: z.string(),
    fleet: z.string(),
    changes: z.number().meta({ description: 'In the log' }),
    started_at: time,
    nodes: z
      .array(overviewNode)
      .nullable()
      .meta({ description: 'Null for visitors who are not logged in, where these may see nothing' }),
    repositories: z.array(overviewRepository).meta({ description: 'The first ones that you may see' }),
    more_repositories: z.number(),
  })
  .meta({ id: 'Overview' })
