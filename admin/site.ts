/**
 * Serves `/`, the pages below `/admin/` and the manual. Every change is made by a form that was rendered for the visitor's session and sent from this
 * origin. The content security policy forbids inline scripts and styles, framing and foreign origins. Pages are never cached.
 */

import { readForm } from '../protocol/http/body.js'
import { empty, json, type Reply } from '../protocol/http/reply.js'
import { type HttpRequest, isBrowser } from '../protocol/http/request.js'
import { errorHeaders, statusOf } from '../protocol/http/status.js'
import { refuseCrossSite } from '../protocol/registry/access/refusal.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { isManualPath } from '../protocol/runtime/manual.js'
import { ACCOUNT_TITLE, accountPage, accountView, changeAccount, newFactorPage } from './account.js'
import {
  isTransfer,
  liveView,
  type PageContent,
  type PageReplies,
  pageFinder,
  showPage,
  submitForm,
  transfer,
} from './administration.js'
import { openAssets } from './assets.js'
import type { Visitor } from './console-accounts.js'
import { manualSite } from './docs/manual-site.js'
import { html } from './html.js'
import { type AssetUrls, pageReply, renderDocument } from './layout.js'
import { EVENTS, LiveUpdates } from './live-updates.js'
import { codeForm, loginForm, problemAlert, recoveryCodes } from './login.js'
import { navigationOf } from './navigation.js'
import { withNotice } from './notice.js'
import { oldLink } from './old-links.js'
import { operationsNow } from './pages/operations/overview.js'
import { PASSWORD_LINK, PASSWORD_LINK_TITLE, passwordLinkForm } from './password-link.js'
import { restReader } from './rest.js'
import type { ConsoleSiteSource } from './site-source.js'
import { SUGGESTIONS, suggested } from './suggestions.js'

/** Returns undefined where there is no page. Browsers get a page that says so. */
export type ConsoleSite = (request: HttpRequest, visitor: Visitor) => Promise<Reply> | undefined

/** What changes on the operators' page, for programs that ask for it. Pages follow `EVENTS`. */
const FIGURES = '/admin/live'
/** Open pages send requests to these paths by themselves, so they do not show that a person is present. */
export const UNATTENDED: readonly string[] = [FIGURES, EVENTS]

const LOGIN = '/admin/login'
const ACCOUNT = '/admin/account'

type Answer = (request: HttpRequest, visitor: Visitor) => Promise<Reply>

