/** Assembles the webhook feature of a primary. */

import { formats } from '../../../formats/index.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { Egress } from '../../network/egress.js'
import type { Admission } from '../../packages/admission/admission.js'
import type { Repositories } from '../../packages/repositories/repositories.js'
import type { UpstreamClientOptions } from '../../packages/upstream/client.js'
import type { AccessControl } from '../../people/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { type AlarmParts, Alarms } from './alarms.js'
import { send } from './send.js'
import { obeyVerdict } from './verdict.js'
import type { Webhook } from './webhook.js'
import { WebhookTable } from './webhook-table.js'
import { Webhooks } from './webhooks.js'

export interface OpenWebhooksParts extends Omit<AlarmParts, 'report'> {
  storage: PrimaryStorage
  access: AccessControl
  repositories: Repositories
  admission: Admission
  /** How receivers are reached. */
  outside: UpstreamClientOptions
  log: Logger
  life: Lifetime
}

const CONNECT_MS = 10_000
const CONNECTIONS = 4
const ALARMS_MS = 30_000

export function openWebhooks(
  { publicUrls }: PrimarySettings,
  { storage, access, repositories, admission, outside, log, life, ...watched }: OpenWebhooksParts,
): Webhooks {
  const { pool, state, keys, logReader, sealingKey, clock } = storage
  const egress = new Egress({ ...outside, connectMs: outside.connectMs ?? CONNECT_MS, connections: CONNECTIONS })
  life.onClose(() => egress.close())
  const verdicts = {
    repositories,
    find: (key: string) => state.repository(key),
    formats,
    audit: access.audit.record.bind(access.audit),
    admission,
    webhooks: (): Promise<Webhook[]> => webhooks.list(),
  }
  const webhooks = new Webhooks({
    table: new WebhookTable(pool, sealingKey, clock),
    logReader,
    source: publicUrls[0] ?? `cairn:${keys.fleet}`,
    send: (webhook, delivery, signal) => send(webhook, delivery, { egress, nowMs: Date.now }, signal),
    obey: (webhook, delivery, sent) => obeyVerdict(webhook, delivery, sent, verdicts),
    onPaused: (webhook, reason) =>
      log.error({ alarm: true, webhook, reason }, 'a webhook is paused: its receiver failed'),
    onError: (error, webhook) => log.warn({ webhook, ...errorFields(error) }, 'events were not sent'),
    nowMs: Date.now,
  })
  const alarms = new Alarms({ ...watched, report: (alarm) => webhooks.report(alarm) })
  life.regularly(() => alarms.look(), ALARMS_MS, 'alarms were not reported to webhooks')
  life.onClose(() => webhooks.close())
  return webhooks
}
