/** A trial copy runs beside the original, so it must neither share the original's bucket, nor tell anybody anything in its name. */
import type pg from 'pg'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { guard } from '../../network/guard.js'
import { DISK, readPlace } from '../../storage/content/place.js'
import { S3Bucket } from '../../storage/s3/bucket.js'
import { bucketLocation } from '../../storage/s3/location.js'
import { SoleUse } from '../../storage/s3/sole-use.js'
import { RESTORED } from './schema.js'

/** Throws `conflict` if the copy would keep its files in a bucket that another primary has used. */
export async function refuseSharedBucket({ storage }: PrimarySettings, pool: pg.Pool, fleet: string): Promise<void> {
  const place = (await readPlace(pool))?.url ?? storage.place ?? DISK
  if (place === DISK) return
  const bucket = await S3Bucket.open({ location: bucketLocation(place), guard: guard(storage.allow) })
  try {
    if (await new SoleUse({ bucket, pool, fleet, nowMs: Date.now }).isUnshared()) return
  } finally {
    bucket.close()
  }
  throw new RegistryError(
    'conflict',
    `A trial copy cannot share ${bucket.name} with another primary, since each would delete files of the other. Restore a backup that has the files, with CAIRN_STORAGE set to disk or to an empty prefix`,
  )
}

/** Pauses the webhooks, removes the subscriptions, and disables the plugins that report events or downloads. Validators go on judging. */
export async function silenceTrialCopy(client: Pick<pg.ClientBase, 'query'>): Promise<void> {
  await client.query(
    `update ${RESTORED}.webhook set is_enabled = false, pause_reason = 'this is a trial copy' where is_enabled`,
  )
  for (const table of ['subscription', 'message_event', 'message_recipient'])
    await client.query(`delete from ${RESTORED}.${table}`)
  const { rows } = await client.query<{ name: string; record: string }>(`select name, record from ${RESTORED}.plugin`)
  for (const { name, record } of rows) {
    const plugin: { manifest: { functions: string[] } } = JSON.parse(record)
    if (!plugin.manifest.functions.some((one) => one === 'onEvent' || one === 'onDownloads')) continue
    const disabled = JSON.stringify({ ...plugin, isEnabled: false })
    await client.query(`update ${RESTORED}.plugin set record = $2 where name = $1`, [name, disabled])
  }
}
