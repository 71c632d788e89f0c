/**
 * Forms whose effect outlasts the session need a log-in within the last ten minutes. Visitors whose log-in is older are asked for their
 * password or passkey in place of the answer, and the form then goes on with what they typed.
 */

import type { HttpRequest } from '../protocol/http/request.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import type { ConfirmationWays, ConsoleAccounts, Visitor } from './console-accounts.js'
import { type Content, type Html, html } from './html.js'
import { csrfField } from './layout.js'
import { codeField, problemAlert } from './login.js'

/** Fields of the question. They never reach the form's own handler, nor a page. */
const PROOF = ['confirm', 'password_again', 'code', 'response']

/** Returns the question for a visitor who has to answer it first. */
export async function questionBefore(
  form: URLSearchParams,
  { console, request, visitor }: { console: ConsoleAccounts; request: HttpRequest; visitor: Visitor },
): Promise<{ title: string; show: Content } | undefined> {
  let problem: string | undefined
  try {
    if (form.has('confirm')) await confirm(console, request, visitor, form)
    await console.demandFresh(visitor)
    return undefined
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error
    if (error.code !== 'session_old') {
      if (!form.has('confirm')) throw error
      problem = `${error.message}.`
    }
  }
  for (const name of PROOF) form.delete(name)
  const title = 'Is it still you?'
  const ways = await console.confirmationWays(visitor)
  const action = request.query === '' ? request.path : `${request.path}?${request.query}`
  const question = confirmationForm({ visitor, ways, action, typed: form, problem })
  return { title, show: html`<section class="entry"><h1>${title}</h1>\n${question}</section>` }
}

/** Makes the session as good as a new one if the form has the right password, or a response of one of the user's passkeys. */
export async function confirm(
  console: ConsoleAccounts,
  request: HttpRequest,
  visitor: Visitor,
  form: URLSearchParams,
): Promise<void> {
  const [password, code, passkey] = ['password_again', 'code', 'response'].map((name) => form.get(name) || undefined)
  await console.confirm(request, visitor, { password, code, passkey })
  for (const name of PROOF) form.delete(name)
}

export interface ConfirmationForm {
  visitor: Visitor
  ways: ConfirmationWays
  /** The path that the form is posted to. */
  action: string
  /** What the visitor has typed into the form that this one interrupts. */
  typed?: URLSearchParams
  problem?: string | undefined
}

export function confirmationForm({ visitor, ways, action, typed, problem }: ConfirmationForm): Html {
  const fields = [...(typed ?? [])].filter(([name]) => name !== 'csrf')
  if ('provider' in ways) {
    const { provider } = ways
    const next = `${action}${action.includes('?') ? '&' : '?'}${new URLSearchParams(fields).toString()}`
    return html`<p>Your log-in is older than ten minutes.</p>
<p><a class="way" href="/admin/login${provider && `/${encodeURIComponent(provider.key)}`}?${new URLSearchParams({ next }).toString()}">Log in again${provider && ` with ${provider.name}`}</a></p>`
  }
  const hidden = html`${csrfField(visitor)}<input type="hidden" name="confirm" value="yes">${fields.map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`)}`
  return html`<p>Your log-in is older than ten minutes. Enter your password to go on.</p>
${problemAlert(problem)}
<form method="post" action="${action}">${hidden}
<label>Password <input name="password_again" type="password" autocomplete="current-password" required maxlength="1024" autofocus></label>
${ways.code && codeField()}<button>Continue</button></form>
${ways.passkey && html`<form method="post" action="${action}" data-passkey="use" data-options="/admin/passkey/options" hidden>${hidden}<input type="hidden" name="response"><button>Use a passkey</button> <output></output></form>`}`
}
