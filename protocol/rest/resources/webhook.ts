/** Webhooks: servers that receive events, such as a chat, a build server or a scanner. */
import { z } from 'zod'
import { time } from '../shapes/time.js'
import { EVENT_TYPES } from './event-types.js'
import type { ResourceFields } from './field.js'
import type { ListedResource } from './resource.js'
import { deliveryResource } from './webhook-delivery.js'

// The casts restore the names, which Object.keys forgets.
const EVENT_NAMES = Object.keys(EVENT_TYPES) as (keyof typeof EVENT_TYPES)[]
const FORMATS = {
  cloudevents: 'CloudEvents',
  json: 'JSON (GitLab)',
  chat: 'Chat (Slack, Mattermost)',
  github: 'GitHub repository_dispatch',
}
const FORMAT_NAMES = Object.keys(FORMATS) as (keyof typeof FORMATS)[]
const OWN_HEADERS =
  /^(?:webhook-|content-|transfer-|proxy-|host:|user-agent:|connection:|keep-alive:|expect:|upgrade:|te:|trailer:)/i
const DAY_MINUTES = 1440

const name = z
  .string()
  .regex(
    /^[a-z0-9][a-z0-9._-]{0,62}$/,
    'must be 1 to 63 of a-z, 0-9, ".", "_" and "-", and begin with a letter or digit',
  )
const header = z
  .string()
  .max(4096)
  .regex(
    /^[A-Za-z0-9-]+: ?[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/,
    'must be a name and a value, such as "Authorization: Bearer …"',
  )
  .refine((text) => !OWN_HEADERS.test(text), 'is a header that the registry sets itself')
const minutes = z
  .int()
  .min(0)
  .max(7 * DAY_MINUTES)

const fields = {
  name: { type: name, label: 'Name', hint: 'Small letters, digits and hyphens' },
  url: {
    type: z.string().min(1).max(2048),
    option: '--to <url>',
    label: 'Receiver',
    hint: 'The http or https address of the receiver',
  },
  events: {
    type: z
      .array(z.enum(EVENT_NAMES, { error: unknownEvent }))
      .max(EVENT_NAMES.length)
      .default([]),
    option: '--event <type...>',
    label: 'Events',
    hint: 'Only events of these types, such as version.published',
    empty: 'events of all types',
    meanings: EVENT_TYPES,
  },
  versions_only: {
    type: z.boolean().default(false),
    option: '--versions-only',
    label: 'Only whole versions',
    hint: 'No events about the parts of an image, such as its platforms and signatures',
    empty: 'events about parts are sent too',
  },
  repository: {
    type: z.string().min(1).max(200).nullable().default(null),
    option: '--repository <key>',
    label: 'Repository',
    hint: 'Only events of this repository, or of those that match a pattern such as npm-*',
    empty: 'events of all repositories',
    names: 'repository',
  },
  project: {
    type: z.string().min(1).max(63).nullable().default(null),
    option: '--project <key>',
    label: 'Project',
    hint: 'Only events of repositories in this project',
    empty: 'events of all projects',
    names: 'project',
  },
  is_enabled: { type: z.boolean().default(true) },
  format: {
    type: z.enum(FORMAT_NAMES).default('cloudevents'),
    option: '--format <format>',
    label: 'Format',
    hint: 'Choose json for GitLab and chat for Slack or Mattermost; github sends a repository_dispatch',
    choices: FORMATS,
  },
  header: {
    type: header.nullable().default(null),
    option: '--header <name>',
    hint: 'A secret header that the receiver demands, such as "Authorization: Bearer …"',
    empty: 'no secret header is sent',
  },
  secret: {
    type: z
      .string()
      .regex(/^whsec_[A-Za-z0-9+/]{32,86}={0,2}$/, 'must be whsec_ and 24 to 64 bytes in base64')
      .optional(),
    hint: 'The secret that signs the requests. Default: a new one',
  },
  may_block: {
    type: z.boolean().default(false),
    option: '--plugin',
    label: 'Its replies may block versions',
    hint: 'The receiver is a plugin, such as a scanner, whose reply may block a version that was published',
    empty: 'its replies are ignored',
  },
} as const satisfies ResourceFields

const shape = z
  .object({
    name: z.string(),
    url: z.string().meta({ description: 'Only administrators see more than the host, since it may be a credential' }),
    events: z.array(z.string()).meta({ description: 'Types of events; empty: all' }),
    versions_only: z.boolean(),
    repository: z.string().nullable(),
    project: z.string().nullable(),
    is_enabled: z.boolean(),
    may_block: z.boolean(),
    format: z.string(),
    header_name: z.string().nullable().meta({ description: 'Name of the secret header that is sent' }),
    old_secret_until: time.nullable().meta({ description: 'Until then the secret before signs, too' }),
    created_at: time,
    failing_since: time.nullable(),
    pause_reason: z.string().nullable().meta({ description: 'Why it was disabled automatically' }),
  })
  .meta({ id: 'Webhook' })

export const webhookWithSecretShape = shape
  .extend({ secret: z.string().meta({ description: 'Signs the requests. Shown only once' }) })
  .meta({ id: 'WebhookWithSecret' })

export type ShownWebhook = z.output<typeof shape>

export const webhookResource = {
  name: 'webhooks',
  noun: 'webhook',
  path: '/webhooks',
  key: 'name',
  fields,
  shape,
  list: z.object({ items: z.array(shape), event_types: z.array(z.object({ type: z.string(), summary: z.string() })) }),
  columns: {
    Name: 'name',
    State: webhookState,
    Events: ({ events }) => events.join(' ') || 'all events',
    Of: ({ repository, project }) => repository ?? project,
    URL: 'url',
  },
  access: { read: 'auditor', change: 'administrator' },
  operations: {
    list: 'Lists webhooks',
    create: {
      summary: 'Creates a webhook, which receives the events that happen from now on. Its secret is shown only once',
      reply: webhookWithSecretShape,
    },
    get: 'Returns a webhook',
    update:
      'Changes a webhook. One that is enabled again continues where it stopped. With another scheme, host or port it loses its secret header, unless that is given again',
    rotate: {
      summary: 'Creates a new secret. For a day, or as long as you say, requests are signed with the old one, too',
      fields: {
        overlap_minutes: {
          type: minutes.default(DAY_MINUTES),
          option: '--overlap <minutes>',
          hint: 'How long the old secret signs, too. 0: it has leaked',
        },
      },
      reply: webhookWithSecretShape,
      audit: 'replace the secret of the webhook {name}',
    },
    delete: 'Removes a webhook and its deliveries',
    test: {
      summary: 'Sends a test event. The result holds the reply of the receiver',
      reply: deliveryResource.shape,
    },
  },
} as const satisfies ListedResource<ShownWebhook>

export function webhookState({ is_enabled, pause_reason, failing_since }: Readonly<Record<string, unknown>>): string {
  if (!is_enabled) return pause_reason ? `paused (${pause_reason})` : 'disabled'
  return failing_since ? `failing since ${failing_since}` : 'enabled'
}

function unknownEvent({ input }: { input?: unknown }): string {
  return `There is no event ${String(input).slice(0, 100)}, the events are ${EVENT_NAMES.join(', ')}`
}
