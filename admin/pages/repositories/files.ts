/** The folders and files of a repository. A folder opens in place; without scripts, each is a page of its own. */
import type { z } from 'zod'
import { folderShape } from '../../../protocol/rest/shapes/contents.js'
import { artifactDetailShape } from '../../../protocol/rest/shapes/records.js'
import { statisticsShape } from '../../../protocol/rest/shapes/statistics.js'
import { copyable } from '../../copy.js'
import { type Content, type Html, html } from '../../html.js'
import { api, apiBelow, queryOf } from '../../rest.js'
import { ago, properties } from '../../table.js'
import { bytes, count, grouped } from '../../units.js'
import { address } from '../address.js'
import { copiesSection } from '../packages/copies.js'
import { type DownloadStatistics, downloadChart } from '../packages/downloads.js'
import type { AdminPage, PageContext, PageView } from '../page.js'
import { holdsPlainFiles, repositoryOf } from './kinds.js'

const PER_PAGE = '100'
type Folder = z.output<typeof folderShape>
type File = z.output<typeof artifactDetailShape>

export const filePages: readonly AdminPage[] = [
  { path: '/browse/{repository}/files', tab: 'files', isOpen: true, show: (context) => showFolder(context, '') },
  {
    path: '/browse/{repository}/files/{path*}',
    tab: 'files',
    isOpen: true,
    show: async (context) => {
      const { rest, params, path } = context
      const wanted = params.path ?? ''
      // People shorten URLs by hand, so a path without a trailing slash may be a folder, too.
      const file = path.endsWith('/')
        ? undefined
        : await rest.find(apiBelow`/repositories/${params.repository ?? ''}/artifacts/${wanted}`, artifactDetailShape)
      return file ? showFile(context, file) : showFolder(context, `${wanted}/`)
    },
    handlers: {
      remove: async ({ rest, params: { repository = '' }, of }) => {
        await rest.send('DELETE', apiBelow`/repositories/${repository}/artifacts/${of}`)
        const notice = `Removed ${of}. To undo it, choose it below.`
        return { redirect: `${address.repository(repository)}/removed`, notice }
      },
    },
  },
  {
    path: '/browse/{repository}/download/{path*}',
    isOpen: true,
    show: async ({ rest, params }) => {
      const reply = await rest.raw(apiBelow`/repositories/${params.repository ?? ''}/download/${params.path ?? ''}`)
      // Nothing that somebody uploaded is shown as a page of this origin.
      const own = { 'content-disposition': 'attachment', 'content-security-policy': "sandbox; default-src 'none'" }
      return { download: { ...reply, headers: { ...own, ...reply.headers } } }
    },
  },
]

async function showFolder(context: PageContext, path: string): Promise<PageView> {
  const key = context.params.repository ?? ''
  const steps = path.split('/').slice(0, -1)
  return {
    title: steps.at(-1) ?? key,
    trail: path === '' ? [] : trailTo(key, steps),
    content: await folderContent(context, path),
  }
}

/** `path`: with a trailing slash, or '' for the whole repository. */
export async function folderContent(context: PageContext, path: string): Promise<Html> {
  const { rest, params, query } = context
  const key = params.repository ?? ''
  const after = query.get('after') ?? undefined
  const page = await rest.get(api`/repositories/${key}/folders`, folderShape, { path, after, limit: PER_PAGE })
  return html`${path !== '' && (await folderHeading(context, key, path))}${after !== undefined && html`<p><a href="${address.files(key, path)}">From the beginning</a></p>`}
${page.items.length === 0 ? html`<p class="empty">Nothing is stored here.</p>` : html`<ul class="tree" id="level">${entries(key, path, page, context)}</ul>`}`
}

/** The formats of packages choose the folders of their files themselves. */
async function folderHeading(context: PageContext, key: string, path: string): Promise<Html> {
  const { rest, params, publishes } = context
  const uploads = publishes(key) && (await holdsPlainFiles(rest, await repositoryOf(rest, params)))
  const access = accessTo(key, path, context)
  return html`<div class="heading"><h2>${path.split('/').at(-2)}</h2><div class="actions">${uploads && html`<a class="way" href="${address.repository(key)}/upload?${queryOf({ path })}">Upload here</a>`}${access && html`<a class="way" href="${access}">Access to this folder</a>`}</div></div>`
}

function entries(key: string, folderPath: string, { items, next }: Folder, context: PageContext): Content {
  const more = next !== null && `${address.files(key, folderPath)}?${new URLSearchParams({ after: next })}`
  return [
    ...items.map((entry) =>
      entry.is_folder ? folderEntry(key, entry, context) : fileEntry(key, entry, context.nowMs),
    ),
    more &&
      html`<li><a class="more" href="${more}" hx-get="${more}" hx-select="#level > li" hx-target="closest li" hx-swap="outerHTML">More …</a></li>`,
  ]
}

