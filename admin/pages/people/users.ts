/** Users: their accounts, groups, machines, tokens and passkeys, and the ways to suspend or remove them. */

import type { z } from 'zod'
import { grantList } from '../../../protocol/rest/shapes/grants.js'
import { personalMachineList } from '../../../protocol/rest/shapes/machines.js'
import { passkeyList } from '../../../protocol/rest/shapes/passkeys.js'
import { tokenList, userList, userShape } from '../../../protocol/rest/shapes/records.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, listing, pager, row, table } from '../../table.js'
import { count } from '../../units.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { grantCreation, grantEffects, grantHandlers } from './grant-form.js'
import { grantSentences } from './grant-list.js'
import { machineTable, revokeMachine } from './machines.js'
import { rightsOf } from './rights.js'
import { tokenTable } from './tokens.js'

type User = z.output<typeof userShape>

const GROUPS_SHOWN = 4
const ADMINISTRATOR = 'May do everything, in all repositories'

const list: AdminPage = {
  path: '/admin/users',
  link: { text: 'Users', for: 'auditor' },
  show: async ({ rest, query, forms, path, administers }) => {
    const [prefix, after] = [query.get('prefix') ?? undefined, query.get('after')]
    const users = await rest.get(api`/users`, userList, { prefix, after: after ?? undefined })
    const chosen = administers && users.items.length > 1 ? forms.selection('suspend', 'Suspend', { prefix }) : undefined
    const rows = users.items.map((user) => userRow(user, chosen?.box(user.username, user.username)))
    return {
      title: 'Users',
      ...(administers && {
        create: { text: 'New user', form: forms.form('create', { button: 'Create user' }, newUserFields) },
      }),
      content: html`${forms.filterForm('Find', query, (fields) => fields.text('prefix', 'User name begins with'))}
${listing(table(['User', 'E-mail', 'Groups', 'Status'], rows, 'No matching users.'), chosen?.form, pager(path, { prefix }, users, after))}`,
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const username = filledValue(form, 'username') ?? ''
      // Passwords are not trimmed, since they may begin with a space.
      const password = form.get('password') || undefined
      const email = filledValue(form, 'email')
      await rest.send('POST', api`/users`, { username, email, password, is_admin: form.has('admin') })
      return { redirect: adminPath`/users/${username}`, notice: `Created the user ${username}.` }
    },
    suspend: async ({ rest, form, chosen }) => {
      await chosen((name) => rest.send('PATCH', api`/users/${name}`, { is_disabled: true }))
      return { redirect: adminPath`/users`, notice: `Suspended ${form.getAll('of').join(', ')}.` }
    },
  },
}

const one: AdminPage = {
  path: '/admin/users/{name}',
  show: async (context) => {
    const { rest, params, query, path, administers } = context
    const user = await rest.get(api`/users/${params.name ?? ''}`, userShape)
    const after = query.get('after')
    const tokens = await rest.find(api`/users/${user.username}/tokens`, tokenList, { after: after ?? undefined })
    const machines = await rest.find(api`/users/${user.username}/machines`, personalMachineList)
    const passkeys = await rest.find(api`/users/${user.username}/passkeys`, passkeyList)
    return {
      title: user.username,
      ...grantCreation(context, { who: `user ${user.username}` }),
      content: html`${userFacts(user, context)}
<section><h2>Rights</h2>${await userRights(user, context)}</section>
<section><h2>Groups</h2>${groupTable(user, context)}</section>
${machines && machines.items.length > 0 && html`<section><h2>Machines</h2>${machineTable(machines.items, context)}</section>`}
${tokens && html`<section><h2>Tokens</h2>${tokenTable(tokens.items, context)}${pager(path, {}, tokens, after)}</section>`}
${passkeys && passkeys.items.length > 0 && html`<section><h2>Passkeys</h2>${passkeyTable(passkeys.items, context)}</section>`}
${administers && html`<section><h2>Account</h2>${accountForms(user, context)}</section>`}`,
    }
  },
  effects: grantEffects,
  handlers: {
    ...grantHandlers(({ name = '' }) => adminPath`/users/${name}`),
    edit: userChange(async ({ rest, form }, name) => {
      await rest.send('PATCH', api`/users/${name}`, { email: form.get('email') ?? '', is_admin: form.has('admin') })
      return `Saved the account of ${name}.`
    }),
    join: userChange(async ({ rest, form }, name) => {
      const group = filledValue(form, 'group') ?? ''
      await rest.send('PUT', api`/groups/${group}/members/${name}`)
      return `Added ${name} to the group ${group}.`
    }),
    leave: userChange(async ({ rest, of }, name) => {
      await rest.send('DELETE', api`/groups/${of}/members/${name}`)
      return `Removed ${name} from the group ${of}.`
    }),
    suspend: userChange(async ({ rest }, name) => {
      await rest.send('PATCH', api`/users/${name}`, { is_disabled: true })
      return `Suspended ${name}, who can no longer log in or use a token.`
    }),
    activate: userChange(async ({ rest }, name) => {
      await rest.send('PATCH', api`/users/${name}`, { is_disabled: false })
      return `Activated ${name}.`
    }),
    password: userChange(async ({ rest, form }, name) => {
      await rest.send('PUT', api`/users/${name}/password`, { password: form.get('password') ?? '' })
      return `Set a new password for ${name}.`
    }),
    sessions: userChange(async ({ rest }, name) => {
      await rest.send('DELETE', api`/users/${name}/sessions`)
      return `Ended all sessions of ${name}. Tokens stay valid.`
    }),
    factor: userChange(async ({ rest }, name) => {
      await rest.send('DELETE', api`/users/${name}/second-factor`)
      return `Removed the second factor of ${name}.`
    }),
    revoke: userChange(async ({ rest, form, chosen }, name) => {
      await chosen((id) => rest.send('DELETE', api`/auth/tokens/${id}`))
      return `Revoked ${count(form.getAll('of').length, 'token')} of ${name}.`
    }),
    machine: userChange(revokeMachine),
    passkey: userChange(async ({ rest, of }, name) => {
      await rest.send('DELETE', api`/users/${name}/passkeys/${of}`)
      return `Removed a passkey of ${name}.`
    }),
    remove: async ({ rest, params: { name = '' } }) => {
      await rest.send('DELETE', api`/users/${name}`)
      return { redirect: adminPath`/users`, notice: `Removed the user ${name}.` }
    },
  },
}

