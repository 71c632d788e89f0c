/** What waits for a person: malware in use, an emergency stop, quarantined versions and releases to approve. REST decides who sees what. */
import { type InboxItem, inboxList } from '../../../protocol/rest/shapes/protection.js'
import { type Content, type Html, html } from '../../html.js'
import { api, type RestReader } from '../../rest.js'
import { ago, row, table } from '../../table.js'
import { ifAnswered } from '../operations/alarms.js'
import type { AdminPage } from '../page.js'

const PATH = '/admin/protection/inbox'
const SHOWN_ELSEWHERE = 5

const KINDS: Readonly<Record<InboxItem['kind'], string>> = {
  malware: 'Malware',
  emergency_stop: 'Emergency stop',
  quarantine: 'Quarantine',
  approval: 'Approval',
}

export const inboxPages: readonly AdminPage[] = [
  {
    path: PATH,
    link: { text: 'Inbox', for: 'user' },
    show: async ({ rest, nowMs }) => {
      const { items } = await rest.get(api`/protection/inbox`, inboxList)
      const rows = items.map((item) => row(linkTo(item), KINDS[item.kind], ago(item.since, nowMs)))
      return { title: 'Inbox', content: table(['What waits', 'Kind', 'Since'], rows, 'Nothing waits for you.') }
    },
  },
]

/** The first items of the inbox, for a page that is about something else. The visitor must be logged in. */
export async function inboxSection(rest: RestReader): Promise<Content> {
  const inbox = await ifAnswered(rest, api`/protection/inbox`, inboxList)
  if (!inbox) return html`<p class="alarms"><a href="${PATH}">The inbox</a> cannot be read at the moment.</p>`
  const lines = inbox.items.slice(0, SHOWN_ELSEWHERE).map((item) => html`<li>${linkTo(item)}</li>`)
  const more = inbox.items.length - lines.length
  return (
    lines.length > 0 &&
    html`<section class="alarms" aria-labelledby="inbox"><h2 id="inbox">Waiting for you</h2><ul>${lines}${more > 0 && html`<li><a href="${PATH}">and ${more} more</a></li>`}</ul></section>`
  )
}

function linkTo({ text, page }: InboxItem): Html {
  return html`<a href="${page}">${text}</a>`
}
