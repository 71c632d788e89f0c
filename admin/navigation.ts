/** The areas, their pages and the breadcrumbs. All of them come from the registry of pages, so a new page appears in them by itself. */
import type { Gate } from '../protocol/registry/access/gate.js'
import type { Visitor } from './console-accounts.js'
import type { NavigationArea, NavigationLink } from './layout.js'
import { account, areas, pages } from './pages/index.js'
import type { AdminPage } from './pages/page.js'

/** The account page, which is not in the registry. */
const ACCOUNT = { text: 'Password', path: '/admin/account' }

/** The areas with the links that a visitor may follow. `page`: the one that is shown. */
export function navigationOf(
  { gate }: { gate: Pick<Gate, 'mayAudit' | 'mayAdminister'> },
  visitor: Visitor,
  page?: AdminPage,
): NavigationArea[] {
  const isKnown = visitor.session !== undefined
  const auditor = isKnown && gate.mayAudit(visitor.principal)
  const administrator = isKnown && gate.mayAdminister(visitor.principal)
  const is = { anybody: true, user: isKnown, auditor, administrator }
  return [...areas, account].flatMap((area) => {
    const registered = area.pages.flatMap(({ link, path }) => (link && is[link.for] ? [{ ...link, path }] : []))
    const links = area === account && isKnown ? [ACCOUNT, ...registered] : registered
    const isCurrent = page !== undefined && area.pages.includes(page)
    return links.length > 0 ? [{ title: area.title, links, isCurrent, isOwn: area === account }] : []
  })
}

/**
 * The breadcrumbs of a page: `own` if the page defines them, otherwise the registered pages whose paths are above its path. A page without a
 * link in the navigation is named after its last parameter.
 */
export function trailOf(
  page: AdminPage,
  params: Readonly<Record<string, string>>,
  own?: readonly NavigationLink[],
): readonly NavigationLink[] {
  if (!own) return registeredAbove(page, params)
  const top = page.path.startsWith('/browse/') && own[0]?.path !== '/browse'
  return top ? [...registeredAbove(page, params).slice(0, 1), ...own] : own
}

function registeredAbove(page: AdminPage, params: Readonly<Record<string, string>>): NavigationLink[] {
  const segments = page.path.split('/')
  return segments.slice(0, -1).flatMap((_, i) => {
    const pattern = segments.slice(0, i + 1).join('/')
    const above = pages.find(({ path }) => path === pattern)
    if (!above) return []
    const name = /^\{(\w+)\*?\}$/.exec(segments[i] ?? '')?.[1]
    const text = name === undefined ? above.link?.text : params[name]
    return text === undefined ? [] : [{ text, path: filled(pattern, params) }]
  })
}

function filled(pattern: string, params: Readonly<Record<string, string>>): string {
  return pattern.replace(/\{(\w+)(\*?)\}/g, (_, name: string, several: string) => {
    const value = params[name] ?? ''
    return several ? value.split('/').map(encodeURIComponent).join('/') : encodeURIComponent(value)
  })
}
