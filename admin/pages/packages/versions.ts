/** The versions of a package with their state, or the tags of an image. Ticked ones can be compared or removed. */
import { versionList } from '../../../protocol/rest/shapes/packages.js'
import { copyableLines } from '../../copy.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf, type RestQuery } from '../../rest.js'
import { ago, type Column, moment, numbers, pager, row, table } from '../../table.js'
import { bytes, grouped } from '../../units.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import { blockAddress } from '../repositories/blocks.js'
import { assessmentBadge } from './assessment.js'
import { type OpenPackage, pageOf } from './head.js'
import { removalQuestion, removedSection } from './removal.js'
import { clipped, isImage, marked, nameOf, type PackageVersion, stateOf, type VersionPage } from './version.js'

type ListedVersion = VersionPage['items'][number]
interface VersionColumn {
  column: Column | string
  cell: (version: ListedVersion) => Content
}

const PER_PAGE = '25'
const IN_OVERVIEW = '5'
const IN_USE = '10'
/** Only an image with more tags than any pipeline gives has some of them counted instead of named. */
const TAGS_IN_ROW = 500
const PICKS = 'picks'

export async function versionsTab(context: PageContext, { version: shown, asked }: OpenPackage): Promise<Html> {
  const { query, path, removes } = context
  const { repository, package: name } = shown
  const untagged = (isImage(shown) && query.get('untagged')) || undefined
  const after = query.get('after')
  const page = await listOf(
    context,
    shown,
    { limit: PER_PAGE, after: after ?? undefined, parts: isImage(shown) ? 'true' : undefined },
    untagged !== undefined,
  )
  const wanted = { tab: 'versions', version: asked, untagged }
  const here = { ...wanted, after: after ?? undefined }
  const mayRemove = removes(repository)
  const picked = page.items.filter(({ id }) => query.getAll('pick').includes(id))
  const isAsked = mayRemove && query.has('remove')
  if (isAsked && picked.length > 0) return removalQuestion(context, shown, picked, `${path}?${queryOf(here)}`)

  const hasBoxes = page.items.length > 1
  const box = (one: ListedVersion) =>
    hasBoxes &&
    html`<label class="pick"><input type="checkbox" name="pick" value="${one.id}" form="${PICKS}" aria-label="Choose ${nameOf(one)}"></label> `
  const actions = { column: '', cell: (one: ListedVersion) => actionsOf(context, shown, one, here) }
  const columns = [...columnsOf(context, shown, page), ...(isImage(shown) ? [PULL] : [])]
  const hidden = [...new URLSearchParams(queryOf(here))].map(
    ([field, value]) => html`<input type="hidden" name="${field}" value="${value}">`,
  )
  return html`${isAsked && html`<p class="problem" role="alert">Nothing was chosen.</p>`}${isImage(shown) && kindsOfImages(shown, untagged !== undefined)}
${versionTable(shown, page, mayRemove || context.configures(repository) ? [...columns, actions] : columns, box)}
${hasBoxes && html`<form method="get" action="${path}" id="${PICKS}" class="actions">${hidden}<button formaction="${address.compare(repository, name)}">Compare chosen</button>${mayRemove && html`<button name="remove" value="yes">Remove chosen</button>`}</form>`}
${pager(path, wanted, page, after)}${await removedSection(context, name, untagged !== undefined)}`
}

/** The first rows of an image's tags. */
export async function newestTags(context: PageContext, shown: PackageVersion): Promise<Content> {
  const page = await listOf(context, shown, { limit: IN_OVERVIEW }, false)
  if (page.items.length === 0) return undefined
  const all = address.package(shown.repository, shown.package, undefined, 'versions')
  const columns = columnsOf(context, shown, page)
  return html`<section><h2>Tags</h2>${versionTable(shown, page, columns)}${page.next !== null && html`<p><a href="${all}">All tags</a></p>`}</section>`
}

/** The versions of a public package that were downloaded here, if there are others than the one that is shown. */
export async function versionsInUse(
  context: PageContext,
  { version: shown, newerUnused }: OpenPackage,
): Promise<Content> {
  if (!context.hasAccounts || shown.published_by !== 'upstream' || isImage(shown)) return undefined
  const page = await listOf(context, shown, { limit: IN_USE, stored: 'true' }, false)
  const newest = address.package(shown.repository, shown.package, newerUnused)
  const newer =
    newerUnused !== undefined &&
    html`<p class="note">Nobody has downloaded the newest version, <a href="${newest}">${newerUnused}</a>.</p>`
  if (page.items.every(({ id }) => id === shown.id)) return newer
  const more = page.next !== null && html`<p class="note">These are the newest ${IN_USE}.</p>`
  return html`<section><h2>Versions in use here</h2>${newer}${versionTable(shown, page, columnsOf(context, shown, page))}${more}</section>`
}