function folderEntry(key: string, { name, path }: { name: string; path: string }, context: PageContext): Html {
  const link = address.files(key, path)
  const access = accessTo(key, path, context)
  return html`<li class="folder"><details hx-get="${link}" hx-trigger="toggle once" hx-select="#level > li" hx-target="find ul" hx-swap="innerHTML"><summary aria-label="Contents of ${name}"></summary><ul></ul></details><a href="${link}">${name}</a>${access && html`<a class="access" href="${access}" aria-label="Access to ${name.slice(0, -1)}">Access</a>`}</li>\n`
}

/** The page that says who may use a folder. undefined: the visitor may not see it. */
function accessTo(key: string, path: string, { configures, audits }: PageContext): string | undefined {
  return configures(key) || audits ? `${address.repository(key)}/access?${queryOf({ path })}` : undefined
}

function fileEntry(key: string, { name, path, size, published_at }: Folder['items'][number], nowMs: number): Html {
  return html`<li class="file"><a href="${address.files(key, path)}">${name}</a><span>${size !== null && bytes(size)} ${ago(published_at, nowMs)}</span></li>\n`
}

async function showFile(context: PageContext, file: File): Promise<PageView> {
  const { rest, params, forms, removes, hasPage } = context
  const key = params.repository ?? ''
  const downloads = await rest.find(api`/repositories/${key}/statistics`, statisticsShape, {
    path: file.path,
    days: '90',
  })
  const steps = file.path.split('/')
  const isPlain = file.version === '' && file.package === file.path
  const owner: [string, Content] = [
    isPlain ? 'More' : 'Package',
    html`<a href="${address.package(key, file.package, file.version)}">${isPlain ? 'Commands and history' : `${file.package} ${file.version}`.trim()}</a>`,
  ]
  const own = Object.entries(file.properties)
  return {
    title: steps.at(-1) ?? key,
    trail: trailTo(key, steps),
    content: html`<h2>${steps.at(-1)}</h2><p class="actions"><a class="way main" href="${address.download(key, file.path)}" download>Download</a> <a class="way" href="${address.contents(key, file.path)}">Look inside</a></p>
${properties(
  ['Size', html`<span title="${count(file.size, 'byte')}">${bytes(file.size)}</span>`],
  ...(hasPage(key, file) ? [owner] : []),
  [
    file.upstream_date === null ? 'First seen here' : 'Published',
    ago(file.upstream_date ?? file.published_at, context.nowMs),
  ],
  ['Downloads', downloadsOf(file, downloads)],
)}
<section><h2>Checksums</h2>${Object.entries(file.checksums).map(([name, sum]) => sum !== undefined && html`<h3>${NAMES[name] ?? name}</h3>${copyable(sum, NAMES[name] ?? name)}`)}</section>
${own.length > 0 && html`<section><h2>Properties</h2>${properties(...own)}</section>`}
<section><h2>Proof</h2><p>The primary's signed log proves that this file is what was published. This command checks it:</p>
${copyable(`cairn verify ${addressOf(file, key)}`, 'Command that verifies the file')}</section>
${copiesSection(context, key, file.path)}
${downloads && downloads.days.length > 0 && html`<section><h2>Downloads over 90 days</h2>${downloadChart(downloads.days, 90, context.nowMs)}</section>`}
${isPlain && removes(key) && forms.form('remove', { button: `Remove ${steps.at(-1)}`, of: file.path, danger: 'Remove this file' })}`,
  }
}

const NAMES: Record<string, string> = { sha256: 'SHA-256', sha1: 'SHA-1', sha512: 'SHA-512', md5: 'MD5' }

function downloadsOf({ download_count }: File, known: DownloadStatistics | undefined): Content {
  const total = known?.total ?? download_count
  return total === null ? 'known at the primary only' : grouped(total)
}

/** The address that clients use, which `cairn verify` takes. */
function addressOf({ download_url }: File, key: string): string {
  return download_url.replace(`/api/v1/repositories/${key}/download/`, `/repository/${key}/`)
}

/** `steps`: the folders on the way, and the page's own name. */
function trailTo(key: string, steps: readonly string[]): { text: string; path: string }[] {
  const above = steps.slice(0, -1).map((text, i) => ({
    text,
    path: address.files(key, `${steps.slice(0, i + 1).join('/')}/`),
  }))
  return [{ text: 'All files', path: address.files(key) }, ...above]
}
