/** Alarms that are not in the log, as events: failed jobs, late backups, credentials that expire. */

import { hashedId, type RegistryEvent } from '../../events/event.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { ExpiringCredentials } from '../../people/accounts/expiring.js'

export interface AlarmParts {
  jobs: Pick<Jobs, 'list'>
  backups: { readonly isLate: boolean; readonly newestAt: string | null }
  expiring: Pick<ExpiringCredentials, 'due'>
  report: (alarm: Omit<RegistryEvent, 'time'>) => Promise<void>
}

const NEWEST_JOBS = 100

export class Alarms {
  readonly #parts: AlarmParts
  /** A cache that saves queries. The database has all alarms that were reported. */
  #known = new Set<string>()

  constructor(parts: AlarmParts) {
    this.#parts = parts
  }

  async look(): Promise<void> {
    const all = [...(await this.#failedJobs()), ...this.#lateBackup(), ...this.#credentials()]
    for (const alarm of all) if (!this.#known.has(alarm.id)) await this.#parts.report(alarm)
    this.#known = new Set(all.map(({ id }) => id))
  }

  async #failedJobs(): Promise<Omit<RegistryEvent, 'time'>[]> {
    const failed = await this.#parts.jobs.list({ state: 'failed', limit: NEWEST_JOBS })
    return failed.map(({ id, kind, error, endedAt }) => ({
      id: `job.${id}.${endedAt}`,
      type: 'job.failed',
      subject: kind,
      data: { job: id, kind, error, ended_at: endedAt },
    }))
  }

  #lateBackup(): Omit<RegistryEvent, 'time'>[] {
    const { isLate, newestAt } = this.#parts.backups
    if (!isLate) return []
    return [{ id: `backup.${newestAt}`, type: 'backup.late', subject: 'backup', data: { newest_at: newestAt } }]
  }

  #credentials(): Omit<RegistryEvent, 'time'>[] {
    return this.#parts.expiring.due.map(({ credential, of, until }) => ({
      id: hashedId(`credential.${of}.${credential}.${until}`),
      type: 'credential.expiring',
      subject: of,
      data: { credential, of, until },
    }))
  }
}
