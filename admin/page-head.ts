/** What stands above the content of a page: the tabs of its area, or breadcrumbs, its heading, and the tabs of its repository. */
import { type Content, type Html, html } from './html.js'
import { type NavigationArea, type NavigationLink, pageHeading, tabs } from './layout.js'
import { trailOf } from './navigation.js'
import type { AdminPage, PageView } from './pages/page.js'
import { kindInWords } from './pages/repositories/kinds.js'
import { type RepositoryStanding, repositoryTabs } from './pages/repositories/tabs.js'

/** Query parameter that asks a list for the form of its new items. */
const CREATE = 'new'

export interface HeadSource {
  page: AdminPage
  params: Readonly<Record<string, string>>
  /** Path of the request. */
  path: string
  query: URLSearchParams
  areas: readonly NavigationArea[]
  standingIn: (repository: string) => RepositoryStanding
  formatOf: (name: string) => Html
  /** The form of new items was refused, so it is shown again. */
  isRefused: boolean
}

/** The page with its head. In place of a list, it may be the form that adds to the list. */
export function headed(view: PageView, source: HeadSource): { title: string; head: Html; content: Content } {
  const { create, title, heading = title } = view
  const { path, query, isRefused } = source
  if (view.head) return { title, head: view.head, content: view.content }
  if (create && 'form' in create && (query.has(CREATE) || isRefused)) {
    const above = [...trailOf(source.page, source.params, view.trail), { text: heading, path }]
    const head = source.page.tab ? tabbed(view, source, source.page.tab, create.text) : pageHeading(create.text, above)
    return { title: create.text, head, content: create.form }
  }
  const link = create && { text: create.text, path: 'path' in create ? create.path : `${path}?${CREATE}=yes` }
  const head = source.page.tab ? tabbed(view, source, source.page.tab, undefined, link) : plain(view, source, link)
  return { title, head, content: view.content }
}

function plain(
  { title, heading = title, trail }: PageView,
  { page, params, path, areas }: HeadSource,
  create: NavigationLink | undefined,
): Html {
  const area = page.link && areas.find(({ isCurrent }) => isCurrent)
  const isOneOfSeveral = area !== undefined && area.links.length > 1
  return html`${isOneOfSeveral && tabs(area.title, area.links, path)}${pageHeading(heading, isOneOfSeveral ? [] : trailOf(page, params, trail), create)}`
}

/** A page about a repository has the repository's name as its heading. What it shows of the repository, such as a folder, comes below. */
function tabbed(
  { trail = [] }: PageView,
  { page, params, standingIn, formatOf }: HeadSource,
  tab: NonNullable<AdminPage['tab']>,
  what: string | undefined,
  create?: NavigationLink,
): Html {
  const key = params.repository ?? ''
  const standing = standingIn(key)
  const all = repositoryTabs(key, standing)
  const current = (tab === 'packages' ? all[0] : all.find(({ name }) => name === tab))?.path
  const kind = html`<p class="kind">${formatOf(standing.format)}<span>${kindInWords(standing.type, standing.snapshotOf)}</span>${!standing.isPublic && html`<span class="tag">private</span>`}</p>`
  const crumbs = trail.map(({ text, path }) => html`<li><a href="${path}">${text}</a></li>`)
  return html`${pageHeading(key, trailOf(page, params).slice(0, 1), create, kind)}${tabs(key, all, current)}${crumbs.length > 0 && html`<nav class="trail" aria-label="Within ${key}"><ol>${crumbs}</ol></nav>`}${what !== undefined && html`<h2>${what}</h2>`}
`
}
