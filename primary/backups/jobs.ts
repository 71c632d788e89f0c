/** Backups as jobs of the primary, and an alarm when the newest one is too old. */

import { z } from 'zod'
import { reasonOf } from '../../protocol/process/doctor/examine.js'
import type { BackupSettings, PrimarySettings } from '../../protocol/process/settings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { someOf } from '../../protocol/runtime/some-of.js'
import { connectionUrlOf } from '../database/postgres/pool.js'
import { jobKind, type RunningJob } from '../jobs/job.js'
import type { Jobs } from '../jobs/jobs.js'
import { runForJob } from '../jobs/workers/job-task.js'
import type { Workers } from '../jobs/workers/workers.js'
import type { PrimaryStorage } from '../storage/open.js'
import { lostIn } from './contents/manifest.js'
import { discardDamaged } from './discard.js'
import { openPlace } from './settings/open-place.js'
import { timeOf, type Vault, type VaultListing } from './vault.js'
import { type VaultReports, type VaultWork, vaultTask } from './vault-task.js'

export interface VaultJobsParts {
  workers: Pick<Workers, 'run'>
  storage: Pick<PrimaryStorage, 'pool' | 'clock'>
  jobs: Jobs
  version: string
  nowMs: () => number
}

const HOUR_MS = 3_600_000
const DAY_S = 86_400
/** 01:30 UTC. */
const AT_MINUTE = 90
export const FIRST_S = 60
const SHOWN = 100
/** Files that an error names. The job's log has more. */
const NAMED = 3
export const BACKUP = 'backup'
const NO_PLACE = 'There is no place for backups: choose one on the console’s page Backups, or set CAIRN_BACKUP'

/** What the primary knows about its backups. */
export class BackupWatch {
  #settings: Pick<PrimarySettings, 'backups' | 'storage'>
  readonly #nowMs: () => number
  #sinceMs: number
  #newestMs: number | undefined
  /** Without a place for backups: the jobs that tell whether there was one. */
  #jobs: Pick<Jobs, 'schedules' | 'list'> | undefined
  #isMissed = false
  #readError: string | undefined
  #damaged: string | undefined
  #lost = 0

  constructor(settings: Pick<PrimarySettings, 'backups' | 'storage'>, nowMs: () => number) {
    this.#settings = settings
    this.#nowMs = nowMs
    this.#sinceMs = nowMs()
  }

  get isOn(): boolean {
    return this.#settings.backups !== undefined
  }

  /** There is a place for backups, or there was one: a setting that is forgotten at a restart must not end the alarm. */
  get isWatched(): boolean {
    return this.isOn || this.#isMissed
  }

  /** undefined: no more backups are made. */
  change(backups: BackupSettings | undefined): void {
    if (backups?.place !== this.place) {
      this.#sinceMs = this.#nowMs()
      this.#newestMs = undefined
      this.#readError = undefined
      this.#damaged = undefined
      this.#lost = 0
    }
    this.#settings = { ...this.#settings, backups }
  }

  get place(): string | undefined {
    return this.#settings.backups?.place
  }

  /** The reason why the last attempt to read the place failed. undefined: it succeeded. */
  get readError(): string | undefined {
    return this.#readError
  }

  /** The path of the newest backup's manifest, if it is damaged. */
  get damaged(): string | undefined {
    return this.#damaged
  }

  /** The number of published files that the newest backup lacks. */
  get lost(): number {
    return this.#lost
  }

  /** Time of the newest backup, ISO 8601. */
  get newestAt(): string | null {
    return this.#newestMs === undefined ? null : new Date(this.#newestMs).toISOString()
  }

