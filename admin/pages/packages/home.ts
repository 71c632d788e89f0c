/** The first page of the primary and of nodes, for people who look for packages: the search, what is popular and new, and the repositories. */
import type { z } from 'zod'
import { popularList, publishList } from '../../../protocol/rest/shapes/activity.js'
import { repositoryList } from '../../../protocol/rest/shapes/records.js'
import { foundPackageList } from '../../../protocol/rest/shapes/search.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { ago, type LivePart, live } from '../../table.js'
import { count } from '../../units.js'
import { address } from '../address.js'
import { attentionLine } from '../operations/alarms.js'
import type { AdminPage, LiveContext, PageContext } from '../page.js'
import { inboxSection } from '../protection/inbox.js'
import { firstSteps } from './first-steps.js'
import { searchBox } from './search.js'
import { smallClientPages } from './small-client.js'
import { shortened } from './version.js'

type NewPackage = Omit<z.output<typeof publishList>['items'][number], 'published_at'> & { published_at: string | null }
type Popular = z.output<typeof popularList>['items'][number]

const [SHOWN_POPULAR, SHOWN_NEW, SHOWN_REPOSITORIES] = [5, 8, 8]
/** The number of repositories that are read in order to choose those that are shown. */
const READ_REPOSITORIES = '200'

const REVIEWS = {
  held: html`<span class="tag wait">quarantined</span> `,
  rejected: html`<span class="tag bad">rejected</span> `,
}

export const homePages: readonly AdminPage[] = [
  {
    path: '/',
    isOpen: true,
    link: { text: 'Packages', for: 'anybody' },
    show: async (context) => {
      const { rest, audits, administers, hasAccounts, visitor } = context
      const [popular, newest, inbox, attention] = await Promise.all([
        rest.find(api`/popular-packages`, popularList, { limit: String(SHOWN_POPULAR) }),
        newestOf(rest),
        visitor.session && inboxSection(rest, administers),
        audits && attentionLine(rest),
      ])
      const used = [...(popular?.items ?? []), ...newest.items].map(({ repository }) => repository)
      const repositories = await repositoryCards(context, new Set(used))
      return {
        title: 'Cairn',
        heading: 'Find a package',
        content: html`${searchBox('', { isHome: true })}
<div id="results" aria-live="polite"></div>
<div class="home">${inbox}${attention}${hasAccounts && visitor.session && used.length === 0 && firstSteps(administers)}<div class="columns">${popularSection(popular?.items ?? [], context)}${live('/', newSection(newest, context))}</div>${repositories}</div>`,
      }
    },
    live: async (context) => newSection(await newestOf(context.rest), context),
  },
  ...smallClientPages,
]

/** Only the primary knows each publish and its author. A node knows which packages have changed last. */
async function newestOf(rest: RestReader): Promise<{ items: readonly NewPackage[]; isLive: boolean }> {
  const limit = String(SHOWN_NEW)
  const publishes = await rest.find(api`/publishes`, publishList, { limit })
  if (publishes) return { items: publishes.items, isLive: true }
  const found = await rest.find(api`/search/packages`, foundPackageList, { sort: 'newest', limit })
  const usable = found?.items.filter(({ held, refusal }) => held && refusal === null) ?? []
  return { items: usable.map((one) => ({ ...one, published_by: null })), isLive: false }
}

/** This section changes slowly, and many people keep it open. */
function newSection(
  { items, isLive }: { items: readonly NewPackage[]; isLive: boolean },
  { nowMs, signOf }: LiveContext,
): LivePart {
  const lines = items.map(
    ({ repository, format, package: name, title, version, published_by: by, published_at: at, review }) => {
      const link = html`<a href="${address.package(repository, name, version)}">${title}</a>`
      return html`<li>${signOf(format)}<p>${link} ${shortened(version)} ${review && REVIEWS[review]}<small>${by !== null && `by ${by} `}in ${repository}</small></p><small>${ago(at, nowMs)}</small></li>`
    },
  )
  const content = lines.length > 0 && html`<section><h2>New</h2><ul class="rows">${lines}</ul></section>`
  return { content, isChanging: isLive, everySeconds: 5 }
}

function popularSection(items: readonly Popular[], { signOf }: PageContext): Content {
  const lines = items.map(
    ({ repository, format, package: name, title, description, downloads }) =>
      html`<li>${signOf(format)}<p><a href="${address.package(repository, name)}">${title}</a><small class="about">${description ?? `in ${repository}`}</small></p><small>${count(downloads, 'download')}</small></li>`,
  )
  return lines.length > 0 && html`<section><h2>Popular</h2><ul class="rows">${lines}</ul></section>`
}

/** Virtual repositories come first, since clients are pointed at them. `used`: the keys of those with recent activity, which come next. */
async function repositoryCards(
  { rest, hasAccounts, visitor, signOf }: PageContext,
  used: ReadonlySet<string>,
): Promise<Html> {
  const { items } = await rest.get(api`/repositories`, repositoryList, { limit: READ_REPOSITORIES })
  const login = hasAccounts && !visitor.session && html` <a href="/admin/login">Log in</a> to see others.`
  if (items.length === 0) return html`<p class="empty">No repositories are visible to you.${login}</p>`
  const rank = ({ key, repo_type, used_bytes }: (typeof items)[number]) =>
    repo_type === 'virtual' ? 0 : used.has(key) ? 1 : used_bytes ? 2 : 3
  const cards = items
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, SHOWN_REPOSITORIES)
    .map(
      ({ key, format, description }) =>
        html`<li><a href="${address.repository(key)}">${signOf(format)}<strong>${key}</strong><small>${description}</small></a></li>`,
    )
  return html`<section><div class="heading"><h2>Repositories</h2>${items.length > cards.length && html`<a href="/browse">All repositories</a>`}</div><ul class="cards">${cards}</ul></section>`
}
