/**
 * The forms in which events are sent, because receivers accept different ones. Deliveries keep the CloudEvent, so a webhook whose format is
 * changed sends what waits in the new one.
 */
import { address } from '../../../admin/pages/address.js'
import type { EventType, RegistryEvent } from '../../events/event.js'
import { sentenceOf } from '../../events/sentence.js'

type CloudEvent = Pick<RegistryEvent, 'data'> & { type: EventType | 'test'; source: string }

interface FormatOfEvents {
  contentType: string
  /** `event`: a CloudEvent in JSON. */
  bodyOf: (event: string) => string
}

const JSON_TYPE = 'application/json'

export const WEBHOOK_FORMATS = {
  cloudevents: { contentType: 'application/cloudevents+json; charset=utf-8', bodyOf: (event) => event },
  /** For receivers that know no other type, such as GitLab's triggers. */
  json: { contentType: JSON_TYPE, bodyOf: (event) => event },
  /** For Slack, Mattermost and chats that read the same. */
  chat: { contentType: JSON_TYPE, bodyOf: (event) => JSON.stringify({ text: chatText(JSON.parse(event)) }) },
  /** For GitHub's `repository_dispatch`. */
  github: {
    contentType: JSON_TYPE,
    bodyOf: (event) => {
      const payload = JSON.parse(event) as CloudEvent
      return JSON.stringify({ event_type: payload.type, client_payload: payload })
    },
  },
} as const satisfies Record<string, FormatOfEvents>

export type WebhookFormat = keyof typeof WEBHOOK_FORMATS

/** A sentence with a link to its subject. Users' text is marked as code, so that it neither formats the message nor mentions anybody. */
function chatText({ type, data, source }: CloudEvent): string {
  const sentence = escapedForSlack(sentenceOf(type, data, asCode))
  const page = source.startsWith('http') ? pageAbout(type, data) : undefined
  return page === undefined ? sentence : `${sentence}\n${source.replace(/\/$/, '')}${page}`
}

export function asCode(text: unknown): string {
  return `\`${String(text).replace(/\s+/g, ' ').replaceAll('`', "'")}\``
}

export function escapedForSlack(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;')
}

/** The path of the console's page that shows what an event is about. undefined: there is none. */
export function pageAbout(
  type: CloudEvent['type'],
  { repository, package: name }: CloudEvent['data'],
): string | undefined {
  if (typeof repository !== 'string' || type === 'repository.removed') return undefined
  const isThere = typeof name === 'string' && type !== 'version.removed'
  return isThere ? address.package(repository, name) : address.repository(repository)
}
