/**
 * What waits for a person: malware in use, an emergency stop, quarantined versions and releases to approve. REST decides who sees what.
 * Malware stands apart from the rest, in red, with a sign and a word, and with the button that blocks it.
 */
import { type InboxItem, inboxList } from '../../../protocol/rest/shapes/protection.js'
import { type Content, type Html, html } from '../../html.js'
import { api, queryOf, type RestReader } from '../../rest.js'
import { ago, row, table } from '../../table.js'
import { ifAnswered } from '../operations/alarms.js'
import type { AdminPage } from '../page.js'
import { BLOCK_PATH } from './block.js'

const PATH = '/admin/protection/inbox'
const SHOWN_ELSEWHERE = { dangers: 3, others: 5 }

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
    show: async ({ rest, nowMs, administers }) => {
      const { items } = await rest.get(api`/protection/inbox`, inboxList)
      const [dangers, others] = [items.filter(isDanger), items.filter((item) => !isDanger(item))]
      const rows = others.map((item) => row(linkTo(item), KINDS[item.kind], ago(item.since, nowMs)))
      const empty = dangers.length > 0 ? 'Nothing else waits for you.' : 'Nothing waits for you.'
      return {
        title: 'Inbox',
        content: [
          dangerSection(dangers, dangers.length, administers),
          table(['What waits', 'Kind', 'Since'], rows, empty),
        ],
      }
    },
  },
]

/** The first items of the inbox, for a page that is about something else. The visitor must be logged in. */
export async function inboxSection(rest: RestReader, mayBlock = false): Promise<Content> {
  const { danger, waiting } = await inboxParts(rest, mayBlock)
  return [danger, waiting]
}

/** Like `inboxSection`, for a page that puts something between the danger and the rest. */
export async function inboxParts(rest: RestReader, mayBlock: boolean): Promise<{ danger: Content; waiting: Content }> {
  const inbox = await ifAnswered(rest, api`/protection/inbox`, inboxList)
  if (!inbox) {
    const unread = html`<p class="alarms"><a href="${PATH}">The inbox</a> cannot be read at the moment.</p>`
    return { danger: unread, waiting: undefined }
  }
  const others = inbox.items.filter((item) => !isDanger(item))
  const lines = others.slice(0, SHOWN_ELSEWHERE.others).map((item) => html`<li>${linkTo(item)}</li>`)
  return {
    danger: dangerSection(inbox.items.filter(isDanger), SHOWN_ELSEWHERE.dangers, mayBlock),
    waiting:
      lines.length > 0 &&
      html`<section class="alarms" aria-labelledby="inbox"><h2 id="inbox">Waiting for you</h2><ul>${lines}${andMore(others.length - lines.length)}</ul></section>`,
  }
}

/** The item that only says that the search is not complete names no advisory, and is no finding. */
function isDanger({ advisory }: InboxItem): boolean {
  return advisory !== undefined
}

function dangerSection(items: readonly InboxItem[], most: number, mayBlock: boolean): Content {
  const lines = items.slice(0, most).map(({ text, page, advisory, served = [] }) => {
    const block =
      mayBlock &&
      served.length > 0 &&
      html`<a class="way stop" href="${BLOCK_PATH}?${queryOf({ advisory })}" aria-label="Block what contains ${advisory}">Block</a>`
    return html`<li><p>${text}</p><span class="actions">${block}<a class="way" href="${page}" aria-label="Who uses it? ${advisory}">Who uses it?</a></span></li>`
  })
  return (
    lines.length > 0 &&
    html`<section class="danger" aria-labelledby="danger"><h2 id="danger">Danger: malware in use</h2><ul>${lines}${andMore(items.length - lines.length)}</ul></section>`
  )
}

function andMore(more: number): Content {
  return more > 0 && html`<li><a href="${PATH}">and ${more} more</a></li>`
}

function linkTo({ text, page }: InboxItem): Html {
  return html`<a href="${page}">${text}</a>`
}
