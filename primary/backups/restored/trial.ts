/** A trial copy runs beside the original, so it must not tell people or other servers anything in the original's name. */
import type pg from 'pg'
import { RESTORED } from './schema.js'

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
