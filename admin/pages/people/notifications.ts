/** Notifications: what the visitor, their groups and their channels are told about, and the form that adds to that. */
import type { z } from 'zod'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { repositoryShape } from '../../../protocol/rest/shapes/records.js'
import { subscriptionList, subscriptionShape, testMessageShape } from '../../../protocol/rest/shapes/subscriptions.js'
import type { FieldBuilder, FieldChoice } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { pager, row, table } from '../../table.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { NEW_NOTIFICATION } from './notification-link.js'

type ListedSubscription = z.output<typeof subscriptionShape>

const PATH = '/admin/notifications'
const CHATS: Readonly<Record<string, string>> = { slack: 'Slack', teams: 'Teams', mattermost: 'Mattermost' }
const ABOUT_RULES = ['version.affected', 'version.held', 'version.rejected', 'version.released', 'version.blocked']
const HOURS = Array.from({ length: 24 }, (_, hour) => hour)

const list: AdminPage = {
  path: PATH,
  link: { text: 'Notifications', for: 'user' },
  show: async (context) => {
    const { rest, query, forms, audits } = context
    const show = ['all', 'failing'].find((one) => one === query.get('show'))
    const after = query.get('after')
    const found = await rest.get(api`/subscriptions`, subscriptionList, { show, after: after ?? undefined })
    const when = new Map(found.event_types.map((one) => [one.type, one.when]))
    const rows = found.items.map((one) =>
      row(
        subjectLink(one),
        one.events.map((type) => when.get(type) ?? type).join('; '),
        html`${targetOf(one, context.visitor.principal.name)}, ${paceOf(one.daily_at)}`,
        one.has_left ? 'You have left it' : one.problem === null ? 'Active' : html`<strong>${one.problem}</strong>`,
        buttons(one, context),
      ),
    )
    const empty = 'There are none. The button “Tell me when …” on the page of a package or a repository adds one.'
    const other = show
      ? html`<a href="${PATH}">Show only yours</a>`
      : html`<a href="${PATH}?show=all">${audits ? 'Show everybody’s' : 'Show also those of repositories that you administer'}</a>`
    return {
      title: show === 'failing' ? 'Notifications that fail' : 'Notifications',
      create: { text: 'Tell me when …', path: NEW_NOTIFICATION },
      content: html`${table(['About', 'When', 'Sent to', 'State', ''], rows, empty)}${pager(PATH, { show }, found, after)}
<p>${other}</p>${forms.form('test', { button: 'Send me a test mail' })}`,
    }
  },
  handlers: {
    test: async ({ rest, of }) => {
      const { sent_to } = testMessageShape.parse(await rest.send('POST', api`/test-messages`, of ? { id: of } : {}))
      return { redirect: PATH, notice: `Sent a test message to ${sent_to}.` }
    },
    end: async ({ rest, of }) => {
      await rest.send('DELETE', api`/subscriptions/${of}`)
      return { redirect: PATH, notice: 'Ended the notification.' }
    },
    leave: (submission) => setLeft(submission, true),
    rejoin: (submission) => setLeft(submission, false),
  },
}

/** An administrator can mend both causes: a missing address, and a missing mail server. */
function remedies({ name, user }: Principal): Content {
  return html`${user?.email === '' && html` <a href="${adminPath`/users/${name}`}">Add your e-mail address</a>.`} <a href="/docs/operating/messages#setting-up-mail-and-channels">How to set up mail</a>.`
}

