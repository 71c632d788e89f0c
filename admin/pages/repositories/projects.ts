/** Projects: their quota, their members and their service accounts. */
import type { z } from 'zod'
import { roleResource } from '../../../protocol/rest/resources/role.js'
import { projectList, projectShape } from '../../../protocol/rest/shapes/projects.js'
import { userList } from '../../../protocol/rest/shapes/records.js'
import type { FieldChoice } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api, type RestClient } from '../../rest.js'
import { ago, numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type FormResult, type FormSubmission, type PageContext } from '../page.js'
import { quotaBar, quotaEffect, quotaField, quotaOf } from './quota.js'
import { closed } from './sections.js'
import { serviceAccountPage } from './service-account.js'

type Project = z.output<typeof projectShape>

/** The list of projects names this many repositories of each. */
const LISTED = 5

const list: AdminPage = {
  path: '/admin/projects',
  link: { text: 'Projects', for: 'user' },
  show: async ({ rest, query, path, forms, administers }) => {
    const after = query.get('after')
    const projects = await rest.get(api`/projects`, projectList, { after: after ?? undefined })
    const rows = projects.items.map(({ key, name, members, repositories, quota_bytes }) =>
      row(
        html`<a href="${adminPath`/projects/${key}`}">${key}</a>${name !== key && html` <small>${name}</small>`}`,
        repositoryLinks(repositories, LISTED),
        members.length,
        quota_bytes === null ? '—' : bytes(quota_bytes),
      ),
    )
    const form = () =>
      forms.form('create', { button: 'Create project' }, (fields) => [
        fields.text('key', 'Key', { required: true, hint: 'A short name for addresses and commands, such as shop' }),
        fields.text('description', 'Description'),
        quotaField(fields),
        fields.more('More', fields.text('name', 'Name', { hint: 'Shown in place of the key' })),
      ])
    return {
      title: 'Projects',
      ...(administers && { create: { text: 'New project', form: form() } }),
      content: html`<p class="note">A project gives a team its roles in several repositories, with one quota for all of them.</p>
${table(['Project', 'Repositories', numbers('Members'), numbers('Quota')], rows, 'No projects are visible to you.')}${pager(path, {}, projects, after)}`,
    }
  },
  effects: { create: quotaEffect },
  handlers: {
    create: async ({ rest, form }) => {
      const key = form.get('key') ?? ''
      const [name, description] = [filledValue(form, 'name'), filledValue(form, 'description')]
      await rest.send('POST', api`/projects`, { key, name, description, quota_bytes: quotaOf(form) })
      return { redirect: adminPath`/projects/${key}`, notice: `Created the project ${key}.` }
    },
  },
}

const one: AdminPage = {
  path: '/admin/projects/{key}',
  show: async (context) => {
    const { rest, params, query, manages } = context
    const known = await rest.get(api`/projects/${params.key ?? ''}`, projectShape)
    const after = query.get('after')
    const path = api`/projects/${known.key}/service-accounts`
    const owned = await rest.get(path, userList, { after: after ?? undefined })
    const roles = manages(known.key) ? await roleChoices(context) : undefined
    return {
      title: `Project ${known.name}`,
      content: html`${known.description !== '' && html`<p>${known.description}</p>`}
<section class="figures"><div><h2>Repositories</h2>${known.repositories.length > 0 ? repositoryLinks(known.repositories) : 'None yet. A repository joins a project in its settings.'}</div>
<div><h2>Storage</h2>${quotaBar(known.used_bytes ?? 0, known.quota_bytes)}<a href="${adminPath`/projects/${known.key}/retention`}">Rules that remove old versions</a></div></section>
${memberSection(known, roles, context)}
<section id="service-accounts"><h2>Service accounts</h2>${accountTable(known, owned.items, context)}${pager(context.path, {}, owned, after)}${roles && newAccount(roles, context)}</section>
${roles && changes(known, context)}`,
    }
  },
  effects: { edit: quotaEffect },
  handlers: {
    edit: async ({ rest, params, form }) => {
      const key = params.key ?? ''
      const quota = form.has('quota') ? { quota_bytes: quotaOf(form) } : {}
      const body = { name: filledValue(form, 'name'), description: form.get('description') ?? '', ...quota }
      await rest.send('PATCH', api`/projects/${key}`, body)
      return { redirect: adminPath`/projects/${key}`, notice: `Saved the project ${key}.` }
    },
    member: async ({ rest, params, form }) => {
      const [key, name] = [params.key ?? '', form.get('name')?.trim() ?? '']
      const unknown = form.has('anyway') ? 'accept' : 'refuse'
      await rest.send('PUT', memberPath(key, form.get('kind'), name), { role: form.get('role') ?? '' }, { unknown })
      return { redirect: adminPath`/projects/${key}`, notice: `${name} has the role ${form.get('role')} in ${key}.` }
    },
    user_leaves: ({ rest, params, of }) => removeMember(rest, params.key ?? '', 'user', of),
    group_leaves: ({ rest, params, of }) => removeMember(rest, params.key ?? '', 'group', of),
    account: async ({ rest, params, form }) => {
      const [key, username] = [params.key ?? '', form.get('username') ?? '']
      await rest.send('POST', api`/projects/${key}/service-accounts`, { username, role: filledValue(form, 'role') })
      return {
        redirect: adminPath`/projects/${key}/service-accounts/${username}`,
        notice: `Created the service account ${username}.`,
      }
    },
    remove: async ({ rest, params }: FormSubmission) => {
      await rest.send('DELETE', api`/projects/${params.key ?? ''}`)
      return { redirect: adminPath`/projects`, notice: `Removed the project ${params.key}.` }
    },
  },
}

