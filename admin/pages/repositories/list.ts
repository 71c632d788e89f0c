/** All repositories that the visitor may see. */

import { repositoryList } from '../../../protocol/rest/shapes/records.js'
import { repositoryUsageList } from '../../../protocol/rest/shapes/usage.js'
import { filledValue } from '../../form.js'
import { type Content, html } from '../../html.js'
import { api } from '../../rest.js'
import { listing, numbers, pager, row, table } from '../../table.js'
import { bytes } from '../../units.js'
import { address } from '../address.js'
import type { AdminPage, PageContext } from '../page.js'
import { byTitle, KINDS, kindInWords, type RepositoryJson } from './kinds.js'
import { NEW_REPOSITORY } from './new-repository.js'
import { brief } from './sections.js'

export const repositoryListPages: readonly AdminPage[] = [
  {
    path: '/browse',
    isOpen: true,
    link: { text: 'Repositories', for: 'anybody' },
    show: async (context) => {
      const { rest, query, path, forms, formats, administers } = context
      const wanted = {
        name: filledValue(query, 'name'),
        format: filledValue(query, 'format'),
        repo_type: filledValue(query, 'repo_type'),
      }
      const after = query.get('after')
      const all = await rest.get(api`/repositories`, repositoryList, { ...wanted, after: after ?? undefined })
      const empty = Object.values(wanted).some(Boolean) ? 'No repository matches.' : noRepositories(context)
      return {
        title: 'Repositories',
        ...(administers && { create: { text: 'New repository', path: NEW_REPOSITORY } }),
        content: html`${forms.filterForm('Filter', query, (fields) => [
          fields.text('name', 'Name contains'),
          fields.select('format', 'Format', [
            ['', 'All'],
            ...byTitle(formats).map(({ name, title }): [string, string] => [name, title]),
          ]),
          fields.select('repo_type', 'Type', [['', 'All'], ...Object.entries(KINDS)]),
        ])}
${listing(await repositoryTable(all.items, context, empty), pager(path, wanted, all, after))}`,
      }
    },
  },
]

function noRepositories({ visitor, administers }: PageContext): Content {
  if (administers) return 'There are no repositories yet.'
  return visitor.session
    ? 'No repositories are visible to you.'
    : html`There are no public repositories. <a href="/admin/login?next=%2Fbrowse">Log in</a> to see others.`
}

async function repositoryTable(
  items: readonly RepositoryJson[],
  context: PageContext,
  empty: Content,
): Promise<Content> {
  const sizes = await sizesFor(context)
  const hasProjects = items.some(({ project }) => project !== undefined)
  const rows = items.map(({ key, description, format, repo_type, is_public, project, snapshot_of }) =>
    row(
      html`<a href="${address.repository(key)}">${key}</a>${!is_public && html` <span class="tag">private</span>`}${brief(description)}`,
      context.formatOf(format),
      kindInWords(repo_type, snapshot_of),
      ...(hasProjects ? [project ?? '—'] : []),
      ...(sizes ? [sizes.get(key) ?? '—'] : []),
    ),
  )
  const optional = [...(hasProjects ? ['Project'] : []), ...(sizes ? [numbers('Size')] : [])]
  return table(['Repository', 'Format', 'Type', ...optional], rows, empty)
}

/** Only auditors learn the sizes of many repositories at once. Both lists are in the order of keys, so they share a cursor. */
async function sizesFor({ rest, query, audits }: PageContext): Promise<Map<string, string> | undefined> {
  if (!audits) return undefined
  const page = { after: query.get('after') ?? undefined, limit: '1000' }
  const { items } = await rest.get(api`/usage`, repositoryUsageList, page)
  return new Map(items.map(({ repository, stored_bytes }) => [repository, bytes(stored_bytes)]))
}