export async function openConsoleSite(source: ConsoleSiteSource): Promise<ConsoleSite> {
  const { assets, serve } = await openAssets()
  const pages = new Pages(source, assets)
  const find = pageFinder(source)
  const manual = manualSite()
  const updates = new LiveUpdates({
    find: (page, visitor) => {
      const visit = find(page)
      return visit && liveView(visit, page, visitor)
    },
    revisit: (request) => source.console.revisit(request),
    ending: source.ending,
  })
  const reads: Record<string, Answer> = {
    [FIGURES]: (request, visitor) => pages.figures(request, visitor),
    [EVENTS]: (request, visitor) => updates.open(request, visitor),
    [SUGGESTIONS]: async (request, visitor) =>
      pageReply((await suggested(restReader(source.rest, request, visitor), request)).text),
    [LOGIN]: (request, visitor) => pages.login(request, visitor),
    [PASSWORD_LINK]: (request, visitor) => pages.passwordLink(request, visitor),
    [ACCOUNT]: (request, visitor) => pages.account(request, visitor),
  }
  const forms: Record<string, Answer> = {
    [LOGIN]: (request, visitor) => pages.enter(request, visitor),
    [PASSWORD_LINK]: (request, visitor) => pages.passwordLink(request, visitor),
    '/admin/logout': (request, visitor) => pages.leave(request, visitor),
    '/admin/second-factor': (request, visitor) => pages.second(request, visitor),
    [ACCOUNT]: (request, visitor) => pages.changeAccount(request, visitor),
    [`${ACCOUNT}/second-factor`]: (request, visitor) => pages.beginFactor(request, visitor),
    [`${ACCOUNT}/second-factor/confirm`]: (request, visitor) => pages.confirmFactor(request, visitor),
    [`${ACCOUNT}/second-factor/remove`]: (request, visitor) => pages.removeFactor(request, visitor),
    '/admin/passkey': (request, visitor) => pages.enterByPasskey(request, visitor),
    '/admin/passkey/options': (request) => pages.passkeyOptions(request, undefined),
    [`${ACCOUNT}/passkeys`]: (request, visitor) => pages.addPasskey(request, visitor),
    [`${ACCOUNT}/passkeys/options`]: (request, visitor) => pages.passkeyOptions(request, visitor),
    [`${ACCOUNT}/passkeys/remove`]: (request, visitor) => pages.removePasskey(request, visitor),
    [`${ACCOUNT}/sessions/end`]: (request, visitor) => pages.endSession(request, visitor),
  }
  const site: ConsoleSite = (request, visitor) => {
    const way = source.console.providerLogin(request)
    if (way) return way.catch((error: unknown) => pages.logInRefused(request, visitor, error))
    const visit = forms[request.path] ? undefined : find(request)
    if (visit && request.method === 'POST' && isTransfer(request)) return transfer(visit, request, visitor)
    if (request.method === 'POST')
      return visit?.page.handlers
        ? submitForm(visit, request, visitor, pages.frame(request, visitor))
        : forms[request.path]?.(request, visitor)
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined
    if (isManualPath(request.path)) return manual(request).then((page) => pages.frame(request, visitor).page(page))
    const asset = serve(request) ?? oldLink(request)
    if (asset) return Promise.resolve(asset)
    return visit
      ? showPage(visit, request, visitor, pages.frame(request, visitor))
      : (reads[request.path]?.(request, visitor) ?? (isBrowser(request) ? pages.unknown(request, visitor) : undefined))
  }
  return source.secure ? (request, visitor) => site(request, visitor)?.then(withHsts) : site
}

/** HTTP Strict Transport Security, RFC 6797. */
function withHsts(reply: Reply): Reply {
  return { ...reply, headers: { ...reply.headers, 'strict-transport-security': 'max-age=31536000' } }
}

class Pages {
  readonly #source: ConsoleSiteSource
  readonly #assets: AssetUrls

  constructor(source: ConsoleSiteSource, assets: AssetUrls) {
    this.#source = source
    this.#assets = assets
  }

  /** The reply builder for the administration pages. */
  frame(request: HttpRequest, visitor: Visitor): PageReplies {
    return {
      page: (content) => this.#page(request, visitor, content),
      refused,
      toLogin: () => toLogin(request),
    }
  }

  /** The figures of the registry alone, for programs that ask for them. */
  async figures(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const { rest, nowMs } = this.#source
    const { content } = await operationsNow(restReader(rest, request, visitor), nowMs())
    return pageReply(html`${content}`.text)
  }

  async login(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#login(request, visitor, { next: new URLSearchParams(request.query).get('next') ?? '/' })
  }

  async enter(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const form = await readForm(request)
    const [username, password, next] = [form.get('username') ?? '', form.get('password') ?? '', form.get('next') ?? '/']
    try {
      refuseCrossSite(request)
      const entered = await this.#source.console.logIn({ username, password }, request, next)
      return 'reply' in entered
        ? entered.reply
        : this.#page(request, visitor, { title: 'Log in', content: codeForm({ ...entered, next }) })
    } catch (error) {
      return this.#login(request, visitor, { next, username, ...refused(error) })
    }
  }

