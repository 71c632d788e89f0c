/** A repository's own page: its packages, sorted over the whole repository, or its files if they belong to no packages. */

import type { z } from 'zod'
import { packageList } from '../../../protocol/rest/shapes/packages.js'
import { copyable } from '../../copy.js'
import { filledValue } from '../../form.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { ago, type Column, listing, numbers, pager, row, table } from '../../table.js'
import { bytes, grouped } from '../../units.js'
import { address } from '../address.js'
import { assessmentBadge } from '../packages/assessment.js'
import { repositorySboms } from '../packages/sbom.js'
import { nameOf, shortened, unlessRefused } from '../packages/version.js'
import type { AdminPage, PageContext } from '../page.js'
import { tellMeWhen } from '../people/notification-link.js'
import { folderContent } from './files.js'
import { holdsPlainFiles, type RepositoryJson, repositoryOf } from './kinds.js'
import { brief } from './sections.js'

type ListedPackage = z.output<typeof packageList>['items'][number]

const SHOWN_TAGS = 4

/** `firstDescending`: the first click on the heading sorts in descending order. */
const COLUMNS = [
  { sort: 'name', text: 'Package', firstDescending: false },
  { sort: 'published', text: 'Last publish', firstDescending: true },
  { sort: 'size', text: 'Size', firstDescending: true },
  { sort: 'downloads', text: 'Downloads', firstDescending: true },
] as const
type Sort = (typeof COLUMNS)[number]['sort']

/** The query of the list, without its start position. */
type PackageQuery = {
  sort: Sort
  descending: 'true' | undefined
  prefix: string | undefined
  name: string | undefined
}

export const repositoryPages: readonly AdminPage[] = [
  {
    path: '/browse/{repository}',
    tab: 'packages',
    isOpen: true,
    show: async (context) => {
      const { rest, params, query, forms } = context
      const known = await repositoryOf(rest, params)
      const isPlain = await holdsPlainFiles(rest, known)
      const wanted: PackageQuery = {
        sort: COLUMNS.find((column) => column.sort === query.get('sort'))?.sort ?? 'name',
        descending: query.get('descending') === 'true' ? 'true' : undefined,
        prefix: filledValue(query, 'prefix'),
        name: filledValue(query, 'name'),
      }
      const { name, ...kept } = wanted
      const filter = forms.filterForm('Filter', query, (fields) => [
        fields.text('name', 'Name contains'),
        Object.entries(kept).map(
          ([field, value]) => value && html`<input type="hidden" name="${field}" value="${value}">`,
        ),
      ])
      const isTree = isPlain && !(name || kept.prefix || kept.descending || kept.sort !== 'name' || query.has('after'))
      return {
        title: known.name,
        content: html`<div class="about">${about(known)}${copyable(known.url, 'Address of the repository')}</div>
<p>${tellMeWhen(context, { repository: known.key })}</p>
${filter}
${listing(isTree ? await folderContent(context, '') : await packages(known, isPlain, wanted, context))}
${repositorySboms(context, known.key)}`,
      }
    },
  },
]

function about({ description, members, upstream_url, used_bytes }: RepositoryJson): Html {
  const links = members.map((key, i) => html`${i > 0 && ', then in '}<a href="${address.repository(key)}">${key}</a>`)
  return html`<div>${description !== '' && html`<p>${description}</p>`}<p class="note">${links.length > 0 && html`Looks in ${links}. `}${upstream_url !== null && html`Keeps copies from <code>${upstream_url}</code>. `}${used_bytes !== null && used_bytes > 0 && `Holds ${bytes(used_bytes)}.`}</p></div>`
}

