/** The layout that all pages share: document head, search, navigation, visitor information and response headers. */
import type { Reply } from '../protocol/http/reply.js'
import { isManualPath, manualPath } from '../protocol/runtime/manual.js'
import type { Visitor } from './console-accounts.js'
import { helpPageOf } from './docs/console-help.js'
import { type Content, type Html, html } from './html.js'
import { duration } from './units.js'

export interface AssetUrls {
  /** URLs that change with the content of the file. */
  style: string
  script: string
  icon: string
}

export interface NavigationLink {
  text: string
  path: string
}

/** Pages that belong together. The header leads to the first one, which leads to the others. */
export interface NavigationArea {
  title: string
  links: readonly NavigationLink[]
  isCurrent: boolean
  /** The visitor's own pages, behind their name. */
  isOwn: boolean
}

export interface PageLayout {
  assets: AssetUrls
  title: string
  visitor: Visitor
  /** Whether the visitor is an administrator. */
  administrator: boolean
  /** The areas that the visitor may enter. */
  navigation: readonly NavigationArea[]
  /** Path and query of the page, to which a log-in returns. */
  address: string
  /** Set for pages of a node. They have no forms, and say how old the node's records are. */
  node?: ReadingNode
}

export interface ReadingNode {
  name: string
  /** Time since the node last knew that its records were current; undefined if it never did. */
  ageMs: number | undefined
  /** The node reads the records of packages at the primary. */
  isBorrowing?: boolean
  /** Where visitors can change something, if browsers reach the primary. */
  primaryUrl?: string | undefined
}

const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
].join('; ')

const PAGE_HEADERS = {
  'content-type': 'text/html; charset=utf-8',
  'cache-control': 'no-store',
  'content-security-policy': POLICY,
  // With `no-referrer`, browsers would send no origin along with forms.
  'referrer-policy': 'same-origin',
  'x-frame-options': 'DENY',
}

/** The content security policy forbids the inline styles that htmx would add for its indicators. */
const HTMX = '{"includeIndicatorCSS":false}'

/** A node that heard from the primary within this time has current records. */
const CURRENT_MS = 60_000
/** These pages have a search box of their own in their content. */
const SEARCH_PAGES = ['/', '/search']

export function renderDocument(frame: PageLayout, content: Content): string {
  const { assets, title, navigation, node } = frame
  const path = frame.address.split('?')[0] ?? ''
  // The manual has its own search, and says nothing about the machine that serves it.
  const isManual = isManualPath(path)
  return `<!doctype html>\n${
    html`<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="htmx-config" content="${HTMX}">
<title>${title === 'Cairn' ? title : `${title} · Cairn`}</title>
<link rel="icon" type="image/svg+xml" href="${assets.icon}">
<link rel="stylesheet" href="${assets.style}">
<script src="${assets.script}" defer></script>
</head>
<body>
<a class="skip" href="#content">Skip to content</a>
<header class="top">
<a class="brand" href="/" aria-label="Cairn, home">${logo()}<span>Cairn</span></a>
<button class="menu" type="button" popovertarget="areas">Menu</button>
${areasMenu(navigation, isManual)}${!isManual && !SEARCH_PAGES.includes(path) && searchBox()}
<div class="viewer">${helpLink(path)}${viewer(frame, path)}</div>
</header>
<main id="content" tabindex="-1">
${node && !isManual && standing(node)}${content}
</main>
<footer class="foot"><p><a href="/api/v1/openapi.json">REST interface</a> · <a href="/health">Health</a> · <a href="/metrics">Metrics</a></p></footer>
</body>
</html>
`.text
  }`
}

/** The heading of a page, below its breadcrumbs. `create`: leads to the form for another item of the page's list. */
export function pageHeading(
  title: string,
  trail: readonly NavigationLink[],
  create?: NavigationLink,
  beside?: Content,
): Html {
  const crumbs = trail.map(({ text, path }) => html`<li><a href="${path}">${text}</a></li>`)
  return html`${crumbs.length > 0 && html`<nav class="trail" aria-label="Breadcrumbs"><ol>${crumbs}</ol></nav>`}<div class="heading"><h1>${title}</h1>${beside}${create && html`<a class="way main" href="${create.path}">${create.text}</a>`}</div>
`
}

