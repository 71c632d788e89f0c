/** Where the primary puts its backups. There is only one such resource. The time of backups is the schedule of the job `backup`. */
import { z } from 'zod'
import type { BackupSettings } from '../../process/settings.js'
import type { ResourceFields, ValuesOf } from './field.js'
import type { Resource } from './resource.js'

export const DEFAULT_KEEP = { days: 7, weeks: 4, months: 12 }
export const DEFAULT_ALARM_HOURS = 36

/** undefined: the text is not like `7d,4w,12m`. */
export function keepIn(text: string): BackupSettings['keep'] | undefined {
  const [, days, weeks, months] = /^(\d{1,4})d,(\d{1,4})w,(\d{1,4})m$/.exec(text.replaceAll(' ', '')) ?? []
  return days === undefined ? undefined : { days: Number(days), weeks: Number(weeks), months: Number(months) }
}

export function keepText({ days, weeks, months }: BackupSettings['keep']): string {
  return `${days}d,${weeks}w,${months}m`
}

const keyPart = z.string().regex(/^[\x20-\x7e]{1,256}$/, 'must be up to 256 characters of ASCII')

const fields = {
  place: {
    type: z.string().regex(/^[^\p{Cc}\p{Cs}]{1,1024}$/u, 'must be a folder or a bucket'),
    label: 'Place',
    hint: 'An empty folder of the primary’s machine, such as /mnt/backups, or a bucket such as s3://bucket/prefix?region=eu-west-1',
  },
  access_key_id: {
    type: keyPart.nullable().default(null),
    label: 'Access key ID',
    hint: 'Only for a bucket',
    empty: 'the credentials of the primary’s process are used',
  },
  secret_access_key: {
    type: keyPart.optional(),
    hint: 'It is never shown. Leave it out to keep the saved one, for the same service and access key ID',
  },
  keep: {
    type: z
      .string()
      .max(64)
      .refine(keepIn, 'must be three numbers, of days, weeks and months, such as 7d,4w,12m')
      .default(keepText(DEFAULT_KEEP)),
    label: 'Keep',
    hint: 'For how many days, weeks and months the newest backup of each is kept',
  },
  alarm_hours: {
    type: z.int().min(1).max(100_000).default(DEFAULT_ALARM_HOURS),
    label: 'Alarm after hours',
    hint: 'The age of the newest backup at which an alarm is raised',
  },
} as const satisfies ResourceFields

const shape = z
  .object({
    place: z.string().nullable().meta({ description: 'Null: backups are not set up' }),
    access_key_id: z.string().nullable(),
    keep: z.string(),
    alarm_hours: z.number(),
    is_suspended: z.boolean().meta({
      description: 'This primary was restored, and does not use the place until the settings are saved again',
    }),
    from_process: z
      .array(z.string())
      .meta({ description: 'Settings of the process that take precedence, such as CAIRN_BACKUP' }),
  })
  .meta({ id: 'BackupSettings' })

export type WantedBackupSettings = ValuesOf<typeof fields>
export type ShownBackupSettings = z.output<typeof shape>

export const backupSettingsResource = {
  name: 'backup_settings',
  noun: 'backup settings',
  path: '/backup-settings',
  key: 'place',
  fields,
  shape,
  list: shape,
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    get: { summary: 'Returns the settings of backups that are in force', route: 'GET /backup-settings' },
    set: {
      summary: 'Sets up backups. The place is tried before it is saved',
      route: 'PUT /backup-settings',
      fields,
      audit: 'change the settings of backups',
    },
    delete: {
      summary: 'Stops making backups. Those that exist stay in their place',
      route: 'DELETE /backup-settings',
      audit: 'remove the settings of backups',
    },
  },
} as const satisfies Resource
