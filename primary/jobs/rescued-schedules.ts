/** A rescue carries schedules without the time of their next run, which changes all the time, and plans them again. */
import type pg from 'pg'
import { JobTable } from './job-table.js'
import { nextRun } from './timing.js'

export const UNPLANNED = new Date(0).toISOString()

export async function planSchedules(database: Pick<pg.Pool, 'query'>, nowMs: number): Promise<void> {
  const jobs = new JobTable(database)
  for (const schedule of await jobs.schedules())
    if (schedule.nextAt === UNPLANNED)
      await jobs.replan({ ...schedule, nextAt: new Date(nextRun(schedule, nowMs)).toISOString() })
}
