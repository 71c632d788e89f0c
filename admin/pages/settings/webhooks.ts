/** Webhooks: servers that receive events, and what became of the events that they were sent. */
import type { z } from 'zod'
import {
  deliveryList,
  type deliveryShape,
  deliveryWithEventShape,
  webhookList,
  webhookShape,
  webhookWithSecretShape,
} from '../../../protocol/api/shapes/webhooks.js'
import { copyable } from '../../copy.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { moment, pager, properties, row, table } from '../../table.js'
import { count } from '../../units.js'
import { type AdminPage, adminPath, type FormResult, type PageContext } from '../page.js'

type Webhook = z.output<typeof webhookShape>
type Delivery = z.output<typeof deliveryShape>
type EventTypes = z.output<typeof webhookList>['event_types']

const PER_PAGE = '50'
/** How long the old secret stays valid, in minutes. */
const OVERLAPS = [
  ['1440', 'for a day'],
  ['60', 'for an hour'],
  ['0', 'not at all: it has leaked'],
] as const
const FORMATS: [string, string][] = [
  ['cloudevents', 'CloudEvents'],
  ['json', 'JSON (GitLab)'],
  ['chat', 'Message in a chat (Slack, Mattermost)'],
  ['github', 'GitHub repository_dispatch'],
]
const LOOKS = { waiting: 'pending', delivered: 'online', failed: 'offline' }

const list: AdminPage = {
  path: '/admin/webhooks',
  link: { text: 'Webhooks', for: 'auditor' },
  show: async ({ rest, forms, administers }) => {
    const { items, event_types } = await rest.get(api`/webhooks`, webhookList)
    const rows = items.map((one) =>
      row(
        html`<a href="${adminPath`/webhooks/${one.name}`}">${one.name}</a>`,
        stateOf(one),
        new URL(one.url).host,
        html`<div class="subject">${one.events.join(', ') || 'all'}</div>`,
        originOf(one),
      ),
    )
    return {
      title: 'Webhooks',
      content: html`<p class="note">A webhook tells another server what happens here: a chat, a build server, or a scanner that may block versions.</p>
${table(['Name', 'Status', 'Receiver', 'Events', 'Of'], rows, 'There are no webhooks.')}
${
  administers &&
  html`<section><h2>New webhook</h2>${forms.form('create', { button: 'Create webhook' }, (fields) => [
    fields.text('name', 'Name', { required: true, hint: 'Small letters, digits and hyphens' }),
    webhookFields(fields, event_types),
  ])}</section>`
}`,
    }
  },
  handlers: {
    create: async ({ rest, form }) =>
      secretPage(await rest.send('POST', api`/webhooks`, { name: form.get('name') ?? '', ...draftOf(form) })),
  },
}

