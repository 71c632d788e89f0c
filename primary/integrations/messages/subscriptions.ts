/**
 * The operations on subscriptions. Everybody can subscribe to what they may see. Only an administrator of a repository can send its
 * messages to a group or a channel, and each of its administrators can end such a subscription. A member of a group can opt out
 * individually.
 */
import { randomUUID } from 'node:crypto'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { noRepository } from '../../../protocol/registry/access/refusal.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { lru } from '../../../protocol/runtime/lru.js'
import { hashedId } from '../../events/event.js'
import { groupNames } from '../../people/accounts/groups.js'
import type { MessageRoute } from './audience.js'
import type { WaitingRecipient } from './backlog.js'
import { deliver, UNREADABLE_ADDRESS } from './courier.js'
import { NO_MAIL_SERVER } from './mail.js'
import { NOTIFICATIONS_PAGE } from './message.js'
import type { Messages, MessagesParts } from './messages.js'
import { type Chat, type MessageTarget, type Subscription, TOPIC_NAMES, type Topic } from './subscription.js'

export interface SubscriptionsParts extends Omit<MessagesParts, 'table' | 'events' | 'onError' | 'onFailing'> {
  messages: Messages
  gate: Pick<Gate, 'decide' | 'sees' | 'mayAdminister' | 'mayAudit'>
  /** Aborted when the process ends. */
  ending: AbortSignal
}

export type Subscriber = MessageRoute['reader']

export interface SubscriptionDraft extends Pick<Subscription, 'repository' | 'package' | 'topics' | 'dailyAt'> {
  to: { kind: 'me' } | { kind: 'group'; group: string } | { kind: Chat; url: URL }
}

/** A subscription as one person sees it. */
export interface ShownSubscription extends Subscription {
  mayEnd: boolean
  /** undefined: the person is no member of its group. */
  hasLeft: boolean | undefined
  /** Why messages do not arrive, in one sentence. */
  problem: string | undefined
  /** The problem has lasted, and somebody has to act. */
  needsAttention: boolean
}

const MOST_PER_USER = 200
const PATIENCE_MS = 15 * 60_000
const TESTS = { most: 10, withinMs: 600_000, users: 1000 }
const ONLY_LOCAL: readonly Topic[] = ['version.published', 'version.removed', 'version.restored', 'tag.moved']
const NO_ADDRESS = 'Your account has no e-mail address; an administrator can add one'

export class Subscriptions {
  readonly #parts: SubscriptionsParts
  readonly #tests = lru<number[]>(TESTS.users)

  constructor(parts: SubscriptionsParts) {
    this.#parts = parts
  }

