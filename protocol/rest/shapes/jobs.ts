/** Replies of REST about jobs and their schedules. */
import { z } from 'zod'
import { pageOf } from './page.js'
import { time } from './records.js'

export const jobState = z.enum(['waiting', 'running', 'done', 'failed', 'cancelled'])

const data = z.record(z.string(), z.unknown())

export const jobShape = z
  .object({
    id: z.string(),
    kind: z.string(),
    input: data,
    state: jobState,
    is_cancelled: z.boolean().meta({ description: 'Somebody cancelled it. A running job ends soon after' }),
    created_by: z.string().meta({ description: "A user name, or 'schedule'" }),
    created_at: time,
    due_at: time,
    started_at: time.nullable(),
    ended_at: time.nullable(),
    progress: z.object({ done: z.number(), total: z.number().nullable(), unit: z.string() }).nullable(),
    result: data.nullable(),
    error: z.string().nullable(),
  })
  .meta({ id: 'Job' })

export const scheduleShape = z
  .object({
    kind: z.string(),
    summary: z.string(),
    input: data,
    every_seconds: z.number(),
    at: z.string().nullable().meta({ description: 'Time of day in UTC; null: counted from the last run' }),
    is_paused: z.boolean(),
    next_at: time,
  })
  .meta({ id: 'JobSchedule' })

export const jobList = pageOf(jobShape)

export const jobWithLogShape = jobShape
  .extend({ log: z.array(z.object({ at: time, line: z.string() })) })
  .meta({ id: 'JobWithLog' })

export const scheduleList = z.object({ items: z.array(scheduleShape) })