/** A row of links to pages that belong together. `current`: the path of the page that is shown. */
export function tabs(label: string, links: readonly NavigationLink[], current: string | undefined): Html {
  return html`<nav class="tabs" aria-label="${label}">${links.map(({ text, path }) => html`<a href="${path}"${path === current && html` aria-current="page"`}>${text}</a>`)}</nav>
`
}

export function pageReply(body: string, status = 200, headers: Record<string, string> = {}): Reply {
  return { status, headers: { ...PAGE_HEADERS, ...headers }, body }
}

/** The hidden field that proves that the form was rendered for this session. */
export function csrfField({ session }: Visitor): Html {
  return html`<input type="hidden" name="csrf" value="${session?.csrf ?? ''}">`
}

function searchBox(): Html {
  return html`<form class="find" role="search" action="/search"><input type="search" name="q" aria-label="Search packages" placeholder="Search" autocomplete="off" autocapitalize="none" spellcheck="false" maxlength="400"><kbd aria-hidden="true">/</kbd></form>`
}

function helpLink(path: string): Content {
  const page = helpPageOf(path)
  return page && html`<a class="help" href="${manualPath(page)}" title="The manual about this page">Help</a>`
}

function areasMenu(areas: readonly NavigationArea[], isManual: boolean): Html {
  const items = areas.map(
    ({ title, links, isCurrent, isOwn }) =>
      !isOwn &&
      html`<li><a href="${links[0]?.path}"${isCurrent && html` aria-current="true"`}>${title}</a>${shortcuts(links)}</li>`,
  )
  const manual = html`<li><a href="${manualPath()}"${isManual && html` aria-current="true"`}>Manual</a></li>`
  return html`<nav class="areas" id="areas" aria-label="Areas" popover><ul>${items}${manual}</ul></nav>
`
}

/** The pages of an area, shown while the pointer rests on its name. Keyboards and fingers reach them by the area's tabs. */
function shortcuts(links: readonly NavigationLink[] = []): Content {
  return (
    links.length > 1 &&
    html`<ul class="shortcuts">${links.map(({ text, path }) => html`<li><a href="${path}">${text}</a></li>`)}</ul>`
  )
}

const NEW_TOKEN: NavigationLink = { text: 'Make a token', path: '/admin/tokens?new' }

function viewer({ visitor, administrator, node, address, navigation }: PageLayout, path: string): Content {
  const { principal, session } = visitor
  if (node && principal.user) return html`<p><strong>${principal.name}</strong></p>`
  if (session)
    return html`<div class="own"><p><a href="/admin/account" aria-label="Your account, ${principal.name}">${principal.name}</a>${administrator && html`<span class="hidden">, administrator</span>`}</p>${shortcuts([...(navigation.find(({ isOwn }) => isOwn)?.links ?? []), NEW_TOKEN])}</div>
<form method="post" action="/admin/logout">${csrfField(visitor)}<button>Log out</button></form>`
  if (path.startsWith('/admin/login') || path === '/admin/password') return undefined
  const next = path === '/' ? '' : `?${new URLSearchParams({ next: address })}`
  return html`<a class="way" href="/admin/login${next}">Log in</a>`
}

function standing({ name, ageMs, isBorrowing = false, primaryUrl }: ReadingNode): Html {
  const age = ageMs === undefined ? 'of unknown age' : ageMs < CURRENT_MS ? 'current' : `${duration(ageMs)} old`
  return html`<p class="${age === 'current' && !isBorrowing ? 'note' : 'notice'}" role="status">Node <strong>${name}</strong>. Its records are ${age}.${isBorrowing && ' It has not loaded all of them yet, so it cannot serve without the primary, and its searches are incomplete.'}${primaryUrl !== undefined && html` Changes are made at <a href="${primaryUrl}">the primary</a>.`}</p>
`
}

/** The browser tab's icon, which no style sheet colours. */
export function icon(): string {
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 48 48"><g fill="#2f6f5e">${STONES.text}</g></svg>`
}

function logo(): Html {
  return html`<svg viewBox="0 0 48 48" width="28" height="28" aria-hidden="true"><g fill="currentColor">${STONES}</g></svg>`
}

const STONES = html`<ellipse cx="24" cy="40" rx="20" ry="6"/><ellipse cx="24" cy="28" rx="14" ry="5"/><ellipse cx="25" cy="18" rx="9" ry="4"/><ellipse cx="24" cy="10" rx="5" ry="3"/>`
