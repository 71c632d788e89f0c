/** A message before it is written for mail or for a chat. Each of them marks the text that users chose in its own way. */
import { type Subscription, TOPICS } from './subscription.js'

export type MarkText = (text: unknown) => string

export interface MessageLine {
  text: string
  /** The path of a page of the console. */
  page: string
}

export interface OutgoingMessage {
  /** Stays the same when the same message is sent again. */
  id: string
  /** Contains no text that users chose. */
  title: string
  lines: (mark: MarkText) => MessageLine[]
  /** The subscriptions that caused the message. */
  causes: Subscription[]
}

/** An attempt that failed. */
export interface MessageFailure {
  /** One sentence without secrets. */
  error: string
  /** The delay that the receiver asks for before the next attempt. */
  retryAfterMs?: number | undefined
}

/** Where subscriptions are listed and ended. */
export const NOTIFICATIONS_PAGE = '/admin/notifications'

const LONGEST_TEXT = 200
const LONGEST_PAGE = 300
const CAUSES = 3

/** One short line without invisible characters. Addresses are defanged, because mail programs and chats turn them into links. */
export function inert(text: unknown): string {
  const characters = [
    ...String(text)
      .replace(/\p{Cf}|\p{Cs}/gu, '')
      .replace(/[\s\p{Cc}]+/gu, ' ')
      .trim(),
  ]
  const short = characters.length > LONGEST_TEXT ? [...characters.slice(0, LONGEST_TEXT), '…'] : characters
  return (
    short
      .join('')
      .replaceAll('://', '[:]//')
      .replace(/\b(www)\./gi, '$1[.]') || '-'
  )
}

/** Escapes the characters that would end a link in Markdown. A path that is too long for a message is replaced by the home page. */
export function linkTo(site: string, page: string): string {
  const escaped = page.replace(/[()*'!]/g, (character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`)
  return site + (escaped.length > LONGEST_PAGE ? '/' : escaped)
}

/** Says why a message came. */
export function causeLines({ causes }: OutgoingMessage, mark: MarkText): string[] {
  const lines = causes.slice(0, CAUSES).map(({ owner, to, topics, repository, package: name }) => {
    const whom = to.kind === 'group' ? `your group ${mark(to.group)}` : 'this channel'
    const asked = to.kind === 'me' ? 'You asked to be told' : `${mark(owner.name)} asked that ${whom} be told`
    const about = name === undefined ? repository : `${mark(name)} in ${repository}`
    return `${asked} about ${about} when ${topics.map((topic) => TOPICS[topic].when).join(', or ')}.`
  })
  return causes.length > CAUSES ? [...lines, `Further subscriptions that apply: ${causes.length - CAUSES}.`] : lines
}
