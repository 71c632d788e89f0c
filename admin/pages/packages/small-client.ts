/** The line that installs the small client. Its digest protects against a node only if the page comes from the primary. */
import { isForeignLoopback, machineList } from '../../../protocol/rest/shapes/addresses.js'
import { clientOfferShape, installLine } from '../../../protocol/rest/shapes/client-package.js'
import { manualPath } from '../../../protocol/runtime/manual.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import { copyable, copyableLines } from '../../copy.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import type { AdminPage, PageContext } from '../page.js'

const SMALL_CLIENT_PATH = '/admin/client'
const LABEL = 'Line that installs cairn'
const MOST_SOURCES = 50

export const smallClientPages: readonly AdminPage[] = [
  {
    path: SMALL_CLIENT_PATH,
    isOpen: true,
    link: { text: 'Command line', for: 'anybody' },
    show: async (context) => ({ title: 'Install the command cairn', content: await instructions(context) }),
  },
]

/** For pages that show a command of `cairn`. A node only links to its page, which warns against its own line. */
export async function installOffer({ rest, site, hasAccounts: isPrimary }: PageContext): Promise<Content> {
  const offer = isPrimary ? await rest.find(api`/client`, clientOfferShape) : undefined
  const line = offer && installLine(offer.sha256, site)
  if (line === undefined) return html`<p class="note"><a href="${SMALL_CLIENT_PATH}">Install cairn</a></p>`
  return html`<details><summary>Install cairn first</summary><p class="note">This line works in sh and in PowerShell, with Node and npm. <a href="${SMALL_CLIENT_PATH}">Install from a node</a></p>${copyable(line, LABEL)}</details>`
}

async function instructions(context: PageContext): Promise<Content> {
  const { rest, site, query, hasAccounts: isPrimary } = context
  const offer = await rest.find(api`/client`, clientOfferShape)
  if (!offer)
    return html`<p class="empty">This machine has no client to offer yet. A node gets it from its primary.</p>`
  const sources = isPrimary ? await sourcesFor(context) : []
  const from = sources.find(({ url }) => url === query.get('from'))?.url ?? site
  const line = installLine(offer.sha256, from)
  if (line === undefined) return html`<p class="empty">The address ${from} cannot be written in a command.</p>`
  const links = sources.map(
    ({ name, url }) =>
      html`<a href="${SMALL_CLIENT_PATH}?${queryOf({ from: url })}"${url === from && html` aria-current="true"`}>${name}</a>`,
  )
  const install = html`<p>Paste this line into sh, bash, zsh, PowerShell or cmd. It downloads version ${offer.version} from ${from}, and installs it only if its SHA-256 is <code>${offer.sha256.slice(0, 16)}…</code></p>${copyable(line, LABEL)}`
  const fromNode = html`<p class="notice">Copy the line from this page at the primary, or from your company's instructions, and put ${site} at its end. A line that comes from this node cannot protect you against this node.</p>
<details><summary>The primary is away, and I trust this node</summary>${install}</details>`
  return html`<p>The command <code>cairn</code> logs you in, points your package managers at the nearest node, and moves files. It needs Node 26 or 24, with npm.</p>
<section><h2>Install</h2>${links.length > 1 && html`<nav class="orders places" aria-label="Download from">${links}</nav>`}${isPrimary ? install : fromNode}</section>
<section><h2>Then</h2>${copyableLines(command`cairn connect --url ${site}`, 'cairn connect')}<p class="note">Later, <code>cairn update</code> follows an upgrade of the primary. <a href="${manualPath('first-steps/client')}">Proxies, certificates and missing rights</a></p></section>`
}

/** The primary, and then the nodes, beginning with those in the visitor's network. */
async function sourcesFor({ rest, site, visitor }: PageContext): Promise<{ name: string; url: string }[]> {
  const machines = visitor.principal.user ? (await rest.get(api`/addresses`, machineList)).items : []
  const nodes = machines
    .filter(({ is_primary }) => !is_primary)
    .sort((a, b) => Number(b.is_near) - Number(a.is_near))
    .flatMap(({ name, urls }) => {
      const url = urls.find((one) => one !== site && !isForeignLoopback(site, one))
      return url === undefined ? [] : [{ name, url }]
    })
  return [{ name: 'Primary', url: site }, ...nodes.slice(0, MOST_SOURCES)]
}
