/**
 * Passkeys in the console. Browsers offer them only to scripts, so a small script reveals the forms that need one and fills
 * them in.
 */
import type { PasskeyCard, Visitor } from './console-accounts.js'
import { type Content, type Html, html } from './html.js'
import { csrfField } from './layout.js'
import { ago, type Row, row, table } from './table.js'

export const PASSKEY_SCRIPT = `
const able = globalThis.PublicKeyCredential?.parseRequestOptionsFromJSON !== undefined && !/^[0-9.]+$|^[[]/.test(location.hostname)
for (const form of able ? document.querySelectorAll('form[data-passkey]') : []) {
  form.hidden = false
  form.addEventListener('submit', async (event) => {
    event.preventDefault()
    const { csrf, response } = form.elements
    try {
      const reply = await fetch(form.dataset.options, { method: 'POST', headers: { 'x-csrf-token': csrf?.value ?? '' } })
      const options = await reply.json()
      if (!reply.ok) throw new Error(options.detail)
      const made = form.dataset.passkey === 'new'
        ? await navigator.credentials.create({ publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(options) })
        : await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(options) })
      response.value = JSON.stringify(made.toJSON())
      form.submit()
    } catch (error) {
      form.querySelector('output').value = error.name === 'InvalidStateError' ? 'This authenticator already has a passkey.' : error.message
    }
  })
}
`

export function passkeyEntry(next: string): Html {
  return html`<form method="post" action="/admin/passkey" data-passkey="use" data-options="/admin/passkey/options" hidden>
<input type="hidden" name="next" value="${next}"><input type="hidden" name="response">
<button>Log in with a passkey</button> <output></output></form>`
}

/** `confirmation`: the question that the visitor has to answer before passkeys can be changed. */
export function passkeys(
  visitor: Visitor,
  known: readonly PasskeyCard[],
  nowMs: number,
  confirmation: Html | undefined,
): Content {
  const list = known.map((passkey) => passkeyRow(visitor, passkey, nowMs, confirmation === undefined))
  return html`<section><h2>Passkeys</h2>
${known.length > 0 && html`<p>Logging in with a password also requires a code or a passkey, and programs need a token.</p>${table(['Passkey', 'Created', 'Last used', ''], list, '')}`}
${
  confirmation ??
  html`<form method="post" action="/admin/account/passkeys" data-passkey="new" data-options="/admin/account/passkeys/options" class="fields" hidden>
${csrfField(visitor)}<input type="hidden" name="response">
<div class="field"><label for="passkey">Name</label><input id="passkey" name="name" maxlength="60" value="passkey"></div><button>Add a passkey</button> <output></output></form>`
}
<p class="note">Passkeys need a browser that supports them, and a console opened over https with a host name.</p></section>`
}

function passkeyRow(
  visitor: Visitor,
  { id, name, createdAt, usedAt }: PasskeyCard,
  nowMs: number,
  isFresh: boolean,
): Row {
  return row(
    name,
    ago(createdAt, nowMs),
    usedAt === undefined ? 'never' : ago(usedAt, nowMs),
    isFresh &&
      html`<form method="post" action="/admin/account/passkeys/remove">${csrfField(visitor)}<input type="hidden" name="id" value="${id}"><button>Remove</button></form>`,
  )
}
