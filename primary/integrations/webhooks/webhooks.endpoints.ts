/** REST endpoints for webhooks and their deliveries. */
import { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { endpointsOf } from '../../../protocol/rest/resources/endpoints.js'
import { EVENT_TYPES } from '../../../protocol/rest/resources/event-types.js'
import { replyFrom, storedChanges } from '../../../protocol/rest/resources/stored.js'
import { type ShownWebhook, webhookResource } from '../../../protocol/rest/resources/webhook.js'
import { deliveryResource, type ListedDelivery } from '../../../protocol/rest/resources/webhook-delivery.js'
import { numberedPage } from '../../../protocol/rest/shapes/page.js'
import type { Delivery, Webhook } from './webhook.js'
import type { Webhooks } from './webhooks.js'

export function webhookEndpoints(parts: { webhooks: Webhooks; gate: Pick<Gate, 'mayAdminister'> }) {
  const { webhooks, gate } = parts
  const json = (webhook: Webhook, principal: Principal) => webhookJson(webhook, gate.mayAdminister(principal))
  const withSecret = (webhook: Webhook, principal: Principal) => ({
    ...json(webhook, principal),
    secret: webhook.secret,
  })
  return [
    ...endpointsOf(webhookResource, {
      list: async ({ principal }) => ({
        items: (await webhooks.list()).map((webhook) => json(webhook, principal)),
        event_types: Object.entries(EVENT_TYPES).map(([type, summary]) => ({ type, summary })),
      }),
      create: async ({ body: { events, header, ...body }, principal }) =>
        withSecret(
          await webhooks.create(storedChanges({ ...body, types: events, header: headerOf(header) })),
          principal,
        ),
      get: async ({ params, principal }) => json(await webhooks.get(params.name), principal),
      update: async ({ params, body: { events, header, ...body }, principal }) => {
        const changes = storedChanges({ ...body, types: events, header: headerOf(header) })
        return json(await webhooks.update(params.name, changes), principal)
      },
      rotate: async ({ params, body, principal }) =>
        withSecret(await webhooks.rotate(params.name, body.overlap_minutes * 60_000), principal),
      delete: ({ params }) => webhooks.remove(params.name),
      test: async ({ params, principal }) => wholeJson(await webhooks.sendTest(params.name, principal.name)),
    }),
    ...endpointsOf(deliveryResource, {
      list: async ({ params, query }) => {
        const { items, next } = await numberedPage(query, (page) => webhooks.deliveries(params.name, page))
        return { items: items.map(deliveryJson), next }
      },
      get: async ({ params }) => wholeJson(await webhooks.delivery(params.name, params.id)),
      send: async ({ params }) => wholeJson(await webhooks.sendAgain(params.name, params.id)),
    }),
  ]
}

/** Null removes the header, and undefined leaves it as it is. */
function headerOf(text: string | null | undefined): Webhook['header'] | null {
  if (typeof text !== 'string') return text
  const [, name = '', value = ''] = /^([^:]+): ?(.*)$/.exec(text) ?? []
  return { name, value }
}

function webhookJson(webhook: Webhook, isAdministrator: boolean): ShownWebhook {
  return replyFrom(webhookResource.shape, {
    ...webhook,
    url: isAdministrator ? webhook.url : `${new URL(webhook.url).origin}/…`,
    events: webhook.types,
    versionsOnly: webhook.versionsOnly === true,
    format: webhook.format ?? 'cloudevents',
    headerName: webhook.header?.name,
    oldSecretUntil: webhook.previous?.until,
  })
}

function deliveryJson({ id, event, type, state, createdAt, dueAt, attempts, last, body }: Delivery): ListedDelivery {
  return {
    id,
    event_id: event,
    event_type: type,
    subject: subjectIn(body),
    state,
    created_at: createdAt,
    next_attempt_at: state === 'waiting' ? dueAt : null,
    attempts,
    sent_at: last?.at ?? null,
    duration_ms: last?.tookMs ?? null,
    status: last?.status ?? null,
    error: last?.error ?? null,
  }
}

function wholeJson(delivery: Delivery): z.input<typeof deliveryResource.shape> {
  return { ...deliveryJson(delivery), event: delivery.body, reply: delivery.last?.reply ?? null }
}

function subjectIn(event: string): string {
  return z.object({ subject: z.string() }).parse(JSON.parse(event)).subject
}
