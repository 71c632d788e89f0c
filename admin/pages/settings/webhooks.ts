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
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, moment, numbers, pager, properties, row, table } from '../../table.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { effectOf, sendWebhook, subjectOf, webhookFields } from './webhook-form.js'

type Webhook = z.output<typeof webhookShape>
type Delivery = z.output<typeof deliveryShape>

const PER_PAGE = '50'
/** How long the old secret stays valid, in minutes. */
const OVERLAPS = [
  ['1440', 'for a day'],
  ['60', 'for an hour'],
  ['0', 'not at all: it has leaked'],
] as const
const LOOKS = { waiting: 'pending', delivered: 'online', failed: 'offline' }

const list: AdminPage = {
  path: '/admin/webhooks',
  link: { text: 'Webhooks', for: 'auditor' },
  show: async (context) => {
    const { rest, forms, administers, nowMs } = context
    const { items, event_types } = await rest.get(api`/webhooks`, webhookList)
    const rows = items.map((one) =>
      row(
        html`<a href="${adminPath`/webhooks/${one.name}`}">${one.name}</a>`,
        stateOf(one, nowMs),
        html`<div class="subject">Sends ${subjectOf(one)} to ${new URL(one.url).host}</div>`,
      ),
    )
    const form = forms.form('create', { button: 'Create webhook' }, (fields) => [
      fields.text('name', 'Name', { required: true, hint: 'Small letters, digits and hyphens' }),
      webhookFields(fields, context, event_types),
    ])
    return {
      title: 'Webhooks',
      ...(administers && { create: { text: 'New webhook', form } }),
      content: table(
        ['Webhook', 'Status', 'What it does'],
        rows,
        'There are no webhooks. A webhook tells a chat, a build server or a scanner what happens here.',
      ),
    }
  },
  effects: { create: effectOf },
  handlers: {
    create: async (submission) => {
      const name = filledValue(submission.form, 'name') ?? ''
      const create = (draft: object) => submission.rest.send('POST', api`/webhooks`, { name, ...draft })
      return secretPage(await sendWebhook(submission, create))
    },
  },
}

const one: AdminPage = {
  path: '/admin/webhooks/{name}',
  show: async (context) => {
    const { rest, params, query, path, administers, nowMs } = context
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
        ago(delivery.sent_at ?? delivery.created_at, nowMs),
        delivery.attempts,
        html`<div class="subject">${outcomeOf(delivery)}</div>`,
      ),
    )
    return {
      title: `Webhook ${webhook.name}`,
      content: html`${webhook.pause_reason !== null && html`<p class="problem" role="alert">Paused: ${webhook.pause_reason}. Enable it when the receiver works again; it continues where it stopped.</p>`}
<p>${stateOf(webhook, nowMs)}</p><p>Sends ${subjectOf(webhook)} to <code>${webhook.url}</code>.${webhook.may_block && ' Replies may block versions.'}</p>
${administers && [actions(webhook, context), await settings(webhook, context)]}
<section><h2>Deliveries</h2>${table(['Event', 'Status', 'Sent', numbers('Attempts'), 'Outcome'], rows, 'No event has been sent yet.')}${pager(path, {}, deliveries, after)}</section>`,
    }
  },
  effects: { edit: effectOf },
  handlers: {
    test: async ({ rest, params }) => {
      const name = params.name ?? ''
      const { id } = deliveryWithEventShape
        .pick({ id: true })
        .parse(await rest.send('POST', api`/webhooks/${name}/test`))
      return { redirect: adminPath`/webhooks/${name}/deliveries/${id}`, notice: 'Sent a test event.' }
    },
    enable: (change) => update(change, { is_enabled: true }, 'Enabled'),
    disable: (change) => update(change, { is_enabled: false }, 'Disabled'),
    edit: (change) => sendWebhook(change, (draft) => update(change, draft, 'Saved')),
    rotate: async ({ rest, params, form }) => {
      const draft = { overlap_minutes: Number(form.get('overlap') ?? OVERLAPS[0][0]) }
      return secretPage(await rest.send('POST', api`/webhooks/${params.name ?? ''}/rotate`, draft))
    },
    remove: async ({ rest, params }) => {
      await rest.send('DELETE', api`/webhooks/${params.name ?? ''}`)
      return { redirect: adminPath`/webhooks`, notice: `Removed the webhook ${params.name}.` }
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
  ['Took', found.duration_ms === null ? '—' : `${found.duration_ms}\u00a0ms`],
  ['Attempts', found.attempts],
  ['Sent', moment(found.sent_at, true)],
  ['Next attempt', moment(found.next_attempt_at, true)],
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
      return { redirect: adminPath`/webhooks/${name}/deliveries/${id}`, notice: 'Sent the event.' }
    },
  },
}

export const webhookPages: readonly AdminPage[] = [list, one, delivery]

function actions({ is_enabled, old_secret_until }: Webhook, { forms }: PageContext): Content {
  const [name, button] = is_enabled ? ['disable', 'Disable'] : ['enable', 'Enable']
  return html`${old_secret_until !== null && html`<p class="notice">The old secret signs, too, until ${moment(old_secret_until)}.</p>`}
<div class="actions">${forms.form('test', { button: 'Send a test event' })}${forms.form(name, { button })}</div>`
}

async function settings(webhook: Webhook, context: PageContext): Promise<Content> {
  const { rest, forms } = context
  const { event_types } = await rest.get(api`/webhooks`, webhookList)
  return html`<section>${[
    forms.form('edit', { button: 'Save', closed: 'Edit this webhook' }, (fields) =>
      webhookFields(fields, context, event_types, webhook),
    ),
    forms.form('rotate', { button: 'New secret', closed: 'Rotate the secret' }, (fields) =>
      fields.radios('overlap', 'The old secret stays valid', OVERLAPS),
    ),
    forms.form('remove', { button: 'Remove', danger: 'Remove this webhook' }),
  ]}</section>`
}

async function update({ rest, params }: FormSubmission, changes: object, done: string): Promise<FormResult> {
  const name = params.name ?? ''
  await rest.send('PATCH', api`/webhooks/${name}`, changes)
  return { redirect: adminPath`/webhooks/${name}`, notice: `${done} the webhook ${name}.` }
}

function secretPage(made: unknown): FormResult {
  const { name, secret, old_secret_until } = webhookWithSecretShape.parse(made)
  return {
    title: 'Secret of the webhook',
    show: html`<section class="entry"><h1>Secret of ${name}</h1>
<p>The receiver verifies requests with this secret. It is shown only once: copy it now.</p>
${copyable(secret, 'Secret', true)}
${old_secret_until !== null && html`<p>The old secret stays valid until ${moment(old_secret_until)}. If it has leaked, create another one that replaces it at once.</p>`}
<p><a class="way" href="${adminPath`/webhooks/${name}`}">I have copied it</a></p></section>`,
  }
}

function stateOf({ is_enabled, failing_since, pause_reason }: Webhook, nowMs: number): Content {
  if (!is_enabled)
    return html`<span class="state ${pause_reason !== null && 'offline'}">${pause_reason === null ? 'disabled' : 'paused'}</span>`
  if (failing_since === null) return html`<span class="state online">enabled</span>`
  return html`<span class="state offline">failing</span> <small>first ${ago(failing_since, nowMs)}</small>`
}

function outcomeOf({ error, status, duration_ms }: Delivery): string {
  if (error !== null) return error
  return status === null ? '' : `${status} after ${duration_ms} ms`
}

function readable(json: string): string {
  return JSON.stringify(JSON.parse(json), null, 2)
}
