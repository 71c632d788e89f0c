/**
 * Receivers of events, such as a chat, a build server or a scanner. Only the active primary sends. Publishing never waits for a receiver:
 * each webhook follows the log by itself.
 */
import { randomUUID } from 'node:crypto'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { cloudEvent, type RegistryEvent } from '../../events/event.js'
import { Outbox, type OutboxParts } from './outbox.js'
import type { Sent } from './send.js'
import { newSecret } from './signature.js'
import { type Delivery, isSameReceiver, type Webhook, type WebhookSettings, wants } from './webhook.js'
import type { DeliveryDraft } from './webhook-table.js'

export interface WebhooksParts extends Omit<OutboxParts, 'draft' | 'send' | 'onPaused'> {
  /** URI of this registry. */
  source: string
  /** `signal`: aborted when the primary ends. */
  send: (webhook: Webhook, delivery: Delivery, signal: AbortSignal) => Promise<Sent>
  /** Called when the primary disables a webhook. */
  onPaused: (webhook: string, reason: string) => void
}

export type WebhookChanges = Partial<WebhookSettings & Pick<Webhook, 'url' | 'isEnabled' | 'header' | 'secret'>>

const MOST_WEBHOOKS = 50

export class Webhooks {
  readonly #parts: WebhooksParts
  readonly #outboxes = new Map<string, Outbox>()
  readonly #stop = new AbortController()

  constructor(parts: WebhooksParts) {
    this.#parts = parts
  }

