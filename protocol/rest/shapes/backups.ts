/** Replies of REST about backups. */
import { z } from 'zod'
import { time } from './records.js'

export const backupShape = z
  .object({
    id: z.string(),
    at: time,
    full_at: time.meta({ description: 'Time of the full backup on which this one builds' }),
    begun_at: time.nullable().meta({ description: 'Time of the first change that it has, where it says so' }),
    epoch: z.number(),
    number: z.number().meta({ description: 'Position in the log' }),
    blobs: z.number(),
    bytes: z.number(),
    left_out: z
      .number()
      .meta({ description: 'Recorded blobs that it lacks, because the primary did not have them any more' }),
    version: z.string(),
  })
  .meta({ id: 'Backup' })

export const backupList = z
  .object({
    items: z.array(backupShape),
    damaged: z.array(z.string()).meta({ description: 'Paths of damaged manifests, whose backups are not listed' }),
    is_on: z.boolean().meta({ description: 'Whether the primary has a place for backups' }),
    is_late: z.boolean().meta({ description: 'Whether the newest one is older than it should be' }),
    newest_at: time.nullable(),
  })
  .meta({ id: 'Backups' })

export const keyHalf = z
  .string()
  .regex(/^[A-Za-z0-9_-]{43}$/)
  .meta({ description: 'base64url of 32 bytes' })

export const recoveryKeyShape = z
  .object({
    signing: keyHalf,
    sealing: keyHalf,
    created_at: time,
    sealed: z.int().meta({ description: 'Number of sealed parcels that nodes keep for the operator' }),
    sealed_at: time.nullable().meta({ description: 'When the newest parcel was sealed' }),
  })
  .meta({ id: 'RecoveryKey' })

export const wholeRecoveryKeyShape = z.strictObject({
  recovery_key: z.string().max(256).meta({ description: 'The whole key. It is not stored' }),
})
