/** Webhooks in configuration files. */

import type pg from 'pg'
import { switchedTo } from '../../../protocol/rest/resources/measure.js'
import { type ConfigurationSection, sectionOf } from '../../../protocol/rest/resources/section.js'
import { webhookResource } from '../../../protocol/rest/resources/webhook.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { isSameReceiver } from './webhook.js'
import { WebhookTable } from './webhook-table.js'
import type { Webhooks } from './webhooks.js'

export const tables = ['webhook', 'webhook_delivery']

export function rehearse(parts: { webhooks: Webhooks; pool: pg.Pool; storage: PrimaryStorage }): object {
  return { webhooks: parts.webhooks.over(new WebhookTable(parts.pool, parts.storage.sealingKey)) }
}

export function sections({ webhooks }: { webhooks: Webhooks }): ConfigurationSection[] {
  return [
    {
      ...sectionOf(webhookResource),
      read: async (get) => {
        const stored = await webhooks.list()
        return (await get('webhooks.list')).map((shown) => {
          const { header, secret } = stored.find(({ name }) => name === shown.name) ?? {}
          return { ...shown, secret, header: header ? `${header.name}: ${header.value}` : null }
        })
      },
      // A secret that was rotated because it had leaked stays replaced until the file has a new one.
      fields: {
        secret: { holds: async (stored, secret) => stored.secret === secret, standIn: `whsec_${'A'.repeat(32)}` },
      },
      amend: (changed, { header }, stored) =>
        typeof changed.url === 'string' && header && !isSameReceiver(changed.url, String(stored.url))
          ? { ...changed, header }
          : changed,
      measures: { is_enabled: switchedTo(false) },
      secrets: () => ['header', 'secret'],
      // The addresses of chats and many other services contain a credential.
      sensitive: () => ['url'],
      // Most receivers never asked for the generated secret, so a rebuilt registry must not demand it.
      exported: ({ secret: _, ...webhook }) => webhook,
      mentions: ({ repository, project }) => [
        ['repositories', repository],
        ['projects', project],
      ],
    },
  ]
}
