/**
 * Decides which recipients are notified of an event. It uses the current records and rights, so a right that is withdrawn while an event
 * waits is respected. A person is notified by their own rights, even as a member of a group. A channel uses the rights of the person who
 * subscribed it, for as long as that person administers the repository.
 */

import type { UserRecord } from '../../../protocol/contract/records/people.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'
import type { Grammar } from '../../../protocol/format/grammar.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { withNestedMembers } from '../../../protocol/registry/kinds/nested.js'
import { matches } from '../../../protocol/runtime/glob.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { Subscription, WaitingEvent } from './subscription.js'

export interface AudienceParts {
  metadata: Pick<Metadata, 'repository' | 'access' | 'accessAll' | 'configured'>
  gate: Pick<Gate, 'decide' | 'sees' | 'maySeeMetadata' | 'maySeeMetadataBelow'>
  formats: readonly Format[]
}

/** One way in which a subscription reaches a person or a channel. */
export interface MessageRoute {
  /** Routes with the same key share their messages. */
  key: string
  subscription: Subscription
  reader: Principal & { user: UserRecord }
}

export class Audience {
  readonly #parts: AudienceParts

  constructor(parts: AudienceParts) {
    this.#parts = parts
  }

  /** undefined: the user was removed. */
  ownerOf({ owner }: Pick<Subscription, 'owner'>): UserRecord | undefined {
    const user = this.#parts.metadata.access('user', owner.name)
    return user?.createdAt === owner.createdAt ? user : undefined
  }

  membersOf(group: string): UserRecord[] {
    return this.#parts.metadata.accessAll('user').filter(({ groups }) => groups.includes(group))
  }

  /** Suspended people, and people without an e-mail address, have no route. */
  routesOf(subscription: Subscription): MessageRoute[] {
    const { to, leftBy, dailyAt } = subscription
    const owner = this.ownerOf(subscription)
    const users = to.kind === 'group' ? this.membersOf(to.group) : owner ? [owner] : []
    const isChannel = 'digest' in to
    return users
      .filter(({ name, disabled, email }) => !disabled && !leftBy.includes(name) && (isChannel || email !== ''))
      .map((user) => ({
        key: `${dailyAt ?? 'now'} ${isChannel ? `${to.kind} ${to.digest}` : `user ${user.name}`}`,
        subscription,
        reader: { name: user.name, user, token: undefined },
      }))
  }

  /** Whether the subscription asks for the event, regardless of rights. */
  wants({ topics, repository, package: name }: Subscription, { type, data }: WaitingEvent): boolean {
    const isNew = type === 'version.released' && topics.includes('version.published')
    if (!isNew && !topics.includes(type)) return false
    const source = this.sourcesOf(repository).find(({ key }) => key === data.repository)
    if (!source || name === undefined) return source !== undefined
    const grammar = this.#grammarOf(source)
    const spelled = (text: string) => grammar.name?.(text) ?? text
    if (type === 'version.blocked')
      return typeof data.name === 'string' && matches(spelled(data.name).toLowerCase(), spelled(name).toLowerCase())
    if (typeof data.package !== 'string') return false
    return [data.package, grammar.release?.(data.package)?.package ?? ''].map(spelled).includes(spelled(name))
  }

  /** Whether the route's reader may see an event that its subscription asked for. */
  hears(route: MessageRoute, event: WaitingEvent): boolean {
    const { metadata, gate } = this.#parts
    const { subscription, reader } = route
    const repository = metadata.repository(subscription.repository)
    const source = metadata.repository(String(event.data.repository))
    // A repository that was removed and created again has other readers.
    if (!repository || !source || event.time < source.createdAt || !this.isOpen(route)) return false
    // A virtual repository shows the members that may be read as a whole.
    if (source !== repository && !gate.decide(reader, 'read', source).allowed) return false
    if (event.paths.length > 0) return event.paths.some((path) => gate.maySeeMetadata(reader, repository, path))
    const name = packageIn(event, subscription)
    if (name !== undefined) return this.seesPackage(reader, repository, name) === true
    return gate.decide(reader, 'audit', source).allowed || gate.decide(reader, 'admin', source).allowed
  }

  /** Whether the route can receive any messages at all. */
  isOpen({ subscription: { repository: key, to }, reader }: MessageRoute): boolean {
    const { metadata, gate } = this.#parts
    const repository = metadata.repository(key)
    if (!repository) return false
    return 'digest' in to ? gate.decide(reader, 'admin', repository).allowed : gate.sees(reader, repository)
  }

  /** undefined: the reader sees some of its files only. */
  seesPackage(reader: Principal, repository: RepositoryRecord, name: string): boolean | undefined {
    const grammar = this.#grammarOf(repository)
    return this.#parts.gate.maySeeMetadataBelow(reader, repository, (grammar.path ? grammar.path(name) : name) ?? '')
  }

  /** The repository, and the members of a virtual one at any depth. */
  sourcesOf(key: string): RepositoryRecord[] {
    const { metadata } = this.#parts
    const record = metadata.repository(key)
    return record ? withNestedMembers(record, (member) => metadata.repository(member)) : []
  }

  #grammarOf({ format }: RepositoryRecord): Grammar {
    return this.#parts.formats.find(({ name }) => name === format)?.grammar ?? {}
  }
}

/** undefined: the event is about the settings of the repository, or about a rule for many packages. */
function packageIn({ type, data }: WaitingEvent, subscription: Subscription): string | undefined {
  if (type !== 'version.blocked') return typeof data.package === 'string' ? data.package : undefined
  return subscription.package ?? (typeof data.name === 'string' && !data.name.includes('*') ? data.name : undefined)
}
