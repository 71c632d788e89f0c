/** Replies of REST about lock files that machines are asked for. */
import { z } from 'zod'
import { time } from './records.js'

export const placeShape = z.object({
  id: z.string(),
  name: z.string(),
  site: z.string().nullable(),
  state: z.enum(['asked', 'working', 'complete', 'silent', 'failed']),
  done: z.number().meta({ description: 'Number of versions that were checked so far' }),
  held: z.number(),
  fetched_bytes: z.number(),
  missing: z
    .array(z.object({ package: z.string(), version: z.string(), reason: z.string() }))
    .meta({ description: 'The first 200 missing versions' }),
  problem: z.string().nullable(),
})

export const surveyShape = z
  .object({
    id: z.string(),
    repository: z.string(),
    started_at: time,
    is_fetching: z.boolean(),
    versions: z.number().meta({ description: 'Number of versions in the lock file' }),
    elsewhere: z.array(z.string()).meta({ description: 'Dependencies that do not come from a registry' }),
    places: z.array(placeShape),
  })
  .meta({ id: 'LockSurvey' })

export const surveyList = z.object({ items: z.array(surveyShape) })
