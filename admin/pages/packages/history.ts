/** Who did what to a package, in sentences. A node keeps no past, so it tells only who published the versions that exist. */
import type { z } from 'zod'
import { historyList } from '../../../protocol/api/shapes/history.js'
import { versionList } from '../../../protocol/api/shapes/packages.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, pager } from '../../table.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import { clipped, shortened } from './version.js'

type HistoryPage = z.output<typeof historyList>
type Happening = HistoryPage['items'][number]

const PER_PAGE = '50'
const MOST_NAMED = 6

const SENTENCES: Record<Happening['action'], [tone: string, (what: Html, tag: Html) => Html]> = {
  published: ['good', (what) => html`published ${what}`],
  files_added: ['', (what) => html`added files to ${what}`],
  files_removed: ['wait', (what) => html`removed files from ${what}`],
  tagged: ['', (what, tag) => html`moved the tag ${tag} to ${what}`],
  untagged: ['', (what, tag) => html`removed the tag ${tag} from ${what}`],
  deprecated: ['wait', (what) => html`deprecated ${what}`],
  undeprecated: ['', (what) => html`took back the deprecation of ${what}`],
  withdrawn: ['wait', (what) => html`yanked ${what}`],
  reinstated: ['', (what) => html`took back the yank of ${what}`],
  blocked: ['bad', (what) => html`blocked ${what}`],
  unblocked: ['', (what) => html`lifted a block of ${what}`],
  removed: ['bad', (what) => html`removed ${what}`],
  restored: ['good', (what) => html`restored ${what}`],
}

/** undefined: there is nothing to tell. */
export async function historyOf(context: PageContext, name: string): Promise<Html | undefined> {
  const { rest, params, query, path, nowMs, hasAccounts } = context
  const [key, after] = [params.repository ?? '', query.get('after')]
  const wanted = { package: name, after: after ?? undefined, limit: PER_PAGE }
  const page = hasAccounts
    ? await rest.get(api`/repositories/${key}/package/history`, historyList, wanted)
    : await publishesAtNode(context, wanted)
  if (page.items.length === 0) return undefined
  const items = joined(page.items).map(
    (one) =>
      html`<li class="${SENTENCES[one.action][0]}"><p>${sentenceOf(one, key, name)}</p> ${ago(one.at, nowMs)}</li>\n`,
  )
  return html`${!hasAccounts && html`<p class="note">This node knows who published the versions that exist. The primary knows the whole history.</p>`}
<ol class="history">${items}</ol>${pager(path, { tab: 'history', version: query.get('version') ?? undefined }, page, after)}`
}

async function publishesAtNode(
  { rest, params }: PageContext,
  wanted: Record<string, string | undefined>,
): Promise<HistoryPage> {
  const repository = params.repository ?? ''
  const query = { ...wanted, details: 'true' }
  const page = await rest.find(api`/repositories/${repository}/package/versions`, versionList, query)
  const items = (page?.items ?? []).flatMap(({ version, id, published_at: at, details }): Happening[] => {
    const by = details?.published_by ?? 'Somebody'
    return at === null
      ? []
      : [{ action: 'published', at, by, repository, versions: [{ version, id }], tag: null, reason: null }]
  })
  return { items: items.sort((a, b) => b.at.localeCompare(a.at)), next: page?.next ?? null }
}

/** One command may deprecate or remove many versions, and one upload may add many files. Each publish keeps a line of its own. */
function joined(all: readonly Happening[]): Happening[] {
  const keyOf = ({ action, by, repository, tag, reason, at }: Happening) =>
    JSON.stringify([action, by, repository, tag, reason, at.slice(0, 16)])
  const lines: Happening[] = []
  for (const one of all) {
    const last = lines.at(-1)
    if (last && one.tag === null && one.action !== 'published' && keyOf(last) === keyOf(one))
      last.versions.push(...one.versions.filter(({ id }) => !last.versions.some((known) => known.id === id)))
    else lines.push({ ...one, versions: [...one.versions] })
  }
  return lines
}

function sentenceOf({ action, by, repository, versions, tag, reason }: Happening, key: string, name: string): Html {
  const linkTo = ({ version, id }: Happening['versions'][number]): Content => {
    // An image that is known by this very tag has no other name than its digest.
    const text = shortened(version === tag ? id : version) || name
    // Tags move, so the link names the version as it is recorded.
    const to = action === 'blocked' ? address.why(key, name, id) : address.package(key, name, id)
    return action === 'removed' ? html`<strong>${text}</strong>` : html`<a href="${to}">${text}</a>`
  }
  const named = versions.slice(0, MOST_NAMED).map((one, i) => html`${i > 0 && ', '}${linkTo(one)}`)
  const what = html`${named}${versions.length > MOST_NAMED && ` and ${versions.length - MOST_NAMED} more`}`
  const deed = SENTENCES[action][1](what, html`<span class="tag">${tag ?? ''}</span>`)
  return html`<strong>${by ?? 'An administrator'}</strong> ${deed}${repository !== key && ` in ${repository}`}${reason !== null && html`: <q>${clipped(reason)}</q>`}`
}
