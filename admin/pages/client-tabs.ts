/**
 * A small tab for each client, with lines to copy. The tabs are radio buttons, so they work without scripts and without a request. With
 * scripts, the browser remembers which clients were used last, and opens that tab on every page.
 */
import { type Content, type Html, html } from '../html.js'

/** `asked`: the client that the address names. It is opened, whatever was used last. */
export function clientTabs(clients: readonly { client: string; content: Content }[], asked?: string | null): Html {
  const chosen = clients.find(({ client }) => client === asked)
  const tabs = clients.map(
    (one, i) =>
      html`<label><input type="radio" name="client" value="${one.client}"${(chosen ? one === chosen : i === 0) && html` checked`}>${one.client}</label><div class="guide">${one.content}</div>`,
  )
  return html`<div class="clients" role="group" aria-label="Clients"${chosen && html` data-asked`}>${tabs}</div>`
}

/** Browsers may refuse the storage; the first tab is open then. */
export const CLIENTS_SCRIPT = `'use strict'
const tabs = [...document.querySelectorAll('.clients input')]
const used = () => { try { return JSON.parse(localStorage.clients) } catch { return [] } }
const tellForms = (tab) => { for (const field of document.querySelectorAll('[type=hidden][name=client]')) field.value = tab.value }
const last = used().map((name) => tabs.find((tab) => tab.value === name)).find(Boolean)
if (last && !last.closest('[data-asked]')) { last.checked = true; tellForms(last) }
const remember = () => {
  const tab = tabs.find((one) => one.checked)
  tellForms(tab)
  try { localStorage.clients = JSON.stringify([tab.value, ...used().filter((name) => name !== tab.value)]) } catch {}
}
for (const type of ['change', 'click', 'copy']) document.querySelector('.clients')?.addEventListener(type, remember)
`