  async second(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const form = await readForm(request)
    const ticket = form.get('ticket') ?? ''
    try {
      refuseCrossSite(request)
      const { reply, codes } = await this.#source.console.confirmLogin(ticket, form.get('code') ?? '', request)
      if (!codes) return reply
      const { location = '/', ...headers } = reply.headers
      return this.#page(request, visitor, {
        title: 'Recovery codes',
        content: recoveryCodes(codes, location),
        status: 200,
        headers,
      })
    } catch (error) {
      const { problem, status, headers } = refused(error)
      return this.#page(request, visitor, { title: 'Log in', content: codeForm({ ticket, problem }), status, headers })
    }
  }

  /** Shows the form behind a password link, and takes it. The log-in page follows. */
  async passwordLink(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const isSent = request.method === 'POST'
    const form = isSent ? await readForm(request) : new URLSearchParams(request.query)
    const [ticket, password] = [form.get('ticket') ?? '', form.get('password') ?? '']
    const title = PASSWORD_LINK_TITLE
    let user: string | undefined
    try {
      user = await this.#source.console.userOfLink(ticket)
      if (!isSent) return this.#page(request, visitor, { title, content: passwordLinkForm(ticket, user) })
      refuseCrossSite(request)
      if (password !== form.get('again')) throw new RegistryError('invalid', 'These were two different passwords')
      await this.#source.console.setPasswordByLink(request, ticket, password)
      return this.#login(request, visitor, { next: '/', username: user })
    } catch (error) {
      const { problem, status } = refused(error)
      return this.#page(request, visitor, { title, content: passwordLinkForm(ticket, user, problem), status })
    }
  }

  /** Shows why an identity provider refused a log-in. Clients that are not browsers get the error itself. */
  async logInRefused(request: HttpRequest, visitor: Visitor, error: unknown): Promise<Reply> {
    if (!isBrowser(request)) throw error
    return this.#login(request, visitor, { next: '/', ...refused(error) })
  }

  async unknown(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const content = html`<h1>Page not found</h1><p>There is nothing at <code>${request.path}</code>. <a href="/search">Search packages</a></p>`
    return this.#page(request, visitor, { title: 'Page not found', content, status: 404 })
  }

  async leave(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, () => this.#source.console.logOut(request, visitor))
  }

  async account(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    if (!visitor.session) return toLogin(request)
    return this.#page(request, visitor, {
      title: ACCOUNT_TITLE,
      content: accountPage(await accountView(this.#source, request, visitor)),
    })
  }

  /** A refusal is shown on the account page, at the form that was refused. */
  async changeAccount(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const form = await readForm(request)
    try {
      const next = await changeAccount(this.#source, request, visitor, form)
      return 'reply' in next ? next.reply : this.#page(request, visitor, { title: 'Log in', content: codeForm(next) })
    } catch (error) {
      const { problem, status, headers } = refused(error)
      const view = await accountView(this.#source, request, visitor, { form, problem })
      return this.#page(request, visitor, { title: ACCOUNT_TITLE, content: accountPage(view), status, headers })
    }
  }

  async beginFactor(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async () => {
      const factor = await this.#source.console.beginSecondFactor(request, visitor)
      return this.#page(request, visitor, { title: 'Second factor', content: newFactorPage(visitor, factor) })
    })
  }

  async confirmFactor(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async (form) => {
      const codes = await this.#source.console.confirmSecondFactor(request, visitor, form.get('code') ?? '')
      return this.#page(request, visitor, { title: 'Recovery codes', content: recoveryCodes(codes, ACCOUNT) })
    })
  }

  async removeFactor(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async (form) => {
      await this.#source.console.removeSecondFactor(request, visitor, form.get('code') ?? '')
      return toAccount('Turned the second factor off.', visitor)
    })
  }

  async passkeyOptions(request: HttpRequest, visitor: Visitor | undefined): Promise<Reply> {
    if (visitor) this.#source.console.demandOwn(request, visitor, undefined)
    else refuseCrossSite(request)
    const reply = json(await this.#source.console.passkeyOptions(request, visitor))
    return { ...reply, headers: { ...reply.headers, 'cache-control': 'no-store' } }
  }

  async enterByPasskey(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    const form = await readForm(request)
    const next = form.get('next') ?? '/'
    try {
      refuseCrossSite(request)
      return await this.#source.console.logInByPasskey(request, form.get('response') ?? '', next)
    } catch (error) {
      return this.#login(request, visitor, { next, ...refused(error) })
    }
  }

  async addPasskey(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async (form) => {
      const [response, name] = [form.get('response') ?? '', form.get('name') ?? '']
      const codes = await this.#source.console.addPasskey(request, visitor, response, name)
      return codes
        ? this.#page(request, visitor, { title: 'Recovery codes', content: recoveryCodes(codes, ACCOUNT) })
        : toAccount('Added the passkey.', visitor)
    })
  }

  async removePasskey(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async (form) => {
      if (!(await this.#source.console.removePasskey(request, visitor, form.get('id') ?? '')))
        throw new RegistryError('missing', 'You have no such passkey')
      return toAccount('Removed the passkey.', visitor)
    })
  }

  async endSession(request: HttpRequest, visitor: Visitor): Promise<Reply> {
    return this.#changed(request, visitor, async (form) => {
      if (!(await this.#source.console.endSession(request, visitor, form.get('id') ?? '')))
        throw new RegistryError('missing', 'You have no such session')
      return toAccount('Ended the session.', visitor)
    })
  }

  /** Runs a change after checking that the form belongs to the visitor's session. A refusal becomes a page. */
  async #changed(
    request: HttpRequest,
    visitor: Visitor,
    change: (form: URLSearchParams) => Promise<Reply>,
  ): Promise<Reply> {
    try {
      const form = await readForm(request)
      this.#source.console.demandOwn(request, visitor, form.get('csrf') ?? undefined)
      return await change(form)
    } catch (error) {
      const { problem, status, headers } = refused(error)
      return this.#page(request, visitor, {
        title: 'Error',
        content: html`<h1>Error</h1>${problemAlert(problem)}`,
        status,
        headers,
      })
    }
  }

  #login(
    request: HttpRequest,
    visitor: Visitor,
    { next, username = '', problem, status, headers }: { next: string; username?: string } & Partial<RefusedReply>,
  ): Reply {
    const form = loginForm({ providers: this.#source.console.providers(), next, username, problem })
    return this.#page(request, visitor, { title: 'Log in', content: form, status, headers })
  }

  #page(
    { path, query }: HttpRequest,
    visitor: Visitor,
    { title, content, status, headers, areas }: PageContent,
  ): Reply {
    const administrator = this.#source.gate.mayAdminister(visitor.principal)
    const navigation = areas ?? navigationOf(this.#source, visitor)
    const address = query === '' ? path : `${path}?${query}`
    const frame = { assets: this.#assets, title, visitor, administrator, navigation, address }
    return pageReply(renderDocument(frame, content), status, headers)
  }
}

interface RefusedReply {
  problem: string
  status: number
  headers: Record<string, string>
}

/** Rethrows anything but a refusal. Drops the challenge header, which would make browsers ask for a password in a dialog. */
function refused(error: unknown): RefusedReply {
  if (!(error instanceof RegistryError)) throw error
  const { 'www-authenticate': _, ...headers } = errorHeaders(error)
  return {
    problem: `${error.message.replace(/\.$/, '')}.`,
    status: error.kind === 'unauthenticated' ? 403 : statusOf(error),
    headers,
  }
}

function toLogin({ path, query }: HttpRequest): Reply {
  const next = query === '' ? path : `${path}?${query}`
  return empty(303, { location: `${LOGIN}?${new URLSearchParams({ next })}`, 'cache-control': 'no-store' })
}

function toAccount(notice: string, visitor: Visitor): Reply {
  return empty(303, { location: withNotice(ACCOUNT, notice, visitor), 'cache-control': 'no-store' })
}