  /** Seconds since the newest backup. Without one, the time since this process began to use the place counts. A date in the future is no proof of a recent backup. */
  get ageSeconds(): number {
    return Math.abs(Math.round((this.#nowMs() - (this.#newestMs ?? this.#sinceMs)) / 1000))
  }

  /** A place without any backup gets an hour for the first one. */
  get isLate(): boolean {
    const { backups } = this.#settings
    if (!backups) return this.#isMissed
    const hours = this.#newestMs === undefined ? 1 : backups.alarmHours
    return this.ageSeconds * 1000 > hours * HOUR_MS
  }

  /** Looks into the place itself, so backups that vanish are noticed as well. */
  async refresh(): Promise<void> {
    const { place } = this
    if (place === undefined) return await this.#recall()
    try {
      await this.use((vault) => this.note(vault))
    } catch (error) {
      if (place === this.place) [this.#readError, this.#damaged] = [reasonOf(error), undefined]
      throw error
    }
  }

  /** Whoever gives up backups pauses their schedule. */
  recallFrom(jobs: Pick<Jobs, 'schedules' | 'list'>): void {
    this.#jobs = jobs
  }

  async #recall(): Promise<void> {
    const schedules = (await this.#jobs?.schedules()) ?? []
    this.#isMissed = schedules.some(({ kind, isPaused }) => kind === BACKUP && !isPaused)
    const [last] = (await this.#jobs?.list({ kind: BACKUP, state: 'done', limit: 1 })) ?? []
    this.#newestMs = last?.endedAt === undefined ? undefined : Date.parse(last.endedAt)
  }

  async list(): Promise<VaultListing> {
    if (!this.isOn) return { backups: [], damaged: [] }
    await this.refresh()
    return await this.use((vault) => vault.listing())
  }

  /** A backup with a damaged manifest does not count. If it is the newest, a restore would stop at it, so that is an error, too. */
  async note(vault: Vault): Promise<void> {
    const { backups, damaged } = await vault.listing(1)
    const [newest] = backups
    // The place may have been changed during a backup.
    if (vault.place !== this.place) return
    this.#lost = newest ? lostIn(newest.manifest) : 0
    this.#damaged = damaged[0]
    this.#readError = damaged.length > 0 ? `The manifest ${damaged[0]} is damaged` : undefined
    this.#newestMs = newest && Date.parse(timeOf(newest.id))
  }

  async use<T>(work: (vault: Vault, settings: BackupSettings) => Promise<T>): Promise<T> {
    const { backups, storage } = this.#settings
    if (!backups) throw new RegistryError('conflict', NO_PLACE)
    const vault = await openPlace(backups, storage.allow)
    try {
      return await work(vault, backups)
    } finally {
      await vault.close()
    }
  }
}

/** Called again whenever backups are switched on or off. */
export function defineVaultJobs(
  settings: PrimarySettings,
  watch: BackupWatch,
  { storage, workers, jobs, version, nowMs }: VaultJobsParts,
): void {
  if (!watch.isOn) {
    for (const kind of [BACKUP, 'backup-prune', 'backup-verify', 'repository-restore']) jobs.explain(kind, NO_PLACE)
    watch.recallFrom(jobs)
    return
  }
  const database = connectionUrlOf(storage.pool)
  const run = async <Work extends VaultWork>({ place, allow, credentials }: Vault, work: Work, job: RunningJob) => {
    const input = { place, allow, credentials, work }
    return (await runForJob(workers, vaultTask, { input, job, answers: {} })) as VaultReports[Work['kind']]
  }
  jobs.define(
    jobKind({
      name: BACKUP,
      summary: 'Backs up what has changed, or everything, and removes backups that are not kept any more',
      input: z.strictObject({ full: z.boolean().default(false) }),
      schedule: { everySeconds: DAY_S, atMinute: AT_MINUTE, firstSeconds: FIRST_S },
      run: ({ full }, job) =>
        watch.use(async (vault, { keep }) => {
          if (full) await discardDamaged(vault, ({ id }) => run(vault, { kind: 'verify', backup: id }, job))
          const work: VaultWork = {
            kind: 'add',
            settings: { data: settings.data, storage: { allow: settings.storage.allow } },
            database,
            version,
            isFull: full,
            reason: job.by === 'schedule' ? 'schedule' : 'request',
            at: new Date(nowMs()),
          }
          const { damaged, lost, ...report } = await run(vault, work, job)
          await watch.note(vault)
          for (const digest of damaged.slice(0, SHOWN)) job.log(`${digest} is damaged here and was left out`)
          for (const { repository, path } of lost) job.log(`${repository}/${path} is lost here and was left out`)
          // By a wrong date, this backup would make others look old.
          const { removed } = storage.clock.mayDelete
            ? await run(vault, { kind: 'prune', keep }, job).catch((error) => notPruned(report.id, error))
            : { removed: [] }
          if (lost.length > 0)
            throw incomplete(
              report.id,
              lost.length,
              lost.map((one) => `${one.repository}/${one.path}`),
            )
          return { ...report, damaged: damaged.length, lost: lost.length, removed: removed.length }
        }),
    }),
  )
  jobs.define(
    jobKind({
      name: 'backup-prune',
      summary: 'Removes backups that are not kept any more',
      input: z.strictObject({}),
      run: (_, job) =>
        watch.use(async (vault, { keep }) => {
          const { removed, kept, files } = await run(vault, { kind: 'prune', keep }, job)
          return { removed: removed.length, kept: kept.length, files }
        }),
    }),
  )
  jobs.define(
    jobKind({
      name: 'backup-verify',
      summary: 'Reads a backup, by default the newest, to find damage',
      input: z.strictObject({ backup: z.string().max(64).optional() }),
      run: ({ backup: asked }, job) =>
        watch.use(async (vault) => {
          const id = asked ?? (await vault.ids())[0]
          if (id === undefined) throw new RegistryError('missing', 'There is no backup yet')
          const backup = await vault.backup(id)
          for (const { digest } of backup.manifest.blobs.lost?.slice(0, SHOWN) ?? [])
            job.log(`${digest} is not in the backup, because the primary had lost it`)
          const { damaged, ...report } = await run(vault, { kind: 'verify', backup: id }, job)
          for (const path of damaged.slice(0, SHOWN)) job.log(`${path} is missing or damaged`)
          const lost = lostIn(backup.manifest)
          if (damaged.length === 0 && lost > 0)
            throw incomplete(id, lost, backup.manifest.blobs.lost?.map(({ digest }) => digest) ?? [])
          if (damaged.length === 0) return { ...report }
          throw new RegistryError(
            'corrupt',
            `${damaged.length} files of the backup ${id} are missing or damaged; the log of the job names them. A full backup writes them again`,
          )
        }),
    }),
  )
}

/** Damage in an older backup stops the pruning, which must not read as if no backup had been made. */
function notPruned(id: string, cause: unknown): never {
  if (!(cause instanceof RegistryError && cause.kind === 'corrupt')) throw cause
  throw new RegistryError('corrupt', `The backup ${id} was made, but pruning has stopped: ${cause.message}`, { cause })
}

function incomplete(id: string, count: number, names: readonly string[]): RegistryError {
  return new RegistryError(
    'corrupt',
    `The backup ${id} lacks published files that the primary had lost: ${someOf(names, NAMED, count)}. Run \`cairn storage check\`, and back up again`,
  )
}
