/**
 * Follows the log for all subscriptions with one cursor, and notes the events that somebody asked for; the dispatcher sends them. Only the
 * active primary does this, so it keeps the subscriptions in memory. Without subscriptions, the log is not read.
 */
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { RegistryEvent } from '../../events/event.js'
import type { EventLog } from '../../events/event-log.js'
import { Follower, pageAfter } from '../../events/follower.js'
import { isDigest, tagOf } from '../../events/sentence.js'
import type { AudienceParts, MessageRoute } from './audience.js'
import { type DispatcherParts, MessageDispatcher } from './dispatcher.js'
import { isTopic, type Subscription, type WaitingEvent, type WantedEvent } from './subscription.js'
import type { SubscriptionTable } from './subscription-table.js'

export interface MessagesParts extends Omit<DispatcherParts, 'routesTo'>, Pick<AudienceParts, 'metadata'> {
  table: SubscriptionTable
  events: Pick<EventLog, 'head' | 'locate' | 'after'>
}

/** Changes of this time are read together. */
const GATHER_MS = 1000
const KEPT_PATHS = 10

export class Messages {
  readonly #parts: MessagesParts
  readonly #turn = new SerialQueue()
  readonly #follower: Follower
  readonly #dispatcher: MessageDispatcher
  #subscriptions: readonly Subscription[] = []
  #routes: { configured: number; byKey: Map<string, MessageRoute[]>; byId: Map<string, MessageRoute[]> } | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(parts: MessagesParts) {
    this.#parts = parts
    this.#follower = new Follower(() => this.#follow(), parts.onError)
    this.#dispatcher = new MessageDispatcher({ ...parts, routesTo: (key) => this.#routed().byKey.get(key) ?? [] })
  }

  /** Sorted by id. */
  get subscriptions(): readonly Subscription[] {
    return this.#subscriptions
  }

  routesOf({ id }: Subscription): readonly MessageRoute[] {
    return this.#routed().byId.get(id) ?? []
  }

  /** Continues where the last primary stopped. */
  async start(): Promise<void> {
    await this.#load()
    this.#follower.wake()
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer)
    await Promise.all([this.#follower.close(), this.#dispatcher.close()])
  }

  /** To be called after changes. */
  wake(): void {
    if (this.#subscriptions.length === 0) return
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.#follower.wake()
    }, GATHER_MS).unref()
  }

  /** Notes the events up to now, and starts the messages that are due. */
  async catchUp(): Promise<void> {
    await this.#turn.run(() => this.#collect())
    this.#dispatcher.wake()
  }

  /** Changes the subscriptions. The change applies to the events from now on. */
  change(write: (table: SubscriptionTable) => Promise<void>): Promise<void> {
    return this.#turn.run(async () => {
      await this.#collect()
      try {
        await write(this.#parts.table)
      } finally {
        await this.#load()
        this.#follower.wake()
      }
    })
  }

  async #follow(): Promise<undefined> {
    if (this.#subscriptions.length > 0) await this.#turn.run(() => this.#removeOrphans())
    await this.catchUp()
    return undefined
  }

  async #load(): Promise<void> {
    this.#subscriptions = await this.#parts.table.list()
    this.#routes = undefined
  }

  /** Subscriptions for groups and channels stay when their owner is removed, so that others can see and replace them. */
  async #removeOrphans(): Promise<void> {
    const { table, audience } = this.#parts
    const orphans = this.#subscriptions.filter((one) => one.to.kind === 'me' && !audience.ownerOf(one))
    if (orphans.length === 0) return
    await table.remove(orphans.map(({ id }) => id))
    await this.#load()
  }

  async #collect(): Promise<void> {
    const { backlog, events, nowMs } = this.#parts
    const { head } = events
    let position = this.#subscriptions.length > 0 ? await backlog.position() : undefined
    if (!position) return backlog.advance(head, [], [], new Date(nowMs()))
    while (this.#follower.isOpen && (position.epoch !== head.epoch || position.number < head.number)) {
      const page = await pageAfter(events, position)
      if (!page) return
      const wanted = page.events.flatMap((event) => this.#wanted(event) ?? [])
      const ids = new Set(wanted.flatMap(({ subscriptions }) => subscriptions))
      const keys = new Set([...ids].flatMap((id) => this.#routed().byId.get(id) ?? []).map(({ key }) => key))
      await backlog.advance(page.end, wanted, [...keys], new Date(nowMs()))
      position = page.end
    }
  }

  #wanted(happened: RegistryEvent): WantedEvent | undefined {
    const event = waitingEvent(happened)
    if (!event) return undefined
    const asking = this.#subscriptions.filter(
      (one) => this.routesOf(one).length > 0 && this.#parts.audience.wants(one, event),
    )
    return asking.length > 0 ? { event, subscriptions: asking.map(({ id }) => id) } : undefined
  }

  /** The routes are found anew when users, rights or subscriptions have changed. */
  #routed() {
    const { audience, metadata } = this.#parts
    if (this.#routes?.configured === metadata.configured) return this.#routes
    const byId = new Map(this.#subscriptions.map((one) => [one.id, audience.routesOf(one)]))
    const byKey = new Map<string, MessageRoute[]>()
    for (const route of [...byId.values()].flat()) byKey.set(route.key, [...(byKey.get(route.key) ?? []), route])
    this.#routes = { configured: metadata.configured, byKey, byId }
    return this.#routes
  }
}

/** undefined: people are not told of such an event. */
function waitingEvent({ type, time, data: { files, ...data } }: RegistryEvent): WaitingEvent | undefined {
  // A held version cannot be used yet. Its release is told instead.
  if (!isTopic(type) || (type === 'version.published' && data.held === true)) return undefined
  // The parts of an image are pushed without a tag, before the image itself.
  if (type === 'version.published' && isDigest(data.version) && tagOf(data) === undefined) return undefined
  const paths = Array.isArray(files) ? files.slice(0, KEPT_PATHS).map(({ path }: { path: string }) => path) : []
  return { type, time, data, paths }
}
