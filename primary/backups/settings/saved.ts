/**
 * The settings of backups that an administrator has saved. They are in the database, and the primary keeps a copy in its data folder,
 * because commands need the place most when the database does not start. The secret of a bucket is sealed in both.
 */
import { readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { z } from 'zod'
import type { BackupSettings, PrimarySettings } from '../../../protocol/process/settings.js'
import { DEFAULT_KEEP, keepIn } from '../../../protocol/rest/resources/backup-settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { jsonIn } from '../../../protocol/runtime/reading/json-in.js'
import { seal, unseal } from '../../database/sealing.js'

const savedShape = z.object({
  place: z.string(),
  access_key_id: z.string().nullable(),
  sealed_secret: z.string().nullable(),
  keep: z.string(),
  alarm_hours: z.number(),
  is_suspended: z.boolean(),
})

export type SavedBackupSettings = z.output<typeof savedShape>

const COPY = 'backup-settings.json'
const SCOPE = 'backup settings'

export async function readSaved(pool: pg.Pool): Promise<SavedBackupSettings | undefined> {
  return (await pool.query<SavedBackupSettings>('select * from backup_settings')).rows[0]
}

export async function writeSaved(pool: pg.Pool, saved: SavedBackupSettings | undefined): Promise<void> {
  if (!saved) return void (await pool.query('delete from backup_settings'))
  await pool.query(
    `insert into backup_settings values (true, $1, $2, $3, $4, $5, $6) on conflict (is_only)
     do update set place = $1, access_key_id = $2, sealed_secret = $3, keep = $4, alarm_hours = $5, is_suspended = $6`,
    [saved.place, saved.access_key_id, saved.sealed_secret, saved.keep, saved.alarm_hours, saved.is_suspended],
  )
}

export async function writeCopy(data: string, saved: SavedBackupSettings | undefined): Promise<void> {
  const path = join(data, COPY)
  if (!saved) return await rm(path, { force: true })
  await writeFile(`${path}.new`, JSON.stringify(saved), { mode: 0o600, flush: true })
  await rename(`${path}.new`, path)
}

/** The settings in force, for a command on the primary's machine. */
export async function backupsOfMachine(settings: PrimarySettings): Promise<BackupSettings | undefined> {
  if (settings.backups) return settings.backups
  const path = join(settings.data, COPY)
  const text = await readFile(path, 'utf8').catch(() => undefined)
  if (text === undefined) return undefined
  const saved = savedShape.safeParse(jsonIn(text)).data
  if (!saved) throw new RegistryError('corrupt', `${path} is damaged; name the place of the backups with CAIRN_BACKUP`)
  const key = await readFile(join(settings.data, 'keys', 'upstreams.key')).catch(() => new Uint8Array())
  return backupsInForce(settings, saved, key)
}

/** The settings of the process take precedence. undefined: no backups are made. */
export function backupsInForce(
  { backups, backupOverrides }: PrimarySettings,
  saved: SavedBackupSettings | undefined,
  key: Uint8Array,
): BackupSettings | undefined {
  if (backups || !saved || saved.is_suspended) return backups
  const { place, access_key_id: accessKeyId, keep, alarm_hours: alarmHours } = saved
  const settings = { place, keep: keepIn(keep) ?? DEFAULT_KEEP, alarmHours, isSaved: true, ...backupOverrides }
  if (accessKeyId === null) return settings
  const secretAccessKey = secretOf(saved, key)
  return secretAccessKey === undefined ? undefined : { ...settings, credentials: { accessKeyId, secretAccessKey } }
}

export function sealedSecret(secret: string, key: Uint8Array): string {
  return seal(key, SCOPE, secret).toString('base64')
}

/** undefined: there is no secret, or the key that sealed it was lost. */
export function secretOf({ sealed_secret: sealed }: SavedBackupSettings, key: Uint8Array): string | undefined {
  try {
    return sealed === null ? undefined : unseal(key, SCOPE, Buffer.from(sealed, 'base64'))
  } catch {
    return undefined
  }
}
