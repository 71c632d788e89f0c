/** Webhooks: servers that receive events, and what became of the events that they were sent. */
import { type ShownWebhook, webhookResource, webhookWithSecretShape } from '../../../protocol/rest/resources/webhook.js'
import { deliveryResource, type ListedDelivery } from '../../../protocol/rest/resources/webhook-delivery.js'
import { copyable } from '../../copy.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, moment, numbers, pager, properties, row, table } from '../../table.js'
import { type AdminPage, adminPath, type FormResult, type PageContext } from '../page.js'
import { handlerOf, listPage } from '../resource-pages.js'
import { effectOf, sendWebhook, subjectOf, webhookFields } from './webhook-form.js'

const PER_PAGE = '50'
/** How long the old secret stays valid, in minutes. */
const OVERLAPS = [
  ['1440', 'for a day'],
  ['60', 'for an hour'],
  ['0', 'not at all: it has leaked'],
] as const
const LOOKS = { waiting: 'pending', delivered: 'online', failed: 'offline' }

const list = listPage(webhookResource, {
  purpose: 'A webhook tells a chat, a build server or a scanner what happens here.',
  cells: {
    State: (webhook, { nowMs }) => stateOf(webhook, nowMs),
    Events: (webhook) => html`<div class="subject">Sends ${subjectOf(webhook)} to ${new URL(webhook.url).host}</div>`,
    Of: null,
    // The whole address may be a credential.
    URL: null,
  },
  controls: (builder, context) => webhookFields(builder, context),
  effects: { create: effectOf },
  create: async (submission) =>
    secretPage(await sendWebhook(submission, (draft) => submission.rest.send('POST', api`/webhooks`, draft))),
})

const one: AdminPage = {
  path: '/admin/webhooks/{name}',
  show: async (context) => {
    const { rest, params, query, path, administers, nowMs } = context
    const name = params.name ?? ''
    const webhook = await rest.get(api`/webhooks/${name}`, webhookResource.shape)
    const after = query.get('after')
    const deliveries = await rest.get(api`/webhooks/${name}/deliveries`, deliveryResource.list, {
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
${administers && [actions(webhook, context), settings(webhook, context)]}
<section><h2>Deliveries</h2>${table(['Event', 'Status', 'Sent', numbers('Attempts'), 'Outcome'], rows, 'No event has been sent yet.')}${pager(path, {}, deliveries, after)}</section>`,
    }
  },
  effects: { edit: effectOf },
  handlers: {
    test: async ({ rest, params }) => {
      const name = params.name ?? ''
      const { id } = deliveryResource.shape.parse(await rest.send('POST', api`/webhooks/${name}/test`))
      return { redirect: adminPath`/webhooks/${name}/deliveries/${id}`, notice: 'Sent a test event.' }
    },
    enable: handlerOf(webhookResource, 'update', {
      body: () => ({ is_enabled: true }),
      notice: 'Enabled the webhook {name}.',
    }),
    disable: handlerOf(webhookResource, 'update', {
      body: () => ({ is_enabled: false }),
      notice: 'Disabled the webhook {name}.',
    }),
    edit: (change) =>
      sendWebhook(change, (draft) => handlerOf(webhookResource, 'update', { body: () => draft })(change)),
    rotate: async ({ rest, params, form }) => {
      const draft = { overlap_minutes: Number(form.get('overlap') ?? OVERLAPS[0][0]) }
      return secretPage(await rest.send('POST', api`/webhooks/${params.name ?? ''}/rotate`, draft))
    },
    remove: handlerOf(webhookResource, 'delete'),
  },
}

const delivery: AdminPage = {
  path: '/admin/webhooks/{name}/deliveries/{id}',
  show: async ({ rest, params, forms, administers }) => {
    const { name = '', id = '' } = params
    const found = await rest.get(api`/webhooks/${name}/deliveries/${id}`, deliveryResource.shape)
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

function actions({ is_enabled, old_secret_until }: ShownWebhook, { forms }: PageContext): Content {
  const [name, button] = is_enabled ? ['disable', 'Disable'] : ['enable', 'Enable']
  return html`${old_secret_until !== null && html`<p class="notice">The old secret signs, too, until ${moment(old_secret_until)}.</p>`}
<div class="actions">${forms.form('test', { button: 'Send a test event' })}${forms.form(name, { button })}</div>`
}

function settings(webhook: ShownWebhook, context: PageContext): Content {
  const { forms } = context
  return html`<section>${[
    forms.form('edit', { button: 'Save', closed: 'Edit this webhook' }, (fields) =>
      webhookFields(fields, context, webhook),
    ),
    forms.form('rotate', { button: 'New secret', closed: 'Rotate the secret' }, (fields) =>
      fields.radios('overlap', 'The old secret stays valid', OVERLAPS),
    ),
    forms.form('remove', { button: 'Remove', danger: 'Remove this webhook' }),
  ]}</section>`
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

function stateOf({ is_enabled, failing_since, pause_reason }: ShownWebhook, nowMs: number): Content {
  if (!is_enabled)
    return html`<span class="state ${pause_reason !== null && 'offline'}">${pause_reason === null ? 'disabled' : 'paused'}</span>`
  if (failing_since === null) return html`<span class="state online">enabled</span>`
  return html`<span class="state offline">failing</span> <small>first ${ago(failing_since, nowMs)}</small>`
}

function outcomeOf({ error, status, duration_ms }: ListedDelivery): string {
  if (error !== null) return error
  return status === null ? '' : `${status} after ${duration_ms} ms`
}

function readable(json: string): string {
  return JSON.stringify(JSON.parse(json), null, 2)
}
