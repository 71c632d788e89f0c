/** Groups, their members and their rights. */

import { groupResource } from '../../../protocol/rest/resources/group.js'
import { changeableFields } from '../../../protocol/rest/resources/resource.js'
import { grantList } from '../../../protocol/rest/shapes/grants.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { listOf } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, pager, row, table } from '../../table.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { controlsOf } from '../resource-form.js'
import { handlerOf, listPage } from '../resource-pages.js'
import { grantCreation, grantEffects, grantHandlers } from './grant-form.js'
import { grantSentences } from './grant-list.js'

const MEMBERS_SHOWN = 100

const list = listPage(groupResource, {
  purpose: 'A group gives a whole team the same rights.',
  cells: { Created: ({ created_at }, { nowMs }) => (created_at ? ago(created_at, nowMs) : 'with its first member') },
})

const one: AdminPage = {
  path: '/admin/groups/{name}',
  show: async (context) => {
    const { rest, params, forms, administers } = context
    const { name, description, members } = await rest.get(api`/groups/${params.name ?? ''}`, groupResource.shape)
    const grants = await rest.get(api`/grants`, grantList, { group: name, limit: '1000' })
    const adding = forms.form('add', { button: 'Add to group', closed: 'Add members' }, (fields) =>
      fields.choose('username', 'Users', 'user', { required: true, several: true, hint: 'Separated by spaces' }),
    )
    const changes = [
      forms.form('describe', { button: 'Save', closed: 'Edit the description' }, (fields) =>
        Object.values(controlsOf(fields, changeableFields(groupResource), { description })),
      ),
      forms.form('remove', { button: `Remove ${name}`, danger: 'Remove this group and its rights' }),
    ]
    return {
      title: `Group ${name}`,
      ...grantCreation(context, { who: `group ${name}` }),
      content: html`${description && html`<p>${description}</p>`}
<section><h2>Rights</h2>${grantSentences(grants.items, context, 'This group has not been given access.')}</section>
<section><h2>Members</h2>${memberTable(name, members, context)}${administers && adding}</section>
${administers && html`<section><h2>Settings</h2>${changes}</section>`}`,
    }
  },
  effects: grantEffects,
  handlers: {
    ...grantHandlers(({ name = '' }) => adminPath`/groups/${name}`),
    add: async ({ rest, params: { name = '' }, form }) => {
      const users = listOf(form, 'username')
      if (users.length === 0) throw new RegistryError('invalid', 'A name is missing')
      for (const user of users) await rest.send('PUT', api`/groups/${name}/members/${user}`)
      return { redirect: adminPath`/groups/${name}`, notice: `Added ${users.join(', ')} to the group ${name}.` }
    },
    leave: handlerOf(groupResource, 'remove_member', { notice: 'Removed {username} from the group {name}.' }),
    describe: handlerOf(groupResource, 'update'),
    remove: handlerOf(groupResource, 'delete', {
      notice: 'Removed the group {name}. Its members keep their accounts.',
    }),
  },
}

export const groupPages: readonly AdminPage[] = [list, one]

/** REST returns all members at once; the page shows them in parts. */
function memberTable(
  name: string,
  members: readonly string[],
  { forms, query, path, administers }: PageContext,
): Content {
  const after = query.get('after')
  const rest = members.toSorted().filter((member) => after === null || member > after)
  const shown = rest.slice(0, MEMBERS_SHOWN)
  const next = rest.length > shown.length ? (shown.at(-1) ?? null) : null
  const rows = shown.map((member) =>
    row(
      html`<a href="${adminPath`/users/${member}`}">${member}</a>`,
      administers && forms.form('leave', { button: 'Remove', of: member, label: `Remove ${member} from ${name}` }),
    ),
  )
  return html`${table(['User', ''], rows, 'This group has no members.')}${pager(path, {}, { next }, after)}`
}
