/**
 * Follows the log for all subscriptions with one cursor, and notes the events that somebody asked for; the dispatcher sends them. Only the
 * active primary does this, so it keeps the subscriptions in memory. Without subscriptions, the log is not read.
 */
import type { RegistryEvent } from '../../events/event.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import { isDigest, tagOf } from '../../events/sentence.js'
import type { AudienceParts, MessageRoute } from './audience.js'
import { type DispatcherParts, MessageDispatcher } from './dispatcher.js'
import { isTopic, type Subscription, type WaitingEvent, type WantedEvent } from './subscription.js'
import type { SubscriptionTable } from './subscription-table.js'

export interface MessagesParts extends Omit<DispatcherParts, 'routesTo'>, Pick<AudienceParts, 'metadata'> {
  table: SubscriptionTable
  logReader: Pick<LogReader, 'head' | 'follow'>
}

const GATHER_MS = 1000
const KEPT_PATHS = 10

export class Messages {
  readonly #parts: MessagesParts
  readonly #follower: Follower
  readonly #dispatcher: MessageDispatcher
  #subscriptions: readonly Subscription[] = []
  #routes: { configured: number; byKey: Map<string, MessageRoute[]>; byId: Map<string, MessageRoute[]> } | undefined

  constructor(parts: MessagesParts) {
    const { logReader, onError } = parts
    this.#parts = parts
    this.#follower = logReader.follow({ name: 'messages', gatherMs: GATHER_MS, run: () => this.#run(), onError })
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
    this.#follower.runNow()
  }

  async close(): Promise<void> {
    await Promise.all([this.#follower.close(), this.#dispatcher.close()])
  }

  /** Notes the events up to now, and starts the messages that are due. */
  async catchUp(): Promise<void> {
    await this.#follower.catchUp()
    this.#dispatcher.wake()
  }

  /** Like `catchUp`, but also waits until the messages that are due have been sent or have failed. */
  async idle(): Promise<void> {
    await this.catchUp()
    await this.#dispatcher.idle()
  }

  /** Changes the subscriptions. The change applies to the events from now on. */
  change(write: (table: SubscriptionTable) => Promise<void>): Promise<void> {
    return this.#follower.inTurn(async () => {
      await this.#collect()
      try {
        await write(this.#parts.table)
      } finally {
        await this.#load()
        this.#follower.runNow()
        this.#dispatcher.wake()
      }
    })
  }

  async #run(): Promise<undefined> {
    if (this.#subscriptions.length === 0) return void this.#follower.isAt(undefined)
    await this.#collect()
    await this.#removeOrphans()
    this.#dispatcher.wake()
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
    const { backlog, logReader, nowMs } = this.#parts
    const position = this.#subscriptions.length > 0 ? await backlog.position() : undefined
    if (!position) return backlog.advance(logReader.head, [], [], new Date(nowMs()))
    for await (const page of this.#follower.pages(position)) {
      const wanted = (await page.events()).flatMap((event) => this.#wanted(event) ?? [])
      const ids = new Set(wanted.flatMap(({ subscriptions }) => subscriptions))
      const keys = new Set([...ids].flatMap((id) => this.#routed().byId.get(id) ?? []).map(({ key }) => key))
      await backlog.advance(page.end, wanted, [...keys], new Date(nowMs()))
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

const ABOUT_WHOLE_VERSIONS: readonly string[] = [
  'version.published',
  'version.removed',
  'version.restored',
  'tag.moved',
]

/** undefined: events of this kind cause no messages. */
function waitingEvent({ type, time, data: { files, ...data } }: RegistryEvent): WaitingEvent | undefined {
  // A quarantined version cannot be used yet. Its approval is reported instead.
  if (!isTopic(type) || (type === 'version.published' && data.held === true)) return undefined
  // People are told about an image, and about its parts only where a reviewer or an advisory has something to say.
  if (data.part === true && ABOUT_WHOLE_VERSIONS.includes(type)) return undefined
  if (type === 'version.published' && isDigest(data.version) && tagOf(data) === undefined) return undefined
  const paths = Array.isArray(files) ? files.slice(0, KEPT_PATHS).map(({ path }: { path: string }) => path) : []
  return { type, time, data, paths }
}
