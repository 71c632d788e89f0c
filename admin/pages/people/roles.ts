/** Roles: named sets of actions. Built-in roles cannot be changed. */
import type { z } from 'zod'
import { roleList, type roleShape } from '../../../protocol/api/shapes/groups.js'
import type { FieldBuilder } from '../../fields.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { row, table } from '../../table.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { ACTION_CHOICES, verbsOf } from './right-words.js'

type Role = z.output<typeof roleShape>

const list: AdminPage = {
  path: '/admin/roles',
  link: { text: 'Roles', for: 'auditor' },
  show: async (context) => {
    const { rest, forms, administers } = context
    const { items } = await rest.get(api`/roles`, roleList)
    const rows = items.map((role) =>
      row(
        role.name,
        verbsOf(role.actions),
        // The other built-in descriptions only repeat the actions.
        ((!role.is_built_in || role.actions.includes('audit')) && role.description) || '—',
        role.is_built_in ? html`<span class="tag">built in</span>` : administers && roleForms(role, context),
      ),
    )
    const form = forms.form('create', { button: 'Create role' }, (fields) => [
      fields.text('name', 'Name', { required: true }),
      roleFields(fields),
    ])
    return {
      title: 'Roles',
      ...(administers && { create: { text: 'New role', form } }),
      content: table(['Role', 'May', 'Description', ''], rows, 'There are no roles.'),
    }
  },
  handlers: {
    create: async ({ rest, form }) => {
      const name = filledValue(form, 'name') ?? ''
      await rest.send('POST', api`/roles`, { name, ...draftOf(form) })
      return { redirect: adminPath`/roles`, notice: `Created the role ${name}.` }
    },
    change: async ({ rest, form, of }) => {
      await rest.send('PATCH', api`/roles/${of}`, draftOf(form))
      return { redirect: adminPath`/roles`, notice: `Changed the role ${of} for everybody who has it.` }
    },
    remove: async ({ rest, of }) => {
      await rest.send('DELETE', api`/roles/${of}`)
      return { redirect: adminPath`/roles`, notice: `Removed the role ${of}.` }
    },
  },
}

export const rolePages: readonly AdminPage[] = [list]

function roleForms(role: Role, { forms }: PageContext): Content {
  const of = role.name
  return html`<div class="actions">${[
    forms.form('change', { button: 'Save', of, closed: 'Edit' }, (fields) => roleFields(fields, role)),
    forms.form('remove', { button: 'Remove', of, label: `Remove role ${of}` }),
  ]}</div>`
}

function roleFields(fields: FieldBuilder, saved?: Role): Content {
  return [
    fields.text('description', 'Description', { value: saved?.description }),
    fields.checks('action', 'May', ACTION_CHOICES, saved?.actions),
  ]
}

function draftOf(form: URLSearchParams): object {
  return { description: form.get('description') ?? '', actions: form.getAll('action') }
}