function memberPath(key: string, kind: string | null, name: string): string {
  return kind === 'group' ? api`/projects/${key}/groups/${name}` : api`/projects/${key}/users/${name}`
}

async function removeMember(rest: RestClient, key: string, kind: 'user' | 'group', name: string): Promise<FormResult> {
  await rest.send('DELETE', memberPath(key, kind, name))
  return { redirect: adminPath`/projects/${key}`, notice: `Removed ${name} from ${key}.` }
}

function repositoryLinks(keys: readonly string[], most = keys.length): Content {
  if (keys.length === 0) return '—'
  const links = keys
    .slice(0, most)
    .map((key, i) => html`${i > 0 && ', '}<a href="${address.repository(key)}">${key}</a>`)
  return html`${links}${keys.length > most && ` and ${keys.length - most} more`}`
}

type RoleChoice = Exclude<FieldChoice, string>

async function roleChoices({ rest }: PageContext): Promise<RoleChoice[]> {
  const { items } = await rest.get(api`/roles`, roleResource.list)
  return items.map(({ name, description, actions }) => [name, name, description || actions.join(', ')])
}

/** `roles`: undefined for visitors who may change nothing. */
function memberSection(known: Project, roles: RoleChoice[] | undefined, { forms, audits }: PageContext): Content {
  const rows = known.members.map(({ user, group, role }) => {
    const [kind, name] = user === null ? ['group', group ?? ''] : ['user', user]
    const path = kind === 'user' ? adminPath`/users/${name}` : adminPath`/groups/${name}`
    return row(
      html`${audits ? html`<a href="${path}">${name}</a>` : name}${kind === 'group' && html` <span class="tag">group</span>`}`,
      role,
      roles && forms.form(`${kind}_leaves`, { button: 'Remove', of: name, label: `Remove ${name} from the project` }),
    )
  })
  const add = (kind: 'user' | 'group', label: string, choices: RoleChoice[]) => {
    const isRefused = forms.wasRefused('member', kind)
    const form = forms.form('member', { button: 'Give the role', of: kind, hidden: { kind } }, (fields) => [
      fields.choose('name', label, kind, { required: true, hint: 'For a member, this replaces the role' }),
      fields.radios('role', 'Role', choices, 'developer'),
      isRefused && kind === 'group' && fields.check('anyway', 'Add it even if the group does not exist yet'),
    ])
    return closed(`Add a ${kind}, or change a ${kind}’s role`, form, isRefused)
  }
  return html`<section><h2>Members</h2>${table(['Member', 'Role', ''], rows, 'This project has no members.')}
${roles && [add('user', 'User', roles), add('group', 'Group', roles)]}</section>`
}

function accountTable(
  { key }: Project,
  items: z.output<typeof userList>['items'],
  { manages, nowMs }: PageContext,
): Content {
  const rows = items.map(({ username, created_at }) =>
    row(
      manages(key)
        ? html`<a href="${adminPath`/projects/${key}/service-accounts/${username}`}">${username}</a>`
        : username,
      ago(created_at, nowMs),
    ),
  )
  return table(
    ['Service account', 'Created'],
    rows,
    'A service account lets a program log in without a person’s token.',
  )
}

function newAccount(roles: readonly RoleChoice[], { forms, query }: PageContext): Content {
  const form = forms.form('account', { button: 'Create service account' }, (fields) => [
    fields.text('username', 'Name', { required: true }),
    fields.radios('role', 'Role', [...roles, ['', 'none', 'Not a member of the project']], 'developer'),
  ])
  return closed('New service account', form, forms.wasRefused('account') || query.get('new') === 'account')
}

function changes(known: Project, { forms, administers }: PageContext): Content {
  const form = forms.form('edit', { button: 'Save', hidden: { used: String(known.used_bytes ?? 0) } }, (fields) => [
    fields.text('name', 'Name', { value: known.name }),
    fields.text('description', 'Description', { value: known.description }),
    administers && quotaField(fields, known.quota_bytes),
  ])
  return html`<section><h2>Settings</h2>${closed(administers ? 'Change the name, description or quota' : 'Change the name or description', form, forms.wasRefused('edit'))}
${administers && known.repositories.length === 0 && forms.form('remove', { button: `Remove ${known.key}`, danger: 'Remove this project' })}</section>`
}

export const projectPages: readonly AdminPage[] = [list, one, serviceAccountPage]
