/** A repository's tab Access: the grants that concern it or one of its folders, and the people who can use it in the end. */
import type { z } from 'zod'
import { whoList, type whoShape } from '../../../protocol/rest/shapes/access.js'
import { grantList } from '../../../protocol/rest/shapes/grants.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { pager, row, table } from '../../table.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { grantCreation, grantEffects, grantHandlers } from './grant-form.js'
import { grantSentences } from './grant-list.js'
import { originOf, verbsOf } from './right-words.js'

type Allowance = z.output<typeof whoShape> & { action: string }

const ACTIONS = ['read', 'write', 'delete', 'admin', 'audit']

const page: AdminPage = {
  path: '/browse/{repository}/access',
  tab: 'access',
  show: async (context) => {
    const { rest, params, query, forms, administers } = context
    const [repository, path] = [params.repository ?? '', filledValue(query, 'path')]
    const grants = await rest.get(api`/repositories/${repository}/grants`, grantList, { path, limit: '1000' })
    const place = path === undefined ? repository : html`<code>${path}</code>`
    return {
      title: `Access to ${repository}`,
      ...grantCreation(context, { repository, path }),
      content: html`${forms.searchForm('Show', query, (fields) => fields.choose('path', 'Only this folder', 'folder', { of: repository }))}
<section><h2>Rights in ${place}</h2>${grantSentences(grants.items, context, 'Nobody has been given access here.')}
${grants.next !== null && html`<p class="note">Only the first 1,000 are shown.</p>`}
${!administers && html`<p class="note">Administrators of Cairn give access. In a project, its own administrators add members.</p>`}</section>
<section><h2>Who can use ${place}</h2>${await peopleWithAccess(context, repository)}</section>`,
    }
  },
  effects: grantEffects,
  handlers: grantHandlers(({ repository = '' }) => `${address.repository(repository)}/access`),
}

export const repositoryAccessPages: readonly AdminPage[] = [page]

/** One row for each person, whatever the rights come from. The query's `action` and `path` narrow the question. */
export async function peopleWithAccess(context: PageContext, repository: string): Promise<Content> {
  const { rest, query } = context
  const [action, path, after] = ['action', 'path', 'after'].map((name) => filledValue(query, name))
  const allowances: Allowance[] = []
  const ends: string[] = []
  for (const one of action === undefined ? ACTIONS : [action]) {
    const { items, next } = await rest.get(api`/repositories/${repository}/access`, whoList, {
      action: one,
      path,
      after,
    })
    allowances.push(...items.map((item) => ({ ...item, action: one })))
    if (next !== null) ends.push(next)
  }
  // The lists end at different names, and are complete up to the first of them.
  const [next = null] = ends.toSorted()
  const names = [...new Set(allowances.map(({ username }) => username))].filter((name) => next === null || name <= next)
  const order = (name: string) => (name === 'anonymous' ? '' : name)
  const rows = names
    .toSorted((a, b) => (order(a) < order(b) ? -1 : 1))
    .flatMap((name) => {
      const own = allowances.filter(({ username }) => username === name)
      const isLikeEverybody = own.every(({ sources }) => sources.every(({ holder }) => holder === 'everybody'))
      const isTold =
        isLikeEverybody && name !== 'anonymous' && allowances.some(({ username }) => username === 'anonymous')
      return isTold ? [] : [personRow(name, own, context)]
    })
  return [
    table(['Who', 'May', 'Why'], rows, 'Nobody has this access.'),
    pager(context.path, { repository: filledValue(query, 'repository'), action, path }, { next }, after ?? null),
  ]
}

function personRow(name: string, allowances: readonly Allowance[], { audits }: PageContext) {
  const verbs = (isPartly: boolean) =>
    verbsOf(allowances.flatMap((one) => (one.partly === isPartly ? [one.action] : [])))
  const sources = allowances.flatMap((one) => one.sources)
  const isAdministrator = sources.some(({ holder }) => holder === 'administrator')
  const origins = sources.map((source) => `${source.effect === 'deny' ? 'a denial ' : ''}${originOf(source)}`)
  return row(
    name === 'anonymous' ? 'Everybody' : audits ? html`<a href="${adminPath`/users/${name}`}">${name}</a>` : name,
    isAdministrator
      ? 'do everything'
      : [verbs(false), verbs(true) && `${verbs(true)} in some folders`].filter(Boolean).join('; '),
    isAdministrator ? 'as an administrator' : [...new Set(origins)].join(', '),
  )
}