  /** The subscriptions that the person made or is reached by. `withOthers`: also those that they administer or audit. */
  async list(person: Subscriber, withOthers: boolean): Promise<ShownSubscription[]> {
    const { messages, gate } = this.#parts
    const isListed = (one: Subscription) =>
      this.#owns(person, one) ||
      this.#isMember(person, one) ||
      (withOthers && (gate.mayAudit(person) || this.#mayEnd(person, one)))
    const failing = await this.#failing()
    return messages.subscriptions.filter(isListed).map((one) => this.#shown(person, one, failing))
  }

  /** The subscription begins with the next event. Asking twice for the same subscription creates only one. */
  async add(person: Subscriber, draft: SubscriptionDraft): Promise<ShownSubscription> {
    const { messages, nowMs } = this.#parts
    const repository = this.#repositoryFor(person, draft)
    const to = this.#targetFor(person, repository, draft.to)
    const owner = { name: person.name, createdAt: person.user.createdAt }
    const asked = { ...draft, to, topics: TOPIC_NAMES.filter((topic) => draft.topics.includes(topic)) }
    const same = [to.kind === 'group' ? null : owner, asked.repository, asked.package, asked.topics, to, asked.dailyAt]
    const id = hashedId(JSON.stringify(same)).slice(0, 16)
    await messages.change(async (table) => {
      if (messages.subscriptions.filter((one) => one.id !== id && this.#owns(person, one)).length >= MOST_PER_USER)
        throw new RegistryError('conflict', `You have ${MOST_PER_USER} subscriptions already`)
      const url = 'url' in draft.to ? draft.to.url.href : undefined
      await table.add(id, { ...asked, owner, createdAt: new Date(nowMs()).toISOString() }, url)
    })
    return this.#shown(person, this.#find(person, id), await this.#failing())
  }

  async end(person: Subscriber, id: string): Promise<void> {
    if (!this.#mayEnd(person, this.#find(person, id)))
      throw new RegistryError('forbidden', 'Only an administrator of the repository can end this; you can leave it')
    await this.#parts.messages.change((table) => table.remove([id]))
  }

  /** Stops or resumes the messages of a group for one of its members. */
  async setLeft(person: Subscriber, id: string, hasLeft: boolean): Promise<ShownSubscription> {
    if (!this.#isMember(person, this.#find(person, id)))
      throw new RegistryError('invalid', 'Only the subscription of one of your groups can be left; others are ended')
    await this.#parts.messages.change((table) => table.setLeft(id, person.name, hasLeft))
    return this.#shown(person, this.#find(person, id), await this.#failing())
  }

  /** Why no mail can be sent to the person; undefined: it can. */
  mailProblem({ user }: Subscriber): string | undefined {
    if (!this.#parts.mail()) return NO_MAIL_SERVER
    return user.email === '' ? NO_ADDRESS : undefined
  }

  /** Sends a message to the channel of the subscription, or else a mail to the person alone. Throws `upstream` if that fails. */
  async test(person: Subscriber, id: string | undefined): Promise<string> {
    const found = id === undefined ? undefined : this.#find(person, id)
    const subscription = found ?? ({ to: { kind: 'me' }, url: undefined } as const)
    const { to } = subscription
    if (!('digest' in to)) this.#requireMail(person)
    else if (!this.#administers(person, found?.repository ?? ''))
      throw new RegistryError('forbidden', 'Only an administrator of the repository can send to this channel')
    this.#countTest(person)
    const failure = await deliver(
      { subscription, reader: person },
      {
        id: randomUUID(),
        title: 'Test message',
        lines: (mark) => [{ text: `${mark(person.name)} asked for this test message`, page: NOTIFICATIONS_PAGE }],
        causes: found ? [found] : [],
      },
      this.#parts,
      this.#parts.ending,
    )
    if (failure) throw new RegistryError('upstream', failure.error)
    return 'digest' in to ? to.host : person.user.email
  }

  #repositoryFor(person: Subscriber, { repository: key, package: name, topics }: SubscriptionDraft): RepositoryRecord {
    const { metadata, gate, audience } = this.#parts
    const repository = metadata.repository(key)
    if (!repository || !gate.sees(person, repository)) throw noRepository(key)
    if (name !== undefined && audience.seesPackage(person, repository, name) === false)
      throw new RegistryError('forbidden', `You may not read ${name} in ${key}`)
    if (repository.type === 'remote' && topics.some((topic) => ONLY_LOCAL.includes(topic)))
      throw new RegistryError(
        'invalid',
        `${key} is a remote repository; nobody is told what its upstream publishes or removes`,
      )
    if (topics.includes('repository.changed')) {
      if (name !== undefined) throw new RegistryError('invalid', 'Settings belong to a repository, not to a package')
      if (!gate.decide(person, 'audit', repository).allowed && !this.#administers(person, key))
        throw new RegistryError('forbidden', `Only administrators and auditors of ${key} are told about its settings`)
    }
    return repository
  }

  #targetFor(person: Subscriber, { key }: RepositoryRecord, to: SubscriptionDraft['to']): MessageTarget {
    if (to.kind === 'me') this.#requireMail(person)
    else if (!this.#administers(person, key))
      throw new RegistryError('forbidden', `Only an administrator of ${key} can have a group or a channel told`)
    if ('url' in to) return { kind: to.kind, host: to.url.host, digest: hashedId(to.url.href) }
    if (to.kind === 'group' && !groupNames(this.#parts.metadata).has(to.group))
      throw new RegistryError('invalid', `There is no group ${to.group}`)
    if (!this.#parts.mail()) throw new RegistryError('conflict', NO_MAIL_SERVER)
    return to
  }

  #requireMail(person: Subscriber): void {
    const problem = this.mailProblem(person)
    if (problem !== undefined) throw new RegistryError('conflict', problem)
  }

  #countTest({ name }: Principal): void {
    const nowMs = this.#parts.nowMs()
    const recent = (this.#tests.get(name) ?? []).filter((atMs) => nowMs - atMs < TESTS.withinMs)
    if (recent.length >= TESTS.most)
      throw new RegistryError('throttled', 'You have sent many test messages; wait a few minutes', { retryAfter: 600 })
    this.#tests.set(name, [...recent, nowMs])
  }

  /** Throws `missing`. */
  #find(person: Subscriber, id: string): Subscription {
    const found = this.#parts.messages.subscriptions.find((one) => one.id === id)
    if (found && (this.#mayEnd(person, found) || this.#isMember(person, found))) return found
    throw new RegistryError('missing', `There is no subscription ${id} that you may change`)
  }

  #owns({ name }: Subscriber, subscription: Subscription): boolean {
    return this.#parts.audience.ownerOf(subscription)?.name === name
  }

  /** A member who may not see the repository does not learn of the subscription. */
  #isMember(person: Subscriber, { to, repository: key, package: name }: Subscription): boolean {
    const { metadata, gate, audience } = this.#parts
    const repository = metadata.repository(key)
    if (to.kind !== 'group' || !person.user.groups.includes(to.group) || !repository) return false
    return name === undefined ? gate.sees(person, repository) : audience.seesPackage(person, repository, name) !== false
  }

  #administers(person: Subscriber, key: string): boolean {
    const repository = this.#parts.metadata.repository(key)
    return repository !== undefined && this.#parts.gate.decide(person, 'admin', repository).allowed
  }

  #mayEnd(person: Subscriber, subscription: Subscription): boolean {
    if (this.#owns(person, subscription) || this.#parts.gate.mayAdminister(person)) return true
    return subscription.to.kind !== 'me' && this.#administers(person, subscription.repository)
  }

  async #failing(): Promise<Map<string, WaitingRecipient>> {
    const { messages, backlog } = this.#parts
    const waiting = messages.subscriptions.length > 0 ? await backlog.waiting() : []
    return new Map(waiting.filter(({ error }) => error !== null).map((recipient) => [recipient.key, recipient]))
  }

  #shown(person: Subscriber, subscription: Subscription, failing: Map<string, WaitingRecipient>): ShownSubscription {
    const { messages, gate, nowMs } = this.#parts
    const { to, leftBy } = subscription
    const mayEnd = this.#mayEnd(person, subscription)
    const shown = {
      ...subscription,
      mayEnd,
      hasLeft: this.#isMember(person, subscription) ? leftBy.includes(person.name) : undefined,
    }
    const routes = messages.routesOf(subscription)
    const obstacle = this.#obstacle(subscription, routes)
    const isIntended =
      to.kind === 'me' || leftBy.length > 0 || !this.#parts.metadata.repository(subscription.repository)
    if (obstacle) return { ...shown, problem: obstacle, needsAttention: !isIntended }
    const seesAll = mayEnd || gate.mayAudit(person)
    const route = routes.find(({ key, reader }) => failing.has(key) && (seesAll || reader.name === person.name))
    const { error, failingSince } = failing.get(route?.key ?? '') ?? {}
    if (!route || !error || !failingSince) return { ...shown, problem: undefined, needsAttention: false }
    return {
      ...shown,
      problem: `${error} (${to.kind === 'group' ? `for ${route.reader.name}, ` : ''}since ${failingSince.toISOString()})`,
      needsAttention: nowMs() - failingSince.getTime() >= PATIENCE_MS,
    }
  }

  /** Why the subscription cannot deliver any message. */
  #obstacle({ to, url, owner, repository }: Subscription, routes: readonly MessageRoute[]): string | undefined {
    if (routes.some((route) => this.#parts.audience.isOpen(route)))
      return 'digest' in to && url === undefined ? UNREADABLE_ADDRESS : undefined
    if ('digest' in to) return `Nothing is sent, because ${owner.name} no longer administers ${repository}`
    const who = to.kind === 'group' ? `a member of ${to.group}` : owner.name
    return `Nothing is sent until ${who} is active, has an e-mail address and may read ${repository}`
  }
}
