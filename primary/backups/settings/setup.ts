/** Sets up backups while the primary runs. A change takes effect with the next job; one that is running keeps its place. */

import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { BackupSettings } from '../../../protocol/process/settings.js'
import {
  DEFAULT_ALARM_HOURS,
  DEFAULT_KEEP,
  keepText,
  type ShownBackupSettings,
  type WantedBackupSettings,
} from '../../../protocol/rest/resources/backup-settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Jobs } from '../../jobs/jobs.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { bucketLocation } from '../../storage/s3/location.js'
import { BACKUP, FIRST_S } from '../jobs.js'
import { isBucket } from '../vault.js'
import {
  backupsInForce,
  readSaved,
  type SavedBackupSettings,
  sealedSecret,
  secretOf,
  writeCopy,
  writeSaved,
} from './saved.js'
import { type PlaceTrialParts, tryPlace } from './trial.js'

export interface BackupSetupParts extends PlaceTrialParts {
  storage: Pick<PrimaryStorage, 'sealingKey'>
  jobs: Jobs
  log: Logger
  nowMs: () => number
  /** Set in a rehearsal of `cairn apply`, whose `pool` is a copy: the real database. */
  rehearsalOf?: PlaceTrialParts['pool']
  /** Set in a rehearsal that must not try the place. */
  isConfined?: boolean
}

export class BackupSetup {
  readonly #parts: BackupSetupParts
  readonly #onChange: (backups: BackupSettings | undefined) => void
  readonly #changes = new SerialQueue()
  #saved: SavedBackupSettings | undefined

  constructor(parts: BackupSetupParts, onChange: (backups: BackupSettings | undefined) => void) {
    this.#parts = parts
    this.#onChange = onChange
  }

  async load(): Promise<void> {
    const { pool, settings, log } = this.#parts
    this.#saved = await readSaved(pool)
    this.#onChange(this.#inForce(this.#saved))
    if (this.#parts.rehearsalOf) return
    // A primary must start on a full disk.
    await writeCopy(settings.data, this.#saved).catch((error: unknown) =>
      log.warn(errorFields(error), 'commands on this machine may not find the place for backups'),
    )
  }

  get shown(): ShownBackupSettings {
    const { backups, backupOverrides: overrides } = this.#parts.settings
    const saved = backups ? undefined : this.#saved
    const { keep, alarmHours } = backups ?? overrides ?? {}
    const given = {
      CAIRN_BACKUP: backups,
      CAIRN_BACKUP_KEEP: overrides?.keep,
      CAIRN_BACKUP_ALARM_HOURS: overrides?.alarmHours,
    }
    return {
      place: backups?.place ?? saved?.place ?? null,
      access_key_id: saved?.access_key_id ?? null,
      keep: keep ? keepText(keep) : (saved?.keep ?? keepText(DEFAULT_KEEP)),
      alarm_hours: alarmHours ?? saved?.alarm_hours ?? DEFAULT_ALARM_HOURS,
      is_suspended: saved !== undefined && !this.#inForce(saved),
      from_process: Object.entries(given).flatMap(([name, value]) => (value === undefined ? [] : name)),
    }
  }

  /** Throws `invalid` for a place that cannot be used, and `conflict` if the process names one. */
  set(wanted: WantedBackupSettings): Promise<void> {
    const { pool, jobs, nowMs } = this.#parts
    return this.#change(async (isScheduled) => {
      const { secret_access_key: _, ...plain } = wanted
      const next = { ...plain, sealed_secret: this.#sealedFor(wanted), is_suspended: false }
      const [before, after] = [this.#inForce(this.#saved), this.#inForce(next)]
      if (after && !this.#parts.isConfined)
        await tryPlace(after, { ...this.#parts, pool: this.#parts.rehearsalOf ?? pool })
      await writeSaved(pool, next)
      await this.load()
      // A new schedule begins with a backup by itself.
      if (!isScheduled || before?.place === next.place) return
      const { isPaused } = await jobs.reschedule(BACKUP, before ? {} : { isPaused: false })
      if (!isPaused) await jobs.add(BACKUP, {}, 'schedule', new Date(nowMs() + FIRST_S * 1000).toISOString())
    })
  }

  remove(): Promise<void> {
    const { pool, jobs } = this.#parts
    return this.#change(async (isScheduled) => {
      await writeSaved(pool, undefined)
      await this.load()
      if (isScheduled) await jobs.reschedule(BACKUP, { isPaused: true })
      for (const { id } of await jobs.list({ kind: BACKUP, state: 'waiting', limit: 100 })) await jobs.cancel(id)
    })
  }

  async #change(work: (isScheduled: boolean) => Promise<void>): Promise<void> {
    const { settings, jobs } = this.#parts
    if (settings.backups) {
      const sentence =
        'The primary was started with CAIRN_BACKUP, which takes precedence; change or remove that setting'
      throw new RegistryError('conflict', sentence, { code: 'set_by_process' })
    }
    await this.#changes.run(async () => work((await jobs.schedules()).some(({ kind }) => kind === BACKUP)))
  }

  /** The saved secret is used only with the service that it was entered for. */
  #sealedFor({ place, access_key_id: id, secret_access_key: given }: WantedBackupSettings): string | null {
    if (id === null && given === undefined) return null
    if (!isBucket(place))
      throw new RegistryError('invalid', 'Only a bucket has an access key; leave it out for a folder')
    if (id === null) throw new RegistryError('invalid', 'The secret access key needs its access key ID')
    const [saved, key] = [this.#saved, this.#parts.storage.sealingKey]
    const serviceOf = (url: string) => bucketLocation(url).endpoint?.origin
    const isSame = saved?.access_key_id === id && serviceOf(saved.place) === serviceOf(place)
    const secret = given ?? (isSame ? secretOf(saved, key) : undefined)
    if (secret !== undefined) return sealedSecret(secret, key)
    throw new RegistryError('invalid', 'Enter the secret access key: none is saved for this service and access key ID')
  }

  #inForce(saved: SavedBackupSettings | undefined): BackupSettings | undefined {
    return backupsInForce(this.#parts.settings, saved, this.#parts.storage.sealingKey)
  }
}
