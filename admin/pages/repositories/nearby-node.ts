/** Offers `cairn connect`, and the node in the visitor's network. The console only compares addresses; the command measures. */
import { isDowngrade, isForeignLoopback, machineList, sharedUrls } from '../../../protocol/rest/shapes/addresses.js'
import { command } from '../../../protocol/runtime/shell-command.js'
import { copyableLines } from '../../copy.js'
import { type Content, html } from '../../html.js'
import { api, queryOf } from '../../rest.js'
import { installOffer } from '../packages/small-client.js'
import type { PageContext } from '../page.js'

export interface NodeOffer {
  /** The node's URL, if the visitor has accepted the offer. */
  site?: string | undefined
  content?: Content
}

export async function nodeOffer({ rest, visitor, site, path, query }: PageContext, key: string): Promise<NodeOffer> {
  if (!visitor.principal.user) return {}
  const { items } = await rest.get(api`/addresses`, machineList, { repositories: key })
  const shared = sharedUrls(items)
  if (shared.includes(site)) return {}
  const [near] = items
    .filter(({ is_near }) => is_near)
    .flatMap((node) => [...shared.filter((url) => node.urls.includes(url)), ...node.urls].map((url) => ({ node, url })))
    .filter(({ url }) => !isDowngrade(site, url) && !isForeignLoopback(site, url))
  if (!near || near.node.urls.includes(site)) return {}
  const isChosen = query.get('node') === 'near'
  const other = `${path}?${queryOf({ ...Object.fromEntries(query), node: isChosen ? undefined : 'near' })}`
  const name = html`<strong>${near.node.name}</strong>${near.node.site !== null && ` in ${near.node.site}`}`
  return isChosen
    ? {
        site: near.url,
        content: html`<p class="notice">The lines below use the node ${name}. <a href="${other}">Use ${site} instead</a></p>`,
      }
    : {
        content: html`<p class="notice">The node ${name} seems to be in your network. <a href="${other}">Use ${near.url} in the lines below</a></p>`,
      }
}

export async function connectCommand(context: PageContext, key: string): Promise<Content> {
  const { site } = context
  return html`<h3>Or with one command</h3><p class="note">The program <code>cairn</code> finds the nearest node, and sets up the clients that are installed.</p>${copyableLines(command`cairn connect --url ${site} --repository ${key}`, 'cairn connect')}${await installOffer(context)}`
}
