/**
 * Events as receivers see them: CloudEvents 1.0 in JSON. Their form is a promise to the outside and independent of the log, whose changes
 * contain hashes of tokens and sealed keys.
 */
import { createHash } from 'node:crypto'
import { EVENT_TYPES } from '../../protocol/rest/resources/event-types.js'

export type EventType = keyof typeof EVENT_TYPES

export const isEventType = (text: string): text is EventType => Object.hasOwn(EVENT_TYPES, text)

export interface RegistryEvent {
  /** Unique in this registry. */
  id: string
  type: EventType | 'test'
  /** ISO 8601. */
  time: string
  /** What the event is about: a package URL, or the key or name of something else. */
  subject: string
  /** The repository that the event belongs to, and its project. */
  repository?: { key: string; project?: string | undefined }
  data: Readonly<Record<string, unknown>>
}

/** The id of an event that only users' text tells apart. Ids are sent as headers, which cannot hold any text. */
export function hashedId(text: string): string {
  return createHash('sha256').update(text).digest('hex')
}

/** `source`: URI of this registry. */
export function cloudEvent({ id, type, time, subject, data }: RegistryEvent, source: string): string {
  return JSON.stringify({
    specversion: '1.0',
    id,
    source,
    type,
    subject,
    time,
    datacontenttype: 'application/json',
    data,
  })
}
