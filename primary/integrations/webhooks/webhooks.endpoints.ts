/** Webhooks: who receives which events, what became of them, and tests. */
import { z } from 'zod'
import type { Gate } from '../../../protocol/access/gate.js'
import { type ApiEndpoint, endpoint } from '../../../protocol/api/endpoint.js'
import { afterNumber, limit, numberedPage } from '../../../protocol/api/page.js'
import { API } from '../../../protocol/api/reads.js'
import {
  deliveryList,
  type deliveryShape,
  deliveryWithEventShape,
  webhookList,
  webhookShape,
  webhookWithSecretShape,
} from '../../../protocol/api/shapes/webhooks.js'
import type { Principal } from '../../../protocol/ports.js'
import { EVENT_TYPES, isEventType } from '../../events/event.js'
import { isWebhookFormat, WEBHOOK_FORMATS } from './format.js'
import type { Delivery, Webhook } from './webhook.js'
import type { Webhooks } from './webhooks.js'

const PATH = `${API}/webhooks` as const
const EVENT_NAMES = Object.keys(EVENT_TYPES).filter(isEventType)

const FORMAT_NAMES = Object.keys(WEBHOOK_FORMATS).filter(isWebhookFormat)
const OWN_HEADERS =
  /^(?:webhook-|content-|transfer-|proxy-|host:|user-agent:|connection:|keep-alive:|expect:|upgrade:|te:|trailer:)/i
const DAY_MINUTES = 1440

