/** Deliveries: the events that a webhook was sent, and what became of them. */
import { z } from 'zod'
import { afterNumber, limit, pageOf } from '../shapes/page.js'
import { time } from '../shapes/time.js'
import type { ListedResource } from './resource.js'

const listed = z
  .object({
    id: z.string(),
    event_id: z.string(),
    event_type: z.string(),
    subject: z.string().meta({ description: 'What the event is about, such as a package URL' }),
    state: z.enum(['waiting', 'delivered', 'failed']).meta({
      description:
        'waiting: it is sent until the receiver accepts it; failed: a test or a repetition failed, or the event was given up',
    }),
    created_at: time,
    next_attempt_at: time.nullable(),
    attempts: z.number(),
    sent_at: time.nullable(),
    duration_ms: z.number().nullable(),
    status: z.number().nullable().meta({ description: 'HTTP status of the last reply; null: there was none' }),
    error: z.string().nullable(),
  })
  .meta({ id: 'WebhookDelivery' })

const shape = listed
  .extend({
    event: z.string().meta({ description: 'The event, which the format of the webhook may write in another way' }),
    reply: z.string().nullable().meta({ description: 'Beginning of the last reply' }),
  })
  .meta({ id: 'WebhookDeliveryWithEvent' })

export type ListedDelivery = z.output<typeof listed>

export const deliveryResource = {
  name: 'webhook_deliveries',
  noun: 'delivery',
  path: '/webhooks/{name}/deliveries',
  key: 'id',
  fields: {},
  shape,
  list: pageOf(listed),
  columns: {
    ID: 'id',
    Event: 'event_type',
    About: 'subject',
    State: 'state',
    Attempts: 'attempts',
    Last: 'sent_at',
    Outcome: ({ error, status }) => error ?? (status === null ? null : String(status)),
  },
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    list: {
      summary: 'Lists the last deliveries, the newest first',
      query: z.strictObject({ limit, after: afterNumber }),
    },
    get: 'Shows a delivery with the event and the beginning of the reply',
    send: {
      summary: 'Sends an event again, with the same id. The result holds the reply of the receiver',
      audit: 'send the delivery {id} of the webhook {name} again',
    },
  },
} as const satisfies ListedResource<ListedDelivery>
