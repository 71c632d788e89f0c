/** Jobs and their schedules: what runs in the background of the primary, what came of it, and when it runs again. */
import { z } from 'zod'
import { endpoint } from '../../protocol/rest/api/endpoint.js'
import { API } from '../../protocol/rest/api/reads.js'
import {
  jobList,
  jobShape,
  jobState,
  jobWithLogShape,
  scheduleList,
  scheduleShape,
} from '../../protocol/rest/shapes/jobs.js'
import { afterNumber, limit, numberedPage } from '../../protocol/rest/shapes/page.js'
import { typedMoment } from '../../protocol/rest/shapes/records.js'
import type { JobRecord, JobSchedule } from './job-table.js'
import type { Jobs } from './jobs.js'

const PATH = `${API}/jobs` as const
const SCHEDULES = `${API}/job-schedules` as const
const MINUTES_PER_HOUR = 60
const MAX_SECONDS = 366 * 86_400
const input = z.record(z.string().max(64), z.unknown())
const kind = z.string().min(1).max(64)
const timeOfDay = z.string().regex(/^([01]\d|2[0-3]):[0-5]\d$/, 'must be HH:MM, in UTC')

export function jobEndpoints({ jobs }: { jobs: Jobs }) {
  return [
    endpoint({
      name: 'jobs.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists jobs, the newest first',
      access: 'auditor',
      query: z.strictObject({ limit, after: afterNumber, kind: kind.optional(), state: jobState.optional() }),
      reply: jobList,
      handle: async ({ query }) => {
        const { items, next } = await numberedPage(query, (page) => jobs.list(page))
        return { items: items.map(jobJson), next }
      },
    }),
    endpoint({
      name: 'jobs.create',
      method: 'POST',
      path: PATH,
      summary: 'Starts a job, at once or at a given time',
      access: 'administrator',
      body: z.strictObject({ kind, input: input.default({}), due_at: typedMoment.optional() }),
      reply: jobShape,
      status: 201,
      handle: async ({ body, principal, note, response }) => {
        const job = await jobs.add(body.kind, body.input, principal.name, body.due_at)
        note.job = job.id
        note.kind = job.kind
        response.headers.location = `${PATH}/${job.id}`
        return jobJson(job)
      },
    }),
    endpoint({
      name: 'jobs.get',
      method: 'GET',
      path: `${PATH}/{id}`,
      summary: 'Returns a job with its log',
      access: 'auditor',
      reply: jobWithLogShape,
      handle: async ({ params }) => ({ ...jobJson(await jobs.get(params.id)), log: await jobs.lines(params.id) }),
    }),
    endpoint({
      name: 'jobs.cancel',
      method: 'POST',
      path: `${PATH}/{id}/cancel`,
      summary: 'Cancels a job that has not ended',
      access: 'administrator',
      reply: jobShape,
      handle: async ({ params }) => jobJson(await jobs.cancel(params.id)),
    }),
    endpoint({
      name: 'jobs.retry',
      method: 'POST',
      path: `${PATH}/{id}/retry`,
      summary: 'Continues a job that failed or was cancelled',
      access: 'administrator',
      reply: jobShape,
      handle: async ({ params }) => jobJson(await jobs.retry(params.id)),
    }),
    ...scheduleEndpoints(jobs),
  ]
}

function scheduleEndpoints(jobs: Jobs) {
  const json = (schedule: JobSchedule): z.input<typeof scheduleShape> => ({
    kind: schedule.kind,
    summary: jobs.kinds.find(({ name }) => name === schedule.kind)?.summary ?? '',
    input: schedule.input,
    every_seconds: schedule.everySeconds,
    at: schedule.atMinute === undefined ? null : clockOf(schedule.atMinute),
    is_paused: schedule.isPaused,
    next_at: schedule.nextAt,
  })
  return [
    endpoint({
      name: 'job_schedules.list',
      method: 'GET',
      path: SCHEDULES,
      summary: 'Lists the jobs that run regularly',
      access: 'auditor',
      reply: scheduleList,
      handle: async () => ({ items: (await jobs.schedules()).map(json) }),
    }),
    endpoint({
      name: 'job_schedules.update',
      method: 'PATCH',
      path: `${SCHEDULES}/{kind}`,
      summary: 'Changes when a job runs regularly, or makes a job run regularly',
      access: 'administrator',
      body: z.strictObject({
        every_seconds: z.number().int().min(60).max(MAX_SECONDS).optional(),
        at: timeOfDay.nullable().optional(),
        is_paused: z.boolean().optional(),
        input: input.optional(),
      }),
      reply: scheduleShape,
      handle: async ({ params, body }) => {
        const { every_seconds: everySeconds, at, is_paused: isPaused } = body
        const moved = at === undefined ? {} : { atMinute: at === null ? undefined : minuteOf(at) }
        return json(await jobs.reschedule(params.kind, { everySeconds, isPaused, input: body.input, ...moved }))
      },
    }),
  ]
}

export function jobJson(job: JobRecord): z.input<typeof jobShape> {
  const { progress } = job
  return {
    id: job.id,
    kind: job.kind,
    input: job.input,
    state: job.state,
    is_cancelled: job.isCancelled,
    created_by: job.createdBy,
    created_at: job.createdAt,
    due_at: job.dueAt,
    started_at: job.startedAt ?? null,
    ended_at: job.endedAt ?? null,
    progress: progress ? { done: progress.done, total: progress.total ?? null, unit: progress.unit } : null,
    result: job.result ?? null,
    error: job.error ?? null,
  }
}

export function clockOf(minute: number): string {
  const two = (value: number) => String(value).padStart(2, '0')
  return `${two(Math.floor(minute / MINUTES_PER_HOUR))}:${two(minute % MINUTES_PER_HOUR)}`
}

function minuteOf(clock: string): number {
  const [hours = 0, minutes = 0] = clock.split(':').map(Number)
  return hours * MINUTES_PER_HOUR + minutes
}
