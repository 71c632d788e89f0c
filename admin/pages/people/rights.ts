/** What a user may do, in a few lines: one for each right, with all the repositories in which it holds. */
import type { z } from 'zod'
import { type sourceShape, whatList } from '../../../protocol/rest/shapes/access.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { address } from '../address.js'
import { type AdminPage, adminPath, type PageContext } from '../page.js'
import { sentences } from '../repositories/sections.js'
import { peopleWithAccess } from './repository-access.js'
import { originOf, permissionOf, placeOf, verbsOf } from './right-words.js'

type RightSource = z.output<typeof sourceShape>

const NAMED = 40
/** More public repositories than this are counted instead of named, since they say nothing about the user. */
const PUBLIC_NAMED = 5

const page: AdminPage = {
  path: '/admin/rights',
  link: { text: 'Your rights', for: 'user' },
  show: async (context) => {
    const { query, visitor } = context
    const [repository, action] = [filledValue(query, 'repository'), filledValue(query, 'action')]
    // Earlier versions of Cairn answered this question here. The repository's tab Access answers it now.
    if (repository !== undefined && action !== undefined)
      return {
        title: `Who may ${verbsOf([action])} in ${repository}`,
        content: await peopleWithAccess(context, repository),
      }
    const user = filledValue(query, 'user') ?? visitor.principal.name
    return {
      title: user === visitor.principal.name ? 'Your rights' : `Rights of ${user}`,
      content:
        (await rightsOf(user, context)) ?? html`<p class="empty">No rights yet. An administrator can give access.</p>`,
    }
  },
}

export const rightPages: readonly AdminPage[] = [page]

/** Returns undefined if there is nothing to say. `listed`: IDs of grants that the page shows elsewhere. */
export async function rightsOf(
  user: string,
  { rest, query, visitor }: PageContext,
  listed: readonly string[] = [],
): Promise<Content> {
  const [repository, path] = [filledValue(query, 'repository'), filledValue(query, 'path')]
  const may = await rest.get(api`/users/${user}/access`, whatList, { repository, path, limit: '1000' })
  const who = user === visitor.principal.name ? 'You' : user
  if (may.is_disabled) return html`<p>${who} may do nothing while the account is suspended.</p>`
  if (may.is_admin) return html`<p>${who} may do everything in all repositories, as an administrator.</p>`
  const rights = new Map<string, { source: RightSource; keys: Set<string> }>()
  for (const { repository: key, sources } of may.items)
    for (const source of sources.filter(({ grant }) => grant === null || !listed.includes(grant))) {
      const same = JSON.stringify([
        source.effect,
        source.actions,
        source.path,
        source.is_exact,
        source.except,
        originOf(source),
      ])
      const right = rights.get(same) ?? { source, keys: new Set() }
      rights.set(same, right)
      right.keys.add(key)
    }
  if (rights.size === 0) return undefined
  const caches = new Set(may.items.flatMap((one) => (one.is_cache ? [one.repository] : [])))
  const pageOf = (key: string): string => (caches.has(key) ? adminPath`/caches/${key}` : address.repository(key))
  const lines = [...rights.values()].map(({ source, keys }) => ({
    text: html`${who} ${permissionOf(source.effect, source.actions)} ${placeOf(linksTo([...keys], source, pageOf), source)}. <small class="origin">${originOf(source)}</small>`,
  }))
  const onPath = may.items.map(
    (one) => html`<p>At <code>${path}</code> of ${one.repository}: ${verbsOf(one.actions) || 'nothing'}.</p>`,
  )
  return html`${sentences(lines, '')}${path !== undefined && onPath}${may.next !== null && html`<p class="note">Only the first 1,000 repositories were looked at.</p>`}`
}

function linksTo(keys: readonly string[], { holder, grant }: RightSource, pageOf: (key: string) => string): Content {
  if (holder === 'everybody' && grant === null && keys.length > PUBLIC_NAMED) return `${keys.length} repositories`
  const links = keys.slice(0, NAMED).map((key, i) => html`${i > 0 && ', '}<a href="${pageOf(key)}">${key}</a>`)
  return [links, keys.length > NAMED && ` and ${keys.length - NAMED} more`]
}
