/** Schedules in configuration files. A schedule cannot be removed, only paused. */
import { switchedTo } from '../../protocol/rest/resources/measure.js'
import type { ConfigurationSection } from '../../protocol/rest/resources/section.js'
import { clockOf } from './jobs.endpoints.js'
import { Jobs, type JobsOptions } from './jobs.js'

export const tables = ['job', 'job_schedule']

/** The copy is never started, so none of its jobs runs. */
export function rehearse(parts: JobsOptions & { jobs: Jobs }): object {
  const jobs = new Jobs(parts)
  for (const kind of parts.jobs.kinds) jobs.define(kind)
  return { jobs }
}

export function sections({ jobs }: { jobs: Jobs }): ConfigurationSection[] {
  const kindOf = (kind: unknown) => jobs.kinds.find(({ name }) => name === kind)
  return [
    {
      name: 'schedules',
      noun: 'schedule',
      key: ['kind'],
      // A kind gets its schedule a moment after it is defined, as that of backups is by their settings, and never in a rehearsal.
      read: async (get) => {
        const stored = await get('job_schedules.list')
        const coming = jobs.kinds.flatMap(({ name: kind, schedule }) => {
          if (!schedule || stored.some((one) => one.kind === kind)) return []
          const { everySeconds, atMinute } = schedule
          const at = atMinute === undefined ? null : clockOf(atMinute)
          return { kind, input: {}, every_seconds: everySeconds, at, is_paused: false }
        })
        return [...stored, ...coming]
      },
      create: 'job_schedules.update',
      update: 'job_schedules.update',
      defaults: ({ kind }) => ({ every_seconds: kindOf(kind)?.schedule?.everySeconds }),
      measures: { is_paused: switchedTo(true) },
      exported: (stored) => kindOf(stored.kind) && stored,
      page: '/admin/jobs/schedules/{kind}',
    },
  ]
}
