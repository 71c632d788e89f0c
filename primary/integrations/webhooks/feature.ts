/** Webhooks, which send events to other programs. */

import { type Diagnosis, warning } from '../../../protocol/process/doctor/examine.js'
import { AT_THE_END } from '../../database/feature-state.js'
import { feature, type ProcessParts } from '../../feature.js'
import { type OpenWebhooksParts, openWebhooks } from './open.js'
import { webhookEndpoints } from './webhooks.endpoints.js'
import type { Webhooks } from './webhooks.js'

const UNSENT = { is: 'lost', as: 'events and messages that were not sent yet, and which warnings were' } as const

export const webhooksFeature = feature({
  open: (parts: ProcessParts & OpenWebhooksParts) => ({ webhooks: openWebhooks(parts.settings, parts) }),
  start: ({ webhooks }) => webhooks.start(),
  endpoints: [webhookEndpoints],
  configuration: () => import('./configuration.js'),
  observe: ({ webhooks }, metrics) =>
    metrics.gauge('cairn_webhooks_failing', 'Webhooks whose receiver fails, paused ones included.', () =>
      webhooks.failing(),
    ),
  checks: ({ webhooks }) => ({ webhooks: () => checkWebhooks(webhooks) }),
  state: {
    tables: {
      webhook: { is: 'carried', parcel: 'webhook', by: 'name', reset: { ...AT_THE_END, failing_since: null } },
      webhook_delivery: UNSENT,
      reported_alarm: UNSENT,
    },
  },
})

async function checkWebhooks(webhooks: Webhooks): Promise<Diagnosis[]> {
  return (await webhooks.list())
    .filter(({ failingSince, pauseReason }) => failingSince !== undefined || pauseReason !== undefined)
    .map(({ name, pauseReason }) => {
      const text = `Webhook ${name} ${pauseReason === undefined ? 'fails' : `is paused: ${pauseReason}`}`
      return warning(text, 'Repair its receiver, and resume it if it is paused', `/admin/webhooks/${name}`)
    })
}