function listOf(
  { rest }: PageContext,
  shown: PackageVersion,
  part: RestQuery,
  isUntagged: boolean,
): Promise<VersionPage> {
  const tagged = isImage(shown) ? String(!isUntagged) : undefined
  const query = { ...part, package: shown.package, details: 'true', tagged }
  return rest.get(api`/repositories/${shown.repository}/package/versions`, versionList, query)
}

function versionTable(
  shown: PackageVersion,
  { items }: VersionPage,
  columns: readonly VersionColumn[],
  box: (version: ListedVersion) => Content = () => undefined,
): Html {
  const rows = items.map((one) => {
    const link = html`<a href="${pageOf(shown, one)}">${nameOf(one) || shown.package}</a>`
    return row(
      html`${box(one)}${marked(one, link, TAGS_IN_ROW)}${explanation(one)}`,
      ...columns.map(({ cell }) => cell(one)),
    )
  })
  const first = !isImage(shown) ? 'Version' : items[0]?.tags.length === 0 ? 'Digest' : 'Tag'
  return html`<div class="versions">${table([first, ...columns.map(({ column }) => column)], rows, 'There are none.')}</div>`
}

function explanation(version: ListedVersion): Content {
  const state = stateOf(version)
  const until = version.refusal?.until
  return state && html` <small>${clipped(state.reason)}${until ? html` (until ${moment(until)})` : undefined}</small>`
}

/** Nodes do not know downloads, and most packages have no platforms. */
function columnsOf({ nowMs }: PageContext, shown: PackageVersion, { items }: VersionPage): VersionColumn[] {
  const columns: VersionColumn[] = []
  if (items.some(({ platforms }) => platforms.length > 0))
    columns.push({ column: 'Platforms', cell: ({ platforms }) => clipped(platforms.join(', '), 120) || '—' })
  columns.push({
    column: isImage(shown) ? 'Pushed' : 'Published',
    cell: ({ published_at, first_seen_at, details }) =>
      html`${first_seen_at && 'first seen here '}${ago(first_seen_at ?? published_at, nowMs)}${details?.published_by ? ` by ${details.published_by}` : undefined}`,
  })
  if (items.some(({ details }) => typeof details?.downloads === 'number'))
    columns.push({
      column: numbers(isImage(shown) ? 'Pulls' : 'Downloads'),
      cell: ({ details }) => grouped(details?.downloads ?? 0),
    })
  columns.push({ column: numbers('Size'), cell: ({ bytes: size }) => (size === null ? '—' : bytes(size)) })
  if (items.some(({ details }) => details?.assessment))
    columns.push({
      column: 'Advisories',
      cell: ({ details }) => (details?.assessment ? assessmentBadge(details.assessment) : '—'),
    })
  return columns
}

const PULL: VersionColumn = {
  column: 'Command',
  cell: (one) => (one.details?.install ? copyableLines(one.details.install, `Pull ${nameOf(one)}`) : '—'),
}

function actionsOf(
  { removes, administers, path }: PageContext,
  shown: PackageVersion,
  one: ListedVersion,
  here: RestQuery,
): Html {
  const { repository, package: name } = shown
  const rules = `${address.repository(repository)}/rules`
  // Rules name an image by its digest, since its tags move.
  const block = blockAddress(repository, { name, versions: isImage(shown) ? one.id : one.version })
  const users = `/admin/who-uses?${queryOf({ q: `${name}@${isImage(shown) ? one.id : one.version}`, format: shown.format })}`
  const remove = `${path}?${queryOf({ ...here, remove: 'yes' })}&${new URLSearchParams({ pick: one.id })}`
  const link = (text: string, to: string) =>
    html`<a href="${to}" aria-label="${text} ${nameOf(one) || name}">${text}</a>`
  const rule = one.refusal?.rule === 'blocked' ? link('Unblock', rules) : link('Block', block)
  return html`<span class="row-actions">${link('Who uses it?', users)} ${administers && rule} ${removes(repository) && one.path !== null && link('Remove', remove)}</span>`
}

function kindsOfImages({ repository, package: name }: PackageVersion, isUntagged: boolean): Html {
  const page = address.package(repository, name, undefined, 'versions')
  const current = html` aria-current="true"`
  return html`<nav class="orders" aria-label="Kinds of images"><a href="${page}"${!isUntagged && current}>With a tag</a><a href="${page}&amp;untagged=yes"${isUntagged && current}>Without a tag</a></nav>`
}
