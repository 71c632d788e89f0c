/** A subscription says who is told about which events of a repository or a package, and how often. */
import type { EventType, RegistryEvent } from '../../events/event.js'

/** The events that people can subscribe to, in the order in which a message lists them: those that need action come first. */
export const TOPICS = {
  'version.affected': { when: 'an advisory affects a version', counted: ['version affected', 'versions affected'] },
  'version.held': { when: 'a version is quarantined', counted: ['version quarantined', 'versions quarantined'] },
  'version.rejected': { when: 'a version is rejected', counted: ['version rejected', 'versions rejected'] },
  'version.released': { when: 'a quarantined version is approved', counted: ['version approved', 'versions approved'] },
  'version.blocked': { when: 'a rule blocks versions', counted: ['blocking rule added', 'blocking rules added'] },
  'version.published': { when: 'a version is published', counted: ['version published', 'versions published'] },
  'version.removed': { when: 'a version is removed', counted: ['version removed', 'versions removed'] },
  'version.restored': { when: 'a version is restored', counted: ['version restored', 'versions restored'] },
  'tag.moved': { when: 'a tag is moved', counted: ['tag moved', 'tags moved'] },
  'repository.changed': { when: 'settings or rules change', counted: ['change of settings', 'changes of settings'] },
} as const satisfies Partial<Record<EventType, { when: string; counted: readonly [one: string, many: string] }>>

export type Topic = keyof typeof TOPICS

export const isTopic = (text: string): text is Topic => Object.hasOwn(TOPICS, text)

export const TOPIC_NAMES = Object.keys(TOPICS).filter(isTopic)

export const CHATS = ['slack', 'teams', 'mattermost'] as const

export type Chat = (typeof CHATS)[number]

/** `me` is the owner's e-mail address. `digest` tells channels apart without their secret addresses. */
export type MessageTarget =
  { kind: 'me' } | { kind: 'group'; group: string } | { kind: Chat; host: string; digest: string }

export interface SubscriptionSettings {
  /** The time of creation distinguishes the user from a later one of the same name. */
  owner: { name: string; createdAt: string }
  repository: string
  package?: string | undefined
  topics: Topic[]
  to: MessageTarget
  /** The hour of the daily summary, in UTC. undefined: at once. */
  dailyAt?: number | undefined
  createdAt: string
}

export interface Subscription extends SubscriptionSettings {
  id: string
  /** The address of a channel. undefined: the target is no channel, or the primary has lost the key. */
  url: string | undefined
  /** The members of the group who asked not to be told. */
  leftBy: string[]
}

/** An event that waits to be sent. */
export interface WaitingEvent extends Pick<RegistryEvent, 'time' | 'data'> {
  type: Topic
  /** Paths of some of the version's files, for the gate. */
  paths: string[]
}

/** An event with the ids of the subscriptions that asked for it. */
export interface WantedEvent {
  event: WaitingEvent
  subscriptions: string[]
}