  /** The webhooks of a rehearsal, which send nothing. */
  over(table: WebhooksParts['table']): Webhooks {
    const copy = new Webhooks({ ...this.#parts, table })
    copy.#stop.abort()
    return copy
  }

  /** Continues where the last primary stopped. */
  async start(): Promise<void> {
    for (const name of await this.#parts.table.names()) this.#outbox(name).wake()
  }

  async close(): Promise<void> {
    const closed = [...this.#outboxes.values()].map((outbox) => outbox.close())
    this.#stop.abort()
    await Promise.all(closed)
  }

  list(): Promise<Webhook[]> {
    return this.#parts.table.list()
  }

  /** Throws `missing`. */
  async get(name: string): Promise<Webhook> {
    const webhook = await this.#parts.table.get(name)
    if (webhook) return webhook
    throw new RegistryError('missing', `There is no webhook ${name}`)
  }

  /** Creates a webhook, which begins with the next event. */
  async create({
    name,
    url,
    ...draft
  }: WebhookSettings &
    Pick<Webhook, 'name' | 'url' | 'isEnabled' | 'header'> & { secret?: string | undefined }): Promise<Webhook> {
    const { table, logReader } = this.#parts
    if ((await table.names()).length >= MOST_WEBHOOKS)
      throw new RegistryError('conflict', `There are ${MOST_WEBHOOKS} webhooks already`)
    const createdAt = this.#now()
    const webhook = {
      name,
      url: checkedUrl(url),
      ...draft,
      secret: draft.secret ?? newSecret(),
      createdAt,
      position: logReader.head,
    }
    if (!(await table.add(webhook))) throw new RegistryError('conflict', `There is a webhook ${name} already`)
    this.#wake(name)
    return this.get(name)
  }

  /** An enabled webhook continues where it stopped. The secret header belongs to one receiver, so a new one gets only a new header. */
  async update(name: string, { url, ...changes }: WebhookChanges): Promise<Webhook> {
    const before = await this.get(name)
    const address = url === undefined ? before.url : checkedUrl(url)
    const header = isSameReceiver(address, before.url) ? before.header : undefined
    await this.#parts.table.change({ ...before, header, ...changes, url: address }, this.#now())
    this.#wake(name)
    return this.get(name)
  }

  /** `overlapMs`: how long requests are signed with the old secret, too. */
  async rotate(name: string, overlapMs: number): Promise<Webhook> {
    const before = await this.get(name)
    const until = new Date(this.#parts.nowMs() + overlapMs).toISOString()
    const previous = overlapMs > 0 ? { secret: before.secret, until } : undefined
    await this.#parts.table.change({ ...before, secret: newSecret(), previous }, this.#now())
    return this.get(name)
  }

  async remove(name: string): Promise<void> {
    if (!(await this.#parts.table.remove(name))) throw new RegistryError('missing', `There is no webhook ${name}`)
    const outbox = this.#outboxes.get(name)
    this.#outboxes.delete(name)
    await outbox?.close()
  }

  async deliveries(name: string, page: { limit: number; after?: string | undefined }): Promise<Delivery[]> {
    await this.get(name)
    return this.#parts.table.deliveries(name, page)
  }

  /** Throws `missing`. */
  async delivery(name: string, id: string): Promise<Delivery> {
    await this.get(name)
    return existing(isId(id) ? await this.#parts.table.delivery(name, id) : undefined, id)
  }

  /** Sends an event again, or sends a waiting event immediately. */
  async sendAgain(name: string, id: string): Promise<Delivery> {
    const webhook = await this.get(name)
    return existing(isId(id) ? await this.#outbox(name).sendNow(webhook, id) : undefined, id)
  }

  async sendTest(name: string, by: string): Promise<Delivery> {
    const webhook = await this.get(name)
    const time = this.#now()
    const event = {
      id: `test.${randomUUID()}`,
      type: 'test',
      time,
      subject: name,
      data: { webhook: name, by },
    } as const
    const { id } = await this.#parts.table.note(name, this.#draft(event), time)
    return existing(await this.#outbox(name).sendNow(webhook, id), id)
  }

  /** Reports an alarm once, to the enabled webhooks that want it. It need not have begun while this process runs. */
  async report(event: Omit<RegistryEvent, 'time'>): Promise<void> {
    const time = this.#now()
    const whole = { ...event, time }
    const names = (await this.list())
      .filter((webhook) => webhook.isEnabled && wants(webhook, whole))
      .map(({ name }) => name)
    if (!(await this.#parts.table.report(event.id, this.#draft(whole), names, time))) return
    for (const name of names) this.#outbox(name).wake()
  }

  /** Reports an alarm that the caller knows to be new. Does not wait for the delivery. */
  reportNew(event: Omit<RegistryEvent, 'id' | 'time'>): void {
    const id = `${event.type}.${randomUUID()}`
    this.report({ id, ...event }).catch((error: unknown) => this.#parts.onError(error, event.type))
  }

  /** Number of webhooks that are paused, or whose last attempt failed. */
  failing(): Promise<number> {
    return this.#parts.table.failing()
  }

  #wake(name: string): void {
    if (!this.#stop.signal.aborted) this.#outbox(name).wake()
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }

  #draft(event: RegistryEvent): DeliveryDraft {
    return { event: event.id, type: event.type, body: cloudEvent(event, this.#parts.source) }
  }

  #outbox(name: string): Outbox {
    const known = this.#outboxes.get(name)
    if (known) return known
    const made = new Outbox(name, {
      ...this.#parts,
      draft: (event) => this.#draft(event),
      send: (webhook, delivery) => this.#parts.send(webhook, delivery, this.#stop.signal),
      onPaused: (webhook, reason) => this.#pause(webhook, reason),
    })
    this.#outboxes.set(name, made)
    return made
  }

  async #pause({ name }: Webhook, reason: string): Promise<void> {
    await this.#parts.table.pause(name, reason)
    this.#parts.onPaused(name, reason)
    this.reportNew({ type: 'webhook.paused', subject: name, data: { webhook: name, reason } })
  }
}

function checkedUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (!url || !/^https?:$/.test(url.protocol))
    throw new RegistryError('invalid', 'url must be an http or https address')
  if (url.username !== '' || url.password !== '')
    throw new RegistryError('invalid', 'url must not hold a user name or password: the receiver checks the signature')
  url.hash = ''
  return url.href
}

function existing(delivery: Delivery | undefined, id: string): Delivery {
  if (delivery) return delivery
  throw new RegistryError('missing', `There is no delivery ${id}`)
}

/** Ids are PostgreSQL's bigint. */
function isId(text: string): boolean {
  return /^\d{1,18}$/.test(text)
}