const creation: AdminPage = {
  path: NEW_NOTIFICATION,
  show: async ({ rest, query, forms, configures, administers, visitor }) => {
    const { event_types, mail_problem } = await rest.get(api`/subscriptions`, subscriptionList, { limit: '1' })
    const [repository, name] = [filledValue(query, 'repository'), filledValue(query, 'package')]
    const known = repository && (await rest.get(api`/repositories/${repository}`, repositoryShape))
    // An upstream's publishes cause no notifications.
    const isRemote = known && known.repo_type === 'remote'
    const isOffered = (type: string) =>
      type === 'repository.changed'
        ? !name && (!known || known.blocked !== undefined)
        : !isRemote || ABOUT_RULES.includes(type)
    const choices = event_types.filter(({ type }) => isOffered(type)).map(({ type, when }): FieldChoice => [type, when])
    const chosen = isRemote || query.get('about') === 'rules' ? ABOUT_RULES : ['version.published']
    const paces = HOURS.map((hour): FieldChoice => [String(hour), paceOf(hour)])
    const content = forms.form('create', { button: 'Subscribe', query: Object.fromEntries(query) }, (fields) => [
      fields.choose('repository', 'Repository', 'repository', { value: repository, required: true }),
      fields.choose('package', 'Package', 'package', {
        value: name,
        within: 'repository',
        hint: 'Empty: all packages',
      }),
      fields.checks('events', 'Tell me when', choices, chosen),
      fields.select('daily_at', 'How often', [['', paceOf(null)], ...paces]),
      mail_problem === null
        ? html`<p class="note">You are told by e-mail.</p>`
        : html`<p class="notice">You cannot be told by e-mail. ${mail_problem}.${administers && remedies(visitor.principal)}</p>`,
      (!repository || configures(repository)) &&
        fields.more('Tell Slack, Teams, Mattermost or a group instead', targetFields(fields), mail_problem !== null),
    ])
    return { title: 'Tell me when …', trail: [{ text: 'Notifications', path: PATH }], content }
  },
  handlers: {
    create: async ({ rest, form, visitor }) => {
      const hour = filledValue(form, 'daily_at')
      const texts = ['repository', 'package', 'to', 'group', 'url'].map((name) => [name, filledValue(form, name)])
      const body = { ...Object.fromEntries(texts), events: form.getAll('events'), daily_at: hour && Number(hour) }
      const made = subscriptionShape.parse(await rest.send('POST', api`/subscriptions`, body))
      const notice = `Messages about ${subjectOf(made)} will be sent to ${targetOf(made, visitor.principal.name)}, ${paceOf(made.daily_at)}.`
      return { redirect: PATH, notice }
    },
  },
}

export const notificationPages: readonly AdminPage[] = [list, creation]

function targetFields(fields: FieldBuilder): Content {
  return [
    fields.select('to', 'Send to', [
      ['me', 'Me, by e-mail'],
      ['group', 'A group, by e-mail'],
      ...Object.entries(CHATS),
    ]),
    fields.choose('group', 'Group', 'group', {
      hint: 'Only for a group. Each member hears only of what they may read',
    }),
    fields.text('url', 'Incoming webhook of the channel', {
      type: 'password',
      hint: 'Only for a chat. Everybody in the channel hears of what you may read. The address is never shown again',
    }),
  ]
}

function buttons(one: ListedSubscription, { forms }: PageContext): Content {
  const form = (name: string, button: string) =>
    forms.form(name, { button, of: one.id, label: `${button} the notification about ${subjectOf(one)}` })
  return [
    one.may_end && one.host !== null && form('test', 'Test'),
    one.has_left !== null && (one.has_left ? form('rejoin', 'Rejoin') : form('leave', 'Leave')),
    one.may_end && form('end', 'End'),
  ]
}

async function setLeft({ rest, of }: FormSubmission, has_left: boolean): Promise<FormResult> {
  const changed = subscriptionShape.parse(await rest.send('PATCH', api`/subscriptions/${of}`, { has_left }))
  const notice = `You ${has_left ? 'no longer get' : 'get'} the messages of ${changed.group} about ${subjectOf(changed)}.`
  return { redirect: PATH, notice }
}

function subjectOf({ repository, package: name }: ListedSubscription): string {
  return name === null ? repository : `${name} in ${repository}`
}

function subjectLink(one: ListedSubscription): Content {
  const page = one.package === null ? address.repository(one.repository) : address.package(one.repository, one.package)
  return html`<a href="${page}">${subjectOf(one)}</a>`
}

function targetOf({ to, owner, group, host }: ListedSubscription, visitor: string): string {
  if (to === 'me') return owner === visitor ? 'you' : owner
  return to === 'group' ? `the group ${group}` : `${CHATS[to] ?? to} at ${host}`
}

function paceOf(hour: number | null): string {
  return hour === null ? 'at once' : `daily at ${hour}:00 UTC`
}
