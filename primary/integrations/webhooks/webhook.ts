/** A webhook as it is configured, and what became of the events that it was sent. */
import type { Position } from '../../../protocol/contract/records/changes.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { EventType, RegistryEvent } from '../../events/event.js'
import type { WebhookFormat } from './format.js'

export interface WebhookSettings {
  /** Empty: all but `version.cached`. */
  types: EventType[]
  /** Events about the parts of images are not sent. */
  versionsOnly?: boolean | undefined
  /** Key or pattern of the repositories whose events are sent. With it or `project`, events about the registry itself are not sent. */
  repository?: string | undefined
  project?: string | undefined
  /** The receiver is a plugin: its replies may block the version that an event is about. */
  mayBlock: boolean
  /** Default: CloudEvents. */
  format?: WebhookFormat | undefined
}

/** What only administrators see. */
export interface WebhookAddress {
  url: string
  secret: string
  /** The previous secret, which also signs requests until the receiver knows the new one. */
  previous?: { secret: string; until: string } | undefined
  /** A header that the receiver demands, such as `Authorization`. */
  header?: { name: string; value: string } | undefined
}

export interface Webhook extends WebhookSettings, WebhookAddress {
  name: string
  isEnabled: boolean
  createdAt: string
  /** The position in the log up to which events have been queued as deliveries. */
  position: Position
  failingSince: string | undefined
  pauseReason: string | undefined
}

export interface Delivery {
  id: string
  webhook: string
  event: string
  type: string
  body: string
  /**
   * `waiting`: it is sent until the receiver accepts it, before all events after it. `failed`: a test, or an event that was sent again,
   * failed; or the receiver can never accept the event.
   */
  state: 'waiting' | 'delivered' | 'failed'
  createdAt: string
  dueAt: string
  attempts: number
  last: Attempt | undefined
}

export interface Attempt {
  at: string
  tookMs: number
  /** undefined: there was no reply. */
  status: number | undefined
  /** Beginning of the reply. */
  reply: string
  /** One sentence. undefined: the receiver accepted the event. */
  error: string | undefined
}

/** Whether two addresses have the same scheme, host and port. */
export function isSameReceiver(one: string, other: string): boolean {
  return URL.canParse(one) && URL.canParse(other) && new URL(one).origin === new URL(other).origin
}

export function wants({ types, versionsOnly, repository, project }: WebhookSettings, event: RegistryEvent): boolean {
  if (types.length > 0 ? !types.some((type) => type === event.type) : event.type === 'version.cached') return false
  if (versionsOnly && event.data.part === true) return false
  if (repository !== undefined && !(event.repository && matches(repository, event.repository.key))) return false
  return project === undefined || event.repository?.project === project
}