const one: AdminPage = {
  path: '/admin/webhooks/{name}',
  show: async (context) => {
    const { rest, params, query, path, administers } = context
    const name = params.name ?? ''
    const webhook = await rest.get(api`/webhooks/${name}`, webhookShape)
    const after = query.get('after')
    const deliveries = await rest.get(api`/webhooks/${name}/deliveries`, deliveryList, {
      limit: PER_PAGE,
      after: after ?? undefined,
    })
    const rows = deliveries.items.map((delivery) =>
      row(
        html`<a href="${adminPath`/webhooks/${name}/deliveries/${delivery.id}`}">${delivery.event_type}</a><div class="subject">${delivery.subject}</div>`,
        html`<span class="state ${LOOKS[delivery.state]}">${delivery.state}</span>`,
        moment(delivery.sent_at ?? delivery.created_at, true),
        count(delivery.attempts, 'attempt'),
        html`<div class="subject">${outcomeOf(delivery)}</div>`,
      ),
    )
    return {
      title: `Webhook ${webhook.name}`,
      content: html`${webhook.pause_reason !== null && html`<p class="problem" role="alert">Paused: ${webhook.pause_reason}. Enable it when the receiver works again; it continues where it stopped.</p>`}
${properties(['Status', stateOf(webhook)], ['Receiver', webhook.url], ['Events', webhook.events.join(', ') || 'all'], ['Of', originOf(webhook)], ['Replies', webhook.may_block ? 'may block versions' : 'are ignored'])}
${administers && actions(webhook, context)}
<section><h2>Deliveries</h2>${table(['Event', 'Status', 'Sent (UTC)', 'Attempts', 'Outcome'], rows, 'No event has been sent yet.')}${pager(path, {}, deliveries, after)}</section>
${administers && (await settings(webhook, context))}`,
    }
  },
  handlers: {
    test: async ({ rest, params }) => {
      const name = params.name ?? ''
      const { id } = deliveryWithEventShape
        .pick({ id: true })
        .parse(await rest.send('POST', api`/webhooks/${name}/test`))
      return { redirect: adminPath`/webhooks/${name}/deliveries/${id}`, notice: 'done' }
    },
    enable: (change) => update(change, { is_enabled: true }),
    disable: (change) => update(change, { is_enabled: false }),
    edit: (change) => update(change, draftOf(change.form)),
    rotate: async ({ rest, params, form }) => {
      const draft = { overlap_minutes: Number(form.get('overlap') ?? OVERLAPS[0][0]) }
      return secretPage(await rest.send('POST', api`/webhooks/${params.name ?? ''}/rotate`, draft))
    },
    remove: async ({ rest, params }) => {
      await rest.send('DELETE', api`/webhooks/${params.name ?? ''}`)
      return { redirect: adminPath`/webhooks`, notice: 'removed' }
    },
  },
}

const delivery: AdminPage = {
  path: '/admin/webhooks/{name}/deliveries/{id}',
  show: async ({ rest, params, forms, administers }) => {
    const { name = '', id = '' } = params
    const found = await rest.get(api`/webhooks/${name}/deliveries/${id}`, deliveryWithEventShape)
    return {
      title: `Delivery of ${found.event_type}`,
      trail: [
        { text: 'Webhooks', path: adminPath`/webhooks` },
        { text: name, path: adminPath`/webhooks/${name}` },
      ],
      content: html`${found.error !== null && html`<p class="problem" role="alert">${found.error}</p>`}
${properties(
  ['Status', html`<span class="state ${LOOKS[found.state]}">${found.state}</span>`],
  ['Reply', found.status ?? 'none'],
  ['Took', found.duration_ms === null ? '—' : `${found.duration_ms} ms`],
  ['Attempts', found.attempts],
  ['Sent (UTC)', moment(found.sent_at, true)],
  ['Next attempt (UTC)', moment(found.next_attempt_at, true)],
  ['About', found.subject],
)}
${administers && html`<div class="actions">${forms.form('send', { button: found.state === 'waiting' ? 'Send now' : 'Send again' })}</div>`}
<section><h2>Event</h2><pre tabindex="0">${readable(found.event)}</pre></section>
<section><h2>Reply</h2>${found.reply ? html`<pre tabindex="0">${found.reply}</pre>` : html`<p class="empty">The receiver has sent no text.</p>`}</section>`,
    }
  },
  handlers: {
    send: async ({ rest, params }) => {
      const { name = '', id = '' } = params
      await rest.send('POST', api`/webhooks/${name}/deliveries/${id}/send`)
      return { redirect: adminPath`/webhooks/${name}/deliveries/${id}`, notice: 'done' }
    },
  },
}

export const webhookPages: readonly AdminPage[] = [list, one, delivery]

function actions({ is_enabled, old_secret_until }: Webhook, { forms }: PageContext): Content {
  const [name, button] = is_enabled ? ['disable', 'Disable'] : ['enable', 'Enable']
  return html`<div class="actions">${forms.form('test', { button: 'Send a test event' })}${forms.form(name, { button })}</div>
<section><h2>Secret</h2>${old_secret_until !== null && html`<p>The old secret signs, too, until ${moment(old_secret_until)} (UTC).</p>`}${forms.form(
    'rotate',
    { button: 'New secret', isMain: false },
    (fields) =>
      fields.select(
        'overlap',
        'The old secret stays valid',
        OVERLAPS.map(([minutes, text]) => [minutes, text]),
      ),
  )}</section>`
}

