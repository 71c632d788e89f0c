/**
 * Events as receivers see them: CloudEvents 1.0 in JSON. Their form is a promise to the outside and independent of the log, whose changes
 * contain hashes of tokens and sealed keys.
 */
import { createHash } from 'node:crypto'

export const EVENT_TYPES = {
  'version.published': 'A version was published, also again',
  'files.added': 'A published version received more files',
  'files.removed': 'Files of a version were removed, and the version has others',
  'version.removed': 'A version was removed, by a person or a retention rule',
  'version.restored': 'A removed version was restored',
  'version.blocked': 'A rule that blocks versions was added',
  'version.affected':
    'An advisory affects a version that is stored here, or blocks one that it needs or contains (`through`)',
  'version.held': 'A version is quarantined until somebody approves it',
  'version.released': 'A quarantined version was approved, and can be downloaded',
  'version.rejected': 'A quarantined version was rejected, or a validator refused a version of an upstream',
  'tag.moved': 'A tag was set, moved or removed',
  'release.created': 'A release was created',
  'release.approved': 'Somebody approved a release for a stage',
  'release.promoted': 'A release entered a stage, with all its versions',
  'release.rolled_back': 'A promotion was taken back',
  'repository.created': 'A repository was created',
  'repository.changed': 'The settings of a repository were changed',
  'repository.removed': 'A repository was removed',
  'job.failed': 'A job failed, such as a backup',
  'backup.late': 'The newest backup is too old',
  'credential.expiring': 'A credential that machines depend on expires soon',
  'node.alarm': 'A node rejects the log of the primary, or runs on two machines',
  'webhook.paused': 'A webhook was paused because its receiver failed for too long',
} as const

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
