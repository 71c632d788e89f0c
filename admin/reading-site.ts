/**
 * The console of a node: the pages that are open to everybody, from the node's own records, so that they work while the primary is away.
 * It has no sessions, and no forms that change anything. To see private packages, visitors enter a token in the browser's own dialog (HTTP
 * Basic). Other sites cannot misuse the remembered credentials, since no request changes anything and pages cannot be framed.
 */

import type { Principal } from '../protocol/contract/records/principal.js'
import { empty, type Reply } from '../protocol/http/reply.js'
import { type HttpRequest, isBrowser } from '../protocol/http/request.js'
import { errorHeaders, statusOf } from '../protocol/http/status.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { isManualPath } from '../protocol/runtime/manual.js'
import { type PageReplies, pageFinder, showPage } from './administration.js'
import { openAssets } from './assets.js'
import type { Visitor } from './console-accounts.js'
import { manualSite } from './docs/manual-site.js'
import { type Content, html } from './html.js'
import { pageReply, type ReadingNode, renderDocument } from './layout.js'
import { problemAlert } from './login.js'
import { navigationOf } from './navigation.js'
import type { PageSource } from './site-source.js'

export interface ReadingSiteSource extends PageSource {
  /** How old the node's knowledge is at the moment. */
  node: () => ReadingNode
  /** Throws `unauthenticated`, and `unavailable` if only the primary could check the credentials. */
  authenticate: (request: HttpRequest) => Principal | Promise<Principal>
}

/** Answers GET and HEAD. */
export type ReadingSite = (request: HttpRequest) => Promise<Reply>

const LOGIN = '/admin/login'
const UNKNOWN = 'page_missing'

export async function openReadingSite(source: ReadingSiteSource): Promise<ReadingSite> {
  const { assets, serve } = await openAssets()
  const find = pageFinder(source)
  const manual = manualSite()

  const repliesFor = (request: HttpRequest, visitor: Visitor): PageReplies => ({
    page: ({ title, content, status, headers, areas }) => {
      const address = request.query === '' ? request.path : `${request.path}?${request.query}`
      const frame = {
        assets,
        title,
        visitor,
        administrator: false,
        navigation: areas ?? navigationOf(source, visitor),
        address,
      }
      return pageReply(renderDocument({ ...frame, node: source.node() }, content), status, headers)
    },
    refused,
    toLogin: () => toLogin(request),
  })
  const problemPage = (request: HttpRequest, title: string, error: RegistryError, hint?: Content): Reply => {
    const nobody = { principal: source.gate.anonymous, session: undefined }
    const content = html`<h1>${title}</h1>${problemAlert(`${error.message}.`)}${hint}`
    return repliesFor(request, nobody).page({
      title,
      content,
      status: statusOf(error),
      headers: errorHeaders(error),
    })
  }

  const answer = async (request: HttpRequest): Promise<Reply> => {
    const principal = await source.authenticate(request)
    const visitor = { principal, session: undefined }
    const frame = repliesFor(request, visitor)
    const query = new URLSearchParams(request.query)
    // Browsers send credentials to all addresses below the one that asked for them, so the root asks.
    if (request.path === '/' && query.has('login'))
      return principal.user ? empty(303, { location: ownPath(query.get('login')), ...NEVER_KEPT }) : challenge(request)
    if (request.path === LOGIN) return toLogin(request)
    const visit = find(request)
    if (visit?.page.isOpen) return showPage(visit, request, visitor, frame)
    throw new RegistryError('missing', 'There is no such page at this node. It may be at the primary', {
      code: UNKNOWN,
    })
  }
  /** Credentials only put the visitor's name into the header, so the manual is also shown if they cannot be checked. */
  const showManual = async (request: HttpRequest): Promise<Reply> => {
    const identify = async () => source.authenticate(request)
    const principal = await identify().catch(() => source.gate.anonymous)
    return repliesFor(request, { principal, session: undefined }).page(await manual(request))
  }
  const challenge = (request: HttpRequest) =>
    problemPage(
      request,
      'Log in',
      new RegistryError('unauthenticated', 'This needs credentials'),
      html`<p>Give your user name, and an API token or your password. While the primary is away, only tokens can be checked. Browsers forget them when they are closed.</p>`,
    )

  return (request) => {
    const asset = serve(request)
    if (asset) return Promise.resolve(asset)
    if (isManualPath(request.path)) return showManual(request)
    return answer(request).catch((error: unknown) => {
      const isUnknown = error instanceof RegistryError && error.code === UNKNOWN
      if (!(error instanceof RegistryError) || (isUnknown && !isBrowser(request))) throw error
      return problemPage(request, 'Page not available', error)
    })
  }
}

const NEVER_KEPT = { 'cache-control': 'no-store' }

function refused(error: unknown): ReturnType<PageReplies['refused']> {
  if (!(error instanceof RegistryError)) throw error
  return { problem: `${error.message}.`, status: statusOf(error), headers: errorHeaders(error) }
}

function toLogin({ query }: HttpRequest): Reply {
  const next = new URLSearchParams(query).get('next') ?? '/'
  return empty(303, { location: `/?${new URLSearchParams({ login: next })}`, ...NEVER_KEPT })
}

/** Never another host: browsers read '//' and '/\' as the beginning of one. */
function ownPath(text: string | null): string {
  return text !== null && /^\/(?![/\\])[\x21-\x7e]*$/.test(text) ? text : '/'
}
