/** The history of a package, in sentences. A node stores no history, so it shows only who published the existing versions. */
import type { z } from 'zod'
import { historyList } from '../../../protocol/rest/shapes/history.js'
import { versionList } from '../../../protocol/rest/shapes/packages.js'
import { type Content, type Html, html } from '../../html.js'
import { api } from '../../rest.js'
import { ago, pager } from '../../table.js'
import { address } from '../address.js'
import type { PageContext } from '../page.js'
import type { OpenPackage } from './head.js'
import { clipped, shortened, type VersionRow } from './version.js'

type HistoryPage = z.output<typeof historyList>
type Happening = HistoryPage['items'][number]

const PER_PAGE = '50'
const RECENT = '4'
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
  held: ['wait', (what) => html`sent ${what}, which was quarantined`],
  released: ['good', (what) => html`approved ${what}`],
  rejected: ['bad', (what) => html`rejected ${what}`],
  removed: ['bad', (what) => html`removed ${what}`],
  restored: ['good', (what) => html`restored ${what}`],
}

interface Linking {
  key: string
  name: string
  /** Recorded names of versions whose links lead to the reason, as far as the page knows them. */
  refused: ReadonlySet<string>
}

/** undefined: there is no history to show. */
export async function historyOf(
  context: PageContext,
  name: string,
  known: readonly VersionRow[] = [],
): Promise<Html | undefined> {
  const { rest, params, query, path, hasAccounts } = context
  const [key, after] = [params.repository ?? '', query.get('after')]
  const wanted = { package: name, after: after ?? undefined, limit: PER_PAGE }
  const page = hasAccounts
    ? await rest.get(api`/repositories/${key}/package/history`, historyList, wanted)
    : await publishesAtNode(context, wanted)
  if (page.items.length === 0) return undefined
  return html`${!hasAccounts && html`<p class="note">This node knows who published the versions that exist. The primary knows the whole history.</p>`}
${timeline(context, name, page.items, known)}${pager(path, { tab: 'history', version: query.get('version') ?? undefined }, page, after)}`
}

/** The last few lines, beside the README. */
export async function recentHistory(context: PageContext, { version, newest }: OpenPackage): Promise<Content> {
  // Each entry in the log repeats all files of its version, so the history of a large data set is left to its tab.
  if (version.files_next !== undefined) return undefined
  const { repository, package: name } = version
  const wanted = { package: name, limit: RECENT }
  const page = await context.rest.find(api`/repositories/${repository}/package/history`, historyList, wanted)
  if (!page || page.items.length === 0) return undefined
  const brief = page.items.map((one) => ({ ...one, reason: null }))
  return html`<section><h2>Lately</h2>${timeline(context, name, brief, newest.items)}</section>`
}

function timeline(
  { params, nowMs }: PageContext,
  name: string,
  all: readonly Happening[],
  known: readonly VersionRow[],
): Html {
  const refused = new Set(known.flatMap(({ id, refusal }) => (refusal ? [id] : [])))
  const linking = { key: params.repository ?? '', name, refused }
  const items = joined(all).map(
    (one) =>
      html`<li class="${SENTENCES[one.action][0]}"><p>${sentenceOf(one, linking)}</p> ${ago(one.at, nowMs)}</li>\n`,
  )
  return html`<ol class="history">${items}</ol>`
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
      : [
          {
            action: 'published',
            at,
            by,
            repository,
            versions: [{ version, id, is_listed: true }],
            tag: null,
            reason: null,
          },
        ]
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

function sentenceOf(
  { action, by, repository, versions, tag, reason }: Happening,
  { key, name, refused }: Linking,
): Html {
  const linkTo = ({ version, id, is_listed }: Happening['versions'][number]): Content => {
    // If the image's display name is this very tag, its digest is shown instead.
    const text = shortened(version === tag ? id : version) || name
    // Tags move, so the link names the version as it is recorded.
    const to = refused.has(id) ? address.why(key, name, id) : address.package(key, name, id)
    return is_listed ? html`<a href="${to}">${text}</a>` : text
  }
  const named = versions.slice(0, MOST_NAMED).map((one, i) => html`${i > 0 && ', '}${linkTo(one)}`)
  const what = html`${named}${versions.length > MOST_NAMED && ` and ${versions.length - MOST_NAMED} more`}`
  const sentence = SENTENCES[action][1](what, html`<span class="tag">${tag ?? ''}</span>`)
  return html`<strong>${by ?? 'An administrator'}</strong> ${sentence}${repository !== key && ` in ${repository}`}${reason !== null && html`: <q>${clipped(reason)}</q>`}`
}