const settings = {
  url: z.string().min(1).max(2048),
  events: z
    .array(z.enum(EVENT_NAMES, { error: unknownEvent }))
    .max(EVENT_NAMES.length)
    .meta({ description: 'Types of events; empty: all' }),
  repository: z
    .string()
    .min(1)
    .max(200)
    .nullable()
    .meta({ description: 'Only events of repositories with this key, which may contain "*"' }),
  project: z.string().min(1).max(63).nullable().meta({ description: 'Only events of repositories in this project' }),
  is_enabled: z.boolean(),
  format: z.enum(FORMAT_NAMES).meta({
    description: 'cloudevents; json: the same as application/json; chat: {"text": …}; github: a repository_dispatch',
  }),
  header: z
    .string()
    .max(4096)
    .regex(
      /^[A-Za-z0-9-]+: ?[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/,
      'must be a name and a value, such as "Authorization: Bearer …"',
    )
    .refine((text) => !OWN_HEADERS.test(text), 'is a header that the registry sets itself')
    .nullable()
    .meta({ description: 'A secret header that the receiver demands, such as "Authorization: Bearer …"' }),
  may_block: z
    .boolean()
    .meta({ description: 'The receiver is a plugin, whose reply may block a version that was published' }),
}

export function webhookEndpoints(parts: { webhooks: Webhooks; gate: Pick<Gate, 'mayAdminister'> }): ApiEndpoint[] {
  const { webhooks, gate } = parts
  const json = (webhook: Webhook, principal: Principal) => webhookJson(webhook, gate.mayAdminister(principal))
  return [
    endpoint({
      name: 'webhooks.list',
      method: 'GET',
      path: PATH,
      summary: 'Lists webhooks, and the types of events that there are',
      access: 'auditor',
      reply: webhookList,
      handle: async ({ principal }) => ({
        items: (await webhooks.list()).map((webhook) => json(webhook, principal)),
        event_types: Object.entries(EVENT_TYPES).map(([type, summary]) => ({ type, summary })),
      }),
    }),
    endpoint({
      name: 'webhooks.create',
      method: 'POST',
      path: PATH,
      summary: 'Creates a webhook, which receives the events that happen from now on',
      access: 'administrator',
      body: z.strictObject({
        name: z
          .string()
          .regex(
            /^[a-z0-9][a-z0-9._-]{0,62}$/,
            'must be 1 to 63 of a-z, 0-9, ".", "_" and "-", and begin with a letter or digit',
          ),
        ...settings,
        events: settings.events.default([]),
        repository: settings.repository.default(null),
        project: settings.project.default(null),
        format: settings.format.default('cloudevents'),
        header: settings.header.default(null),
        is_enabled: settings.is_enabled.default(true),
        may_block: settings.may_block.default(false),
      }),
      reply: webhookWithSecretShape,
      status: 201,
      handle: async ({ body, note, response, principal }) => {
        note.created = body.name
        const {
          name,
          url,
          events: types,
          repository,
          project,
          is_enabled: isEnabled,
          may_block: mayBlock,
          format,
        } = body
        const filter = { types, repository: repository ?? undefined, project: project ?? undefined }
        const made = await webhooks.create({
          name,
          url,
          ...filter,
          isEnabled,
          mayBlock,
          format,
          header: headerOf(body.header),
        })
        response.headers.location = `${PATH}/${name}`
        return { ...json(made, principal), secret: made.secret }
      },
    }),
    endpoint({
      name: 'webhooks.get',
      method: 'GET',
      path: `${PATH}/{name}`,
      summary: 'Returns a webhook',
      access: 'auditor',
      reply: webhookShape,
      handle: async ({ params, principal }) => json(await webhooks.get(params.name), principal),
    }),
    endpoint({
      name: 'webhooks.update',
      method: 'PATCH',
      path: `${PATH}/{name}`,
      summary: 'Changes a webhook. One that is enabled again continues where it stopped',
      access: 'administrator',
      body: z.strictObject(settings).partial(),
      reply: webhookShape,
      handle: async ({ params, body, principal }) => {
        const { url, events: types, repository, project, is_enabled: isEnabled, may_block: mayBlock } = body
        const changes = {
          ...(url === undefined ? {} : { url }),
          ...(types === undefined ? {} : { types }),
          ...(repository === undefined ? {} : { repository: repository ?? undefined }),
          ...(project === undefined ? {} : { project: project ?? undefined }),
          ...(isEnabled === undefined ? {} : { isEnabled }),
          ...(mayBlock === undefined ? {} : { mayBlock }),
          ...(body.format === undefined ? {} : { format: body.format }),
          ...(body.header === undefined ? {} : { header: headerOf(body.header) }),
        }
        return json(await webhooks.update(params.name, changes), principal)
      },
    }),
    endpoint({
      name: 'webhooks.rotate',
      method: 'POST',
      path: `${PATH}/{name}/rotate`,
      summary: 'Creates a new secret. For a day, or as long as you say, requests are signed with the old one, too',
      access: 'administrator',
      body: z.strictObject({
        overlap_minutes: z
          .number()
          .int()
          .min(0)
          .max(7 * DAY_MINUTES)
          .default(DAY_MINUTES)
          .meta({
            description: 'How long the old secret signs, too. 0: it has leaked',
          }),
      }),
      reply: webhookWithSecretShape,
      handle: async ({ params, body, principal }) => {
        const changed = await webhooks.rotate(params.name, body.overlap_minutes * 60_000)
        return { ...json(changed, principal), secret: changed.secret }
      },
    }),
    endpoint({
      name: 'webhooks.delete',
      method: 'DELETE',
      path: `${PATH}/{name}`,
      summary: 'Removes a webhook and its deliveries',
      access: 'administrator',
      reply: 'empty',
      handle: async ({ params }) => webhooks.remove(params.name),
    }),
    ...deliveryEndpoints(webhooks),
  ]
}

function deliveryEndpoints(webhooks: Webhooks): ApiEndpoint[] {
  return [
    endpoint({
      name: 'webhooks.test',
      method: 'POST',
      path: `${PATH}/{name}/test`,
      summary: 'Sends a test event, and waits for the reply of the receiver',
      access: 'administrator',
      reply: deliveryWithEventShape,
      handle: async ({ params, principal }) => wholeJson(await webhooks.sendTest(params.name, principal.name)),
    }),
    endpoint({
      name: 'webhook_deliveries.list',
      method: 'GET',
      path: `${PATH}/{name}/deliveries`,
      summary: 'Lists the last deliveries, the newest first',
      access: 'auditor',
      query: z.strictObject({ limit, after: afterNumber }),
      reply: deliveryList,
      handle: async ({ params, query }) => {
        const { items, next } = await numberedPage(query, (page) => webhooks.deliveries(params.name, page))
        return { items: items.map(deliveryJson), next }
      },
    }),
    endpoint({
      name: 'webhook_deliveries.get',
      method: 'GET',
      path: `${PATH}/{name}/deliveries/{id}`,
      summary: 'Returns a delivery with the event and the beginning of the reply',
      access: 'auditor',
      reply: deliveryWithEventShape,
      handle: async ({ params }) => wholeJson(await webhooks.delivery(params.name, params.id)),
    }),
    endpoint({
      name: 'webhook_deliveries.send',
      method: 'POST',
      path: `${PATH}/{name}/deliveries/{id}/send`,
      summary: 'Sends an event again, with the same id, and waits for the reply of the receiver',
      access: 'administrator',
      reply: deliveryWithEventShape,
      handle: async ({ params }) => wholeJson(await webhooks.sendAgain(params.name, params.id)),
    }),
  ]
}

function unknownEvent({ input }: { input?: unknown }): string {
  return `There is no event ${String(input).slice(0, 100)}, the events are ${EVENT_NAMES.join(', ')}`
}

function headerOf(text: string | null): Webhook['header'] {
  const [, name = '', value = ''] = /^([^:]+): ?(.*)$/.exec(text ?? '') ?? []
  return text === null ? undefined : { name, value }
}

function webhookJson(webhook: Webhook, isAdministrator: boolean): z.input<typeof webhookShape> {
  return {
    name: webhook.name,
    url: isAdministrator ? webhook.url : `${new URL(webhook.url).origin}/…`,
    events: webhook.types,
    repository: webhook.repository ?? null,
    project: webhook.project ?? null,
    is_enabled: webhook.isEnabled,
    may_block: webhook.mayBlock,
    format: webhook.format ?? 'cloudevents',
    header_name: webhook.header?.name ?? null,
    old_secret_until: webhook.previous?.until ?? null,
    created_at: webhook.createdAt,
    failing_since: webhook.failingSince ?? null,
    pause_reason: webhook.pauseReason ?? null,
  }
}

function deliveryJson({
  id,
  event,
  type,
  state,
  createdAt,
  dueAt,
  attempts,
  last,
  body,
}: Delivery): z.input<typeof deliveryShape> {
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

function wholeJson(delivery: Delivery): z.input<typeof deliveryWithEventShape> {
  return { ...deliveryJson(delivery), event: delivery.body, reply: delivery.last?.reply ?? null }
}

function subjectIn(event: string): string {
  return z.object({ subject: z.string() }).parse(JSON.parse(event)).subject
}
