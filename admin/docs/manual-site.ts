/**
 * The manual at `/docs`: contents, pages and search. It is the same for every visitor and knows nothing of the registry, so it needs neither a
 * log-in nor the primary. The files are read and rendered when somebody first asks for a page.
 */
import type { HttpRequest } from '../../protocol/http/request.js'
import { MANUAL_PATH, manualPath } from '../../protocol/runtime/manual.js'
import type { PageContent } from '../administration.js'
import { type Content, type Html, html } from '../html.js'
import { type ManualChapter, type ManualEntry, readContents, readSource } from './contents.js'
import type { RenderedManualPage } from './render.js'
import { LONGEST_QUERY, type ManualHit, searchManual } from './search.js'

interface Manual {
  chapters: readonly ManualChapter[]
  pages: readonly (ManualEntry & RenderedManualPage)[]
}

export type ManualSite = (request: Pick<HttpRequest, 'path' | 'query'>) => Promise<PageContent>

export function manualSite(): ManualSite {
  let loaded: Promise<Manual> | undefined
  return async ({ path, query }) => {
    loaded ??= loadManual().catch((error: unknown) => {
      loaded = undefined
      throw error
    })
    const manual = await loaded
    const name = path.slice(MANUAL_PATH.length + 1)
    const asked = new URLSearchParams(query).get('q')?.trim().slice(0, LONGEST_QUERY)
    if (name === '' && asked) return searchPage(manual, asked)
    if (path === MANUAL_PATH) return contentsPage(manual)
    return textPage(manual, name) ?? movedPage(manual, name) ?? missingPage(manual, name)
  }
}

async function loadManual(): Promise<Manual> {
  const { renderManualPage } = await import('./render.js')
  const chapters = await readContents()
  const pages: Manual['pages'][number][] = []
  // One page at a time, so that other requests are answered in between.
  for (const entry of chapters.flatMap(({ entries }) => entries))
    pages.push({ ...entry, ...renderManualPage(entry.name, await readSource(entry.name)) })
  return { chapters, pages }
}

function contentsPage({ chapters }: Manual): PageContent {
  const lists = chapters.map(({ title, entries }) => html`<section><h2>${title}</h2>${linksTo(entries)}</section>`)
  const content = html`<h1>Manual</h1>${searchForm('')}<div class="chapters">${lists}</div>`
  return { title: 'Manual', content: html`<div class="manual-contents">${content}</div>` }
}

function textPage(manual: Manual, name: string): PageContent | undefined {
  const at = manual.pages.findIndex((page) => page.name === name)
  const [previous, page, next] = [manual.pages[at - 1], manual.pages[at], manual.pages[at + 1]]
  if (!page) return undefined
  const neighbour = (rel: string, label: string, entry: ManualEntry | undefined) =>
    entry && html`<a rel="${rel}" href="${manualPath(entry.name)}"><small>${label}</small> ${entry.title}</a>`
  const content = html`<article class="readme">${page.body}</article>
<nav class="neighbours" aria-label="Previous and next page">${neighbour('prev', 'Previous', previous)}${neighbour('next', 'Next', next)}</nav>`
  return { title: `${page.title} · Manual`, content: besideContents(manual, content, { name }) }
}

function searchPage(manual: Manual, query: string): PageContent {
  const hits = searchManual(manual.pages, query)
  const none = html`<p class="empty">The manual has nothing about “${query}”. Try another word, or look through the contents.</p>`
  const content = html`<h1>Results for “${query}”</h1>${hits.length > 0 ? hitList(hits) : none}`
  return { title: `${query} · Manual`, content: besideContents(manual, content, { query }) }
}

/** People also type the name of a page's file, a chapter alone, or a slash at the end. */
function movedPage({ pages }: Manual, name: string): PageContent | undefined {
  // Clients print a link in the middle of a sentence, and terminals take the punctuation after it for a part of the link.
  const meant = name.replace(/[.,;:)"'\]]{1,4}$/, '').replace(/(?:\.md|\/)$/, '')
  const page = pages.find((one) => one.name === meant || one.name.startsWith(`${meant}/`))
  if (!page && meant !== '') return undefined
  const location = manualPath(page?.name)
  return { title: 'Moved', content: html`<h1><a href="${location}">Moved</a></h1>`, status: 302, headers: { location } }
}

function missingPage(manual: Manual, name: string): PageContent {
  const hits = searchManual(manual.pages, name.slice(name.lastIndexOf('/') + 1).replace(/\.md$|-/g, ' ')).slice(0, 5)
  const content = html`<h1>Page not found</h1><p>The manual of this version has no page <code>${name}</code>. ${hits.length > 0 ? 'These pages may be what you are looking for.' : 'Search it, or look through the contents.'}</p>${hits.length > 0 && hitList(hits)}`
  return { title: 'Page not found · Manual', content: besideContents(manual, content, {}), status: 404 }
}

/** Only the chapter of the page that is shown is open. */
function besideContents(
  { chapters }: Manual,
  content: Content,
  { name, query = '' }: { name?: string; query?: string },
): Html {
  const lists = chapters.map(
    ({ title, entries }) =>
      html`<details${entries.some((entry) => entry.name === name) && html` open`}><summary>${title}</summary>${linksTo(entries, name)}</details>`,
  )
  return html`<div class="manual">${searchForm(query)}<div class="text">${content}</div><nav class="contents" aria-label="Contents of the manual">${lists}</nav></div>`
}

function linksTo(entries: readonly ManualEntry[], current?: string): Html {
  return html`<ul>${entries.map(({ name, title }) => html`<li><a href="${manualPath(name)}"${name === current && html` aria-current="page"`}>${title}</a></li>`)}</ul>`
}

function searchForm(query: string): Html {
  return html`<form role="search" action="${MANUAL_PATH}"><input type="search" name="q" value="${query}" aria-label="Search the manual" placeholder="Find a subject" autocapitalize="none" maxlength="${LONGEST_QUERY}"><button>Search</button></form>`
}

function hitList(hits: readonly ManualHit[]): Html {
  const items = hits.map(({ page, section: { anchor, heading }, snippet }) => {
    const link = manualPath(anchor === '' ? page.name : `${page.name}#${anchor}`)
    return html`<li><a href="${link}">${page.title}${anchor !== '' && ` › ${heading}`}</a><p>${snippet}</p></li>`
  })
  return html`<ol class="hits">${items}</ol>`
}
