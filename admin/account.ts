/** The signed-in user's own page: the password, the second factor, passkeys and open console sessions. */

import { empty } from '../protocol/http/reply.js'
import type { HttpRequest } from '../protocol/http/request.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { browserName } from './browser-name.js'
import { confirm, confirmationForm } from './confirmation.js'
import type { ConfirmationWays, LoginStep, NewFactor, PasskeyCard, SessionCard, Visitor } from './console-accounts.js'
import { type Content, type Html, html } from './html.js'
import { csrfField, type NavigationLink, pageHeading, tabs } from './layout.js'
import { authenticatorKey, codeField, problemAlert } from './login.js'
import { navigationOf } from './navigation.js'
import { noticeIn } from './notice.js'
import { passkeys } from './passkeys.js'
import { api, restClient } from './rest.js'
import type { ConsoleSiteSource } from './site-source.js'
import { ago, type Row, row, table } from './table.js'

export const ACCOUNT_TITLE = 'Password and log-in'
const PATH = '/admin/account'
const CHANGED = 'said=password'

export interface AccountView {
  visitor: Visitor
  /** The visitor's own pages. */
  links: readonly NavigationLink[]
  /** What the last form has done. */
  notice: Content
  sessions: SessionCard[]
  hasPassword: boolean
  /** The visitor has just changed the password. */
  hasNewPassword: boolean
  hasSecondFactor: boolean
  ways: ConfirmationWays
  /** Whether the log-in is recent enough to change passkeys. */
  isFresh: boolean
  failed: RefusedChange | undefined
  known: PasskeyCard[]
  nowMs: number
}

interface RefusedChange {
  form: URLSearchParams
  problem: string
}

export async function accountView(
  { console, gate, nowMs }: Pick<ConsoleSiteSource, 'console' | 'gate' | 'nowMs'>,
  { query }: HttpRequest,
  visitor: Visitor,
  failed?: RefusedChange,
): Promise<AccountView> {
  const { name } = visitor.principal
  const isFresh = console.demandFresh(visitor).then(
    () => true,
    () => false,
  )
  return {
    visitor,
    failed,
    nowMs: nowMs(),
    hasNewPassword: query === CHANGED,
    links: navigationOf({ gate }, visitor).find(({ isOwn }) => isOwn)?.links ?? [],
    notice: noticeIn(new URLSearchParams(query), visitor),
    sessions: await console.sessions(name),
    hasPassword: await console.hasPassword(name),
    hasSecondFactor: await console.hasSecondFactor(name),
    known: await console.passkeys(name),
    ways: await console.confirmationWays(visitor),
    isFresh: await isFresh,
  }
}

/** Changes the password, or confirms the log-in, which is necessary before passkeys can be changed. */
export async function changeAccount(
  source: Pick<ConsoleSiteSource, 'console' | 'rest'>,
  request: HttpRequest,
  visitor: Visitor,
  form: URLSearchParams,
): Promise<LoginStep> {
  const rest = restClient(source, request, visitor, form)
  const goTo = (location: string) => ({ reply: empty(303, { location, 'cache-control': 'no-store' }) })
  if (form.has('confirm')) {
    await confirm(source.console, request, visitor, form)
    return goTo(PATH)
  }
  const [username, password] = [visitor.principal.name, form.get('password') ?? '']
  if (password !== form.get('repeated')) throw new RegistryError('invalid', 'The new passwords are not the same')
  const current = form.get('current_password') ?? ''
  await rest.send('PUT', api`/users/${username}/password`, { password, current_password: current })
  // The change has ended all sessions, this one included.
  const entered = source.console.logIn({ username, password }, request, `${PATH}?${CHANGED}`)
  return entered.catch(() => goTo('/admin/login'))
}

export function accountPage(view: AccountView): Content {
  const own = !usesProvider(view)
  const sessions = view.sessions.map((session) => sessionRow(view, session))
  return html`${tabs('Your account', view.links, PATH)}${pageHeading(ACCOUNT_TITLE, [])}
${view.hasNewPassword && html`<p class="said" role="status">Your password was changed, and your other sessions were ended.</p>`}${view.notice}
${view.hasPassword ? passwordSection(view) : html`<p>Your password is kept by your identity provider. Change it there.</p>`}
${own && secondFactor(view)}${own && passkeys(view.visitor, view.known, view.nowMs, confirmationOf(view))}
<section><h2>Sessions</h2>${table(['Browser', 'Address', 'Method', 'Logged in', 'Last used', ''], sessions, '')}</section>`
}

/** Shows a new authenticator key and the form that confirms it with its first code. */
export function newFactorPage(visitor: Visitor, factor: NewFactor): Content {
  return html`<section class="entry"><h1>Second factor</h1>${authenticatorKey(factor)}
<form method="post" action="/admin/account/second-factor/confirm">${csrfField(visitor)}${codeField()}<button>Turn on</button></form></section>`
}

/** Users who log in through an identity provider have their second factor there. */
function usesProvider({ visitor, sessions }: AccountView): boolean {
  const method = sessions.find(({ id }) => id === visitor.session?.id)?.method
  return method !== 'password' && method !== 'passkey'
}

function passwordSection({ visitor, failed }: AccountView): Html {
  const field = (name: string, label: string, use: string) =>
    html`<div class="field"><label for="${name}">${label}</label><input id="${name}" name="${name}" type="password" autocomplete="${use}" required maxlength="1024"></div>`
  return html`<section><h2>Password</h2>${failed && !failed.form.has('confirm') && problemAlert(failed.problem)}
<form method="post" action="/admin/account" class="fields">${csrfField(visitor)}${field('current_password', 'Current password', 'current-password')}
${field('password', 'New password', 'new-password')}${field('repeated', 'New password again', 'new-password')}
<p class="note">Ends your other sessions. Tokens stay valid.</p><button>Change password</button></form></section>`
}

/** Passkeys can be changed only after a recent log-in. */
function confirmationOf({ visitor, ways, isFresh, failed }: AccountView): Html | undefined {
  const problem = failed?.form.has('confirm') ? failed.problem : undefined
  if (isFresh) return undefined
  return html`<details${problem !== undefined && html` open`}><summary>Add or remove passkeys</summary>
<div class="entry">${confirmationForm({ visitor, ways, action: PATH, problem })}</div></details>`
}

function secondFactor({ visitor, hasSecondFactor }: AccountView): Html {
  const form = hasSecondFactor
    ? html`<p><span class="state online">On.</span> Logging in takes a code, and programs need a token.</p>
<details><summary>Turn the second factor off</summary><form method="post" action="/admin/account/second-factor/remove" class="fields">${csrfField(visitor)}
<div class="field"><label for="code">Code</label><input id="code" name="code" autocomplete="one-time-code" autocapitalize="none" required maxlength="64"></div><button>Turn off</button></form></details>`
    : html`<form method="post" action="/admin/account/second-factor">${csrfField(visitor)}<button>Set up an authenticator</button></form>`
  return html`<section><h2>Second factor</h2>${form}</section>`
}

function sessionRow(
  { visitor, nowMs }: AccountView,
  { id, agent, remote, method, createdAt, seenAt }: SessionCard,
): Row {
  return row(
    html`<span title="${agent}">${browserName(agent)}</span>${visitor.session?.id === id && html` <span class="tag">this session</span>`}`,
    remote,
    method,
    ago(createdAt, nowMs),
    ago(seenAt, nowMs),
    html`<form method="post" action="/admin/account/sessions/end">${csrfField(visitor)}<input type="hidden" name="id" value="${id}"><button>End</button></form>`,
  )
}