async function settings(webhook: Webhook, { rest, forms }: PageContext): Promise<Content> {
  const { event_types } = await rest.get(api`/webhooks`, webhookList)
  return html`<section><h2>Change</h2>${forms.form('edit', { button: 'Save' }, (fields) => webhookFields(fields, event_types, webhook))}</section>
<section>${forms.form('remove', { button: 'Remove', danger: 'Remove this webhook' })}</section>`
}

function webhookFields(fields: FieldBuilder, types: EventTypes, now?: Webhook): Content {
  return [
    fields.text('url', 'Receiver', { value: now?.url, required: true, hint: 'http or https address' }),
    fields.text('repository', 'Repository', { value: now?.repository ?? '', hint: 'Key, or a pattern such as npm-*' }),
    fields.text('project', 'Project', { value: now?.project ?? '' }),
    fields.checks(
      'events',
      'Events (all, if none is chosen)',
      types.map(({ type }) => type),
      now?.events,
    ),
    fields.select('format', 'Format', FORMATS, now?.format),
    fields.text('header', 'Secret header', {
      type: 'password',
      hint: now?.header_name
        ? `${now.header_name} is sent. Empty: it stays`
        : 'If needed, such as Authorization: Bearer …',
    }),
    now?.header_name ? fields.check('no_header', `Stop sending ${now.header_name}`) : undefined,
    fields.check('may_block', 'Plugin: its replies may block versions', { on: now?.may_block ?? false }),
  ]
}

function draftOf(form: URLSearchParams): object {
  return {
    url: form.get('url')?.trim() ?? '',
    events: form.getAll('events'),
    repository: filledValue(form, 'repository') ?? null,
    project: filledValue(form, 'project') ?? null,
    may_block: form.has('may_block'),
    format: form.get('format') ?? undefined,
    header: form.has('no_header') ? null : filledValue(form, 'header'),
  }
}

async function update(
  { rest, params }: Parameters<NonNullable<AdminPage['handlers']>[string]>[0],
  changes: object,
): Promise<FormResult> {
  const name = params.name ?? ''
  await rest.send('PATCH', api`/webhooks/${name}`, changes)
  return { redirect: adminPath`/webhooks/${name}`, notice: 'saved' }
}

function secretPage(made: unknown): FormResult {
  const { name, secret, old_secret_until } = webhookWithSecretShape.parse(made)
  return {
    title: 'Secret of the webhook',
    show: html`<section class="entry"><h1>Secret of ${name}</h1>
<p>The receiver verifies requests with this secret. It is shown only once: copy it now.</p>
${copyable(secret, 'Secret', true)}
${old_secret_until !== null && html`<p>The old secret stays valid until ${moment(old_secret_until)} (UTC). If it has leaked, create another one that replaces it at once.</p>`}
<p><a class="way" href="${adminPath`/webhooks/${name}`}">I have copied it</a></p></section>`,
  }
}

function stateOf({ is_enabled, failing_since, pause_reason }: Webhook): Content {
  if (!is_enabled)
    return html`<span class="state ${pause_reason !== null && 'offline'}">${pause_reason === null ? 'disabled' : 'paused'}</span>`
  if (failing_since === null) return html`<span class="state online">enabled</span>`
  return html`<span class="state offline">failing</span> since ${moment(failing_since)}`
}

function originOf({ repository, project }: Webhook): string {
  const parts = [repository === null ? '' : `repository ${repository}`, project === null ? '' : `project ${project}`]
  return parts.filter(Boolean).join(', ') || 'everything'
}

function outcomeOf({ error, status, duration_ms }: Delivery): string {
  if (error !== null) return error
  return status === null ? '' : `${status} after ${duration_ms} ms`
}

function readable(json: string): string {
  return JSON.stringify(JSON.parse(json), null, 2)
}
