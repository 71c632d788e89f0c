/** Writes a message for the incoming webhook of a chat. No text that users chose can mention somebody, format anything, or become a link. */
import { asCode, escapedForSlack } from '../webhooks/format.js'
import { causeLines, inert, linkTo, type MarkText, NOTIFICATIONS_PAGE, type OutgoingMessage } from './message.js'
import type { Chat } from './subscription.js'

interface ChatLine {
  text: string
  label: string
  link: string
}

interface ChatDialect {
  mark: MarkText
  body: (title: string, lines: readonly ChatLine[]) => object
}

/** Teams accepts 28 KB, and Mattermost splits a post after 16,383 characters, also inside a code span. */
const MOST_BYTES = 16_000

const DIALECTS: Readonly<Record<Chat, ChatDialect>> = {
  // `verbatim` stops Slack from finding links and mentions by itself.
  slack: {
    mark: (text) => escapedForSlack(asCode(inert(text))),
    body: (title, lines) => ({
      text: title,
      unfurl_links: false,
      blocks: [
        `*${title}*`,
        ...lines.map(({ text, label, link }) => `${text} <${escapedForSlack(link)}|${label}>`),
      ].map((text) => ({ type: 'section', text: { type: 'mrkdwn', verbatim: true, text } })),
    }),
  },
  // Mattermost finds no mentions in code spans. It rewrites <address|label> before it reads the Markdown, across code spans too.
  mattermost: {
    mark: (text) => asCode(inert(text).replaceAll('|', '¦')),
    body: (title, lines) => ({
      text: [`**${title}**`, ...lines.map(({ text, label, link }) => `${text} [${label}](${link})`)].join('\n'),
    }),
  },
  // The webhooks of Teams' Workflows take Adaptive Cards. A TextRun, unlike a TextBlock, is not read as Markdown. In case a client does
  // read it so, the syntax of links is broken up.
  teams: {
    mark: (text) => inert(text).replaceAll('](', '] ('),
    body: (title, lines) => {
      const rows = lines.map(({ text, label, link }) => [
        { type: 'TextRun', text: `${text} ` },
        { type: 'TextRun', text: label, color: 'Accent', selectAction: { type: 'Action.OpenUrl', url: link } },
      ])
      const head = [{ type: 'TextRun', text: title, weight: 'Bolder' }]
      const body = [head, ...rows].map((inlines) => ({ type: 'RichTextBlock', inlines }))
      const content = { type: 'AdaptiveCard', version: '1.2', body }
      return { type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] }
    },
  },
}

/** Returns JSON. `site`: the address of the console. Lines that do not fit are left out; the title still counts their events. */
export function chatBody(chat: Chat, message: OutgoingMessage, site: string): string {
  const { mark, body } = DIALECTS[chat]
  const lines = message.lines(mark).map(({ text, page }) => ({ text, label: 'Open', link: linkTo(site, page) }))
  const [cause = ''] = causeLines(message, mark)
  const footer = { text: cause, label: 'Stop these messages', link: site + NOTIFICATIONS_PAGE }
  for (let count = lines.length; ; count--) {
    const json = JSON.stringify(body(message.title, [...lines.slice(0, count), footer]))
    if (Buffer.byteLength(json) <= MOST_BYTES || count === 0) return json
  }
}