async function packages(
  known: RepositoryJson,
  isPlain: boolean,
  wanted: PackageQuery,
  context: PageContext,
): Promise<Content> {
  const { rest, query, path, nowMs } = context
  const after = query.get('after')
  const page = { after: after ?? undefined, limit: '50', ...(!isPlain && { tags: 'true', assess: 'true' }) }
  const found = await rest.get(api`/repositories/${known.key}/packages`, packageList, { ...wanted, ...page })
  // A node does not know sizes and downloads, and nobody adds them up for a snapshot.
  const hasFigures = !known.snapshot_of && found.items.some((item) => item.bytes !== null)
  const isAssessed = found.items.some(({ assessed }) => assessed)
  const [first, ...others] = COLUMNS.slice(0, hasFigures ? undefined : 2)
  const rows = found.items.map((item) =>
    row(
      isPlain ? html`<a href="${address.files(known.key, item.package)}">${item.package}</a>` : named(known.key, item),
      ...(isPlain ? [] : [newest(item), ...(isAssessed ? [advisories(item)] : []), grouped(item.versions)]),
      ...others.map(({ sort }) => cell(item, sort, nowMs)),
    ),
  )
  const columns = [
    first ? heading({ ...first, text: isPlain ? 'File' : first.text }, wanted, path) : '',
    ...(isPlain ? [] : ['Newest version', ...(isAssessed ? ['Its advisories'] : []), numbers('Versions')]),
    ...others.map((column) => heading(column, wanted, path)),
  ]
  const part = wanted.name ?? wanted.prefix
  const empty = part === undefined ? nothingYet(known) : `No ${isPlain ? 'file' : 'package'} has ${part} in its name.`
  const isBehind = found.is_complete === false
  return [
    isBehind &&
      html`<p class="notice">This list is being brought up to date, and may lack some entries. Reload it in a moment.</p>`,
    (rows.length > 0 || !isBehind) && table(columns, rows, empty),
    pager(path, wanted, found, after),
  ]
}

function nothingYet({ key }: RepositoryJson): Html {
  return html`There are no packages yet. <a href="${address.repository(key)}/connect">Connect a client</a>`
}

function named(key: string, { package: name, title, description }: ListedPackage): Html {
  return html`<a href="${address.package(key, name)}">${title}</a>${brief(description)}`
}

/** The package's tags stand below its newest version. `latest` alone tells nothing. */
function newest({ version, refusal, tags = [] }: ListedPackage): Content {
  const others = tags.join() === 'latest' ? [] : tags.filter((tag) => tag !== version)
  const shown = others.slice(0, SHOWN_TAGS).map((tag) => html`<span class="tag">${tag}</span> `)
  return html`${unlessRefused(refusal, nameOf({ version, tags: [] }))}${shown.length > 0 && html` <div>${shown}${others.length > SHOWN_TAGS && '…'}</div>`}`
}

/** A public package is assessed at its newest version that is stored here. */
function advisories({ assessed, version }: ListedPackage): Content {
  if (!assessed) return '—'
  const other = assessed.version !== version && html` <small>in ${shortened(assessed.version)}</small>`
  return html`${assessmentBadge(assessed.assessment)}${other}`
}

function cell(item: ListedPackage, sort: Sort, nowMs: number): Content {
  if (sort === 'published') return ago(item.modified_at, nowMs)
  if (sort === 'size') return item.bytes === null ? '—' : bytes(item.bytes)
  return item.downloads === null ? '—' : grouped(item.downloads)
}

function heading(
  { sort, text, firstDescending }: { sort: Sort; text: string; firstDescending: boolean },
  wanted: PackageQuery,
  path: string,
): Column {
  const isSorted = sort === wanted.sort
  const descending = isSorted ? wanted.descending === undefined : firstDescending
  const link = `${path}?${queryOf({ ...wanted, sort, descending: descending ? 'true' : undefined })}`
  const order = isSorted ? (wanted.descending ? 'descending' : 'ascending') : undefined
  const arrow = order && html` <span aria-hidden="true">${order === 'ascending' ? '↑' : '↓'}</span>`
  const isNumber = sort === 'size' || sort === 'downloads'
  return { text, order, isNumber, content: html`<a href="${link}">${text}${arrow}</a>` }
}
