/** All grants: which users, groups and tokens may, or may not, do what in which repositories. */
import { grantList } from '../../../protocol/rest/shapes/grants.js'
import { filledValue } from '../../form.js'
import { html } from '../../html.js'
import { api } from '../../rest.js'
import { listing, pager } from '../../table.js'
import { type AdminPage, adminPath } from '../page.js'
import { grantCreation, grantEffects, grantHandlers } from './grant-form.js'
import { grantSentences } from './grant-list.js'

/** A shorter list gets no filter, because it is quicker to read than to filter. */
const FILTERED_FROM = 10

const list: AdminPage = {
  path: '/admin/grants',
  link: { text: 'Rights', for: 'auditor' },
  show: async (context) => {
    const { rest, query, path, forms } = context
    const [user, group, token, repository] = ['user', 'group', 'token', 'repository'].map((name) =>
      filledValue(query, name),
    )
    const wanted = { user, group, token, repository }
    const isFiltered = Object.values(wanted).some(Boolean)
    const after = query.get('after')
    const grants = await rest.get(api`/grants`, grantList, { ...wanted, after: after ?? undefined })
    const filter = forms.filterForm('Filter', query, (fields) => [
      fields.choose('user', 'User', 'user'),
      fields.choose('group', 'Group', 'group'),
      fields.choose('repository', 'Repository', 'repository'),
    ])
    const empty = isFiltered ? 'No matching grants.' : 'Nobody has been given access yet.'
    return {
      title: 'Rights',
      ...grantCreation(context, { who: group === undefined ? user : `group ${group}`, repository }),
      content: html`${(isFiltered || after !== null || grants.items.length >= FILTERED_FROM) && filter}
${listing(grantSentences(grants.items, context, empty), pager(path, wanted, grants, after))}
<p class="note">Besides, administrators may do everything, everybody may read public repositories, and members of a <a href="${adminPath`/projects`}">project</a> have their role in its repositories. Programs and CI log in with <a href="${adminPath`/tokens`}">tokens</a>.</p>`,
    }
  },
  effects: grantEffects,
  handlers: grantHandlers(() => adminPath`/grants`),
}

export const grantPages: readonly AdminPage[] = [list]