export const userPages: readonly AdminPage[] = [list, one]

/** A handler that leads back to the user's page. `change` returns the sentence that says what it has done. */
function userChange(change: (submission: FormSubmission, name: string) => Promise<string>) {
  return async (submission: FormSubmission): Promise<FormResult> => {
    const name = submission.params.name ?? ''
    return { redirect: adminPath`/users/${name}`, notice: await change(submission, name) }
  }
}

function newUserFields(fields: FieldBuilder): Content {
  return [
    fields.text('username', 'User name', { required: true }),
    fields.text('email', 'E-mail', { type: 'email' }),
    fields.text('password', 'Password', {
      type: 'password',
      hint: 'Empty: the user logs in through an identity provider, or with a token',
    }),
    fields.check('admin', 'Administrator', { hint: ADMINISTRATOR }),
  ]
}

function userRow(user: User, box: Content) {
  const { username, email, groups } = user
  const kind = kindOf(user)
  return row(
    html`<span class="picked">${box}<a href="${adminPath`/users/${username}`}">${username}</a></span>${kind !== 'user' && html` <span class="tag">${kind}</span>`}`,
    email || '—',
    groups.slice(0, GROUPS_SHOWN).join(', ') + (groups.length > GROUPS_SHOWN ? ' …' : '') || '—',
    state(user),
  )
}

function userFacts(user: User, { audits, nowMs }: PageContext): Content {
  const activity = audits && html`<a href="${adminPath`/audit?username=${user.username}`}">Activity</a>`
  const facts = [state(user), kindOf(user), user.email, html`created ${ago(user.created_at, nowMs)}`, activity]
  return html`<p class="account-facts">${facts.filter(Boolean).map((fact) => html`<span>${fact}</span> `)}</p>`
}

function kindOf({ is_admin, project }: User): string {
  if (project !== undefined) return `service account of ${project}`
  return is_admin ? 'administrator' : 'user'
}

function state({ is_disabled }: User): Content {
  return html`<span class="state ${is_disabled ? 'offline' : 'online'}">${is_disabled ? 'suspended' : 'active'}</span>`
}

/** The user's own grants, which can be removed here, and then the rights that come from elsewhere. */
async function userRights({ username }: User, context: PageContext): Promise<Content> {
  const query = { user: username, limit: '1000' }
  const own = context.audits ? (await context.rest.get(api`/grants`, grantList, query)).items : []
  const others = await rightsOf(
    username,
    context,
    own.map(({ id }) => id),
  )
  return [(own.length > 0 || !others) && grantSentences(own, context, `${username} has no rights yet.`), others]
}

function groupTable({ username, groups }: User, { forms, administers, audits }: PageContext): Content {
  const rows = groups.map((group) =>
    row(
      audits ? html`<a href="${adminPath`/groups/${group}`}">${group}</a>` : group,
      administers && forms.form('leave', { button: 'Remove', of: group, label: `Remove ${username} from ${group}` }),
    ),
  )
  return [
    table(['Group', ''], rows, `${username} is in no group.`),
    administers &&
      forms.form('join', { button: 'Add to group', closed: 'Add to a group' }, (fields) =>
        fields.choose('group', 'Group', 'group', { required: true }),
      ),
  ]
}

function accountForms(user: User, { forms }: PageContext): Content {
  const { username, email, is_admin, is_disabled } = user
  const isPerson = user.project === undefined
  return [
    html`<div class="actions">${user.project !== undefined && html`<a class="way" href="${adminPath`/projects/${user.project}/service-accounts/${username}`}">Create or replace its tokens</a>`}${is_disabled ? forms.form('activate', { button: 'Activate' }) : forms.form('suspend', { button: 'Suspend' })}${forms.form('sessions', { button: 'End all sessions' })}</div>`,
    forms.form('edit', { button: 'Save', closed: 'Edit the account' }, (fields) => [
      fields.text('email', 'E-mail', { type: 'email', value: email }),
      isPerson && fields.check('admin', 'Administrator', { on: is_admin, hint: ADMINISTRATOR }),
    ]),
    isPerson && [
      forms.form('password', { button: 'Set password', closed: 'Set a new password' }, (fields) =>
        fields.text('password', 'New password', { type: 'password', required: true, hint: 'Ends all sessions' }),
      ),
      forms.form('factor', { button: 'Remove second factor', danger: 'Remove a lost second factor' }),
    ],
    forms.form('remove', { button: `Remove ${username}`, danger: 'Remove this user, with tokens and rights' }),
  ]
}

function passkeyTable(
  items: z.output<typeof passkeyList>['items'],
  { forms, administers, nowMs }: PageContext,
): Content {
  const rows = items.map(({ id, name, created_at, last_used_at }) =>
    row(
      name,
      ago(created_at, nowMs),
      ago(last_used_at, nowMs),
      administers && forms.form('passkey', { button: 'Remove', of: id, label: `Remove passkey ${name}` }),
    ),
  )
  return table(['Passkey', 'Created', 'Last used', ''], rows, '')
}
