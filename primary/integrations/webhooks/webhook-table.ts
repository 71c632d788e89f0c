/** Webhooks and their deliveries in Postgres. An event is added to the deliveries together with the new position in the log. */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import type { DeletionClock } from '../../database/log/clock.js'
import { seal, unseal } from '../../database/sealing.js'
import type { Attempt, Delivery, Webhook, WebhookAddress, WebhookSettings } from './webhook.js'

interface WebhookRow {
  name: string
  settings: string
  sealed: Buffer
  is_enabled: boolean
  created_at: Date
  epoch: string
  number: string
  failing_since: Date | null
  pause_reason: string | null
}

interface DeliveryRow extends Pick<Delivery, 'id' | 'webhook' | 'event' | 'type' | 'body' | 'state' | 'attempts'> {
  created_at: Date
  due_at: Date
  sent_at: Date | null
  took_ms: number | null
  status: number | null
  reply: string | null
  error: string | null
}

/** A delivery before it is stored. */
export type DeliveryDraft = Pick<Delivery, 'event' | 'type' | 'body'>

const KEPT_DAYS = 30
const KEPT_DELIVERIES = 500
/** Reported alarms are remembered for longer than any cause of an alarm stays listed. */
const ALARM_DAYS = 400

export class WebhookTable {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #key: Uint8Array
  readonly #clock: DeletionClock | undefined

  /** `key`: encrypts URLs and secrets. */
  constructor(db: Pick<pg.Pool, 'query'>, key: Uint8Array, clock?: DeletionClock) {
    this.#db = db
    this.#key = key
    this.#clock = clock
  }

  async names(): Promise<string[]> {
    const { rows } = await this.#db.query<{ name: string }>('select name from webhook order by name')
    return rows.map(({ name }) => name)
  }

  /** Sorted by name, without those that cannot be read. */
  async list(): Promise<Webhook[]> {
    const { rows } = await this.#db.query<WebhookRow>('select * from webhook order by name')
    return rows.flatMap((row) => {
      try {
        return [this.#webhook(row)]
      } catch (error) {
        if (error instanceof RegistryError) return []
        throw error
      }
    })
  }

  /** Throws `corrupt` if the primary has lost the key of its secrets. */
  async get(name: string): Promise<Webhook | undefined> {
    const { rows } = await this.#db.query<WebhookRow>('select * from webhook where name = $1', [name])
    return rows[0] && this.#webhook(rows[0])
  }

  /** Returns false if the name is taken. */
  async add(webhook: Omit<Webhook, 'failingSince' | 'pauseReason'>): Promise<boolean> {
    const { name, isEnabled, createdAt, position } = webhook
    const { rowCount } = await this.#db.query(
      `insert into webhook (name, settings, sealed, is_enabled, created_at, epoch, number) values ($1, $2, $3, $4, $5, $6, $7)
       on conflict do nothing`,
      [name, settingsText(webhook), this.#sealed(webhook), isEnabled, createdAt, position.epoch, position.number],
    )
    return rowCount === 1
  }

  /** Stores the configuration. Enabling ends a pause, and makes the waiting events due. */
  async change(webhook: Webhook, at: string): Promise<void> {
    const { name, isEnabled } = webhook
    await this.#db.query(
      `with due as (update webhook_delivery set due_at = $5 where webhook = $1 and state = 'waiting' and $4 and due_at > $5
           and exists (select from webhook where name = $1 and not is_enabled))
       update webhook set settings = $2, sealed = $3, is_enabled = $4,
         pause_reason = case when $4 then null else pause_reason end,
         failing_since = case when $4 and not is_enabled then null else failing_since end
       where name = $1`,
      [name, settingsText(webhook), this.#sealed(webhook), isEnabled, at],
    )
  }

  async remove(name: string): Promise<boolean> {
    return (await this.#db.query('delete from webhook where name = $1', [name])).rowCount === 1
  }

  async pause(name: string, reason: string): Promise<void> {
    await this.#db.query('update webhook set is_enabled = false, pause_reason = $2 where name = $1', [name, reason])
  }

  /** Advances the webhook's position in the log, and queues the events up to there. Removes old deliveries. */
  async advance(name: string, position: Position, events: readonly DeliveryDraft[], at: string): Promise<void> {
    await this.#db.query(
      `with moved as (update webhook set epoch = $2, number = $3 where name = $1 returning name)
       insert into webhook_delivery (webhook, event, type, body, state, created_at, due_at)
       select name, e, t, b, 'waiting', $4, $4 from moved, unnest($5::text[], $6::text[], $7::text[]) as new (e, t, b)`,
      [name, position.epoch, position.number, at, ...columnsOf(events)],
    )
    if (events.length > 0) await this.#forget(name, at)
  }

  /** Adds an event that is not sent automatically. */
  async note(name: string, event: DeliveryDraft, at: string): Promise<Delivery> {
    const { rows } = await this.#db.query<DeliveryRow>(
      `insert into webhook_delivery (webhook, event, type, body, state, created_at, due_at)
       values ($1, $2, $3, $4, 'failed', $5, $5) returning *`,
      [name, event.event, event.type, event.body, at],
    )
    await this.#forget(name, at)
    return known(rows[0])
  }

  /** Adds an event for several webhooks, unless the alarm was reported before. Returns false if it was. */
  async report(alarm: string, event: DeliveryDraft, names: readonly string[], at: string): Promise<boolean> {
    const { rows } = await this.#db.query<{ is_new: boolean }>(
      `with reported as (insert into reported_alarm (id, at) values ($1, $2) on conflict do nothing returning id),
         added as (insert into webhook_delivery (webhook, event, type, body, state, created_at, due_at)
           select name, $3, $4, $5, 'waiting', $2, $2 from reported, webhook where name = any($6))
       select exists (select from reported) as is_new`,
      [alarm, at, event.event, event.type, event.body, names],
    )
    if (rows[0]?.is_new !== true) return false
    await this.#db.query(`delete from reported_alarm where at < $1::timestamptz - $2 * interval '1 day'`, [
      this.#ifSure(at),
      ALARM_DAYS,
    ])
    return true
  }

  /** The event that has to be accepted before all others. */
  async next(name: string): Promise<Delivery | undefined> {
    const { rows } = await this.#db.query<DeliveryRow>(
      `select * from webhook_delivery where webhook = $1 and state = 'waiting' order by id limit 1`,
      [name],
    )
    return rows[0] && deliveryOf(rows[0])
  }

  /** Newest first. `after`: id of the last delivery of the previous page. */
  async deliveries(name: string, { limit, after }: { limit: number; after?: string | undefined }): Promise<Delivery[]> {
    const { rows } = await this.#db.query<DeliveryRow>(
      'select * from webhook_delivery where webhook = $1 and ($2::bigint is null or id < $2) order by id desc limit $3',
      [name, after ?? null, limit],
    )
    return rows.map(deliveryOf)
  }

  async delivery(name: string, id: string): Promise<Delivery | undefined> {
    const { rows } = await this.#db.query<DeliveryRow>(
      'select * from webhook_delivery where webhook = $1 and id = $2',
      [name, id],
    )
    return rows[0] && deliveryOf(rows[0])
  }

  /**
   * Records an attempt. Returns since when the webhook has been failing; undefined: it is not failing. A failed test, or an old event that
   * is sent again, says nothing about the waiting events. A beginning in the future, from a clock that was ahead, is moved back.
   */
  async attempted(
    { id, webhook, state: before }: Delivery,
    { at, tookMs, status, reply, error }: Attempt,
    { state, dueAt }: Pick<Delivery, 'state' | 'dueAt'>,
  ): Promise<string | undefined> {
    const { rows } = await this.#db.query<{ failing_since: Date | null }>(
      `with noted as (update webhook_delivery set state = $2, due_at = $3, attempts = attempts + 1,
           sent_at = $4, took_ms = $5, status = $6, reply = $7, error = $8 where id = $1)
       update webhook set failing_since = case when $8::text is null then null when $10 <> 'waiting' then failing_since
           else least(failing_since, $4) end
       where name = $9 returning failing_since`,
      [id, state, dueAt, at, tookMs, status ?? null, reply, error ?? null, webhook, before],
    )
    return rows[0]?.failing_since?.toISOString()
  }

  /** False during a leap of the clock, when things may look older than they are. */
  isOlder(since: string, ageMs: number, nowMs: number): boolean {
    return this.#clock?.mayDelete !== false && nowMs - Date.parse(since) > ageMs
  }

  /** Number of webhooks that are paused, or whose last attempt failed. */
  async failing(): Promise<number> {
    const { rows } = await this.#db.query<{ count: string }>(
      'select count(*) from webhook where pause_reason is not null or (is_enabled and failing_since is not null)',
    )
    return Number(rows[0]?.count ?? 0)
  }

  async #forget(name: string, at: string): Promise<void> {
    await this.#db.query(
      `delete from webhook_delivery where webhook = $1 and state <> 'waiting' and (created_at < $2::timestamptz - $3 * interval '1 day'
         or id <= (select id from webhook_delivery where webhook = $1 order by id desc offset $4 limit 1))`,
      [name, this.#ifSure(at), KEPT_DAYS, KEPT_DELIVERIES],
    )
  }

  /** The time by which rows are too old. With null, none is. */
  #ifSure(at: string): string | null {
    return this.#clock?.mayDelete === false ? null : at
  }

  #sealed({ name, url, secret, previous, header }: WebhookAddress & { name: string }): Buffer {
    return seal(this.#key, scopeOf(name), JSON.stringify({ url, secret, previous, header }))
  }

  #address({ name, sealed }: WebhookRow): WebhookAddress {
    try {
      return JSON.parse(unseal(this.#key, scopeOf(name), sealed)) as WebhookAddress
    } catch (cause) {
      const sentence = `The URL and the secret of the webhook ${name} cannot be read; remove it and create it again`
      throw new RegistryError('corrupt', sentence, { cause })
    }
  }

  #webhook(row: WebhookRow): Webhook {
    return {
      name: row.name,
      ...(JSON.parse(row.settings) as WebhookSettings),
      ...this.#address(row),
      isEnabled: row.is_enabled,
      createdAt: row.created_at.toISOString(),
      position: { epoch: Number(row.epoch), number: Number(row.number) },
      failingSince: row.failing_since?.toISOString(),
      pauseReason: row.pause_reason ?? undefined,
    }
  }
}

function settingsText({ types, versionsOnly, repository, project, mayBlock, format }: WebhookSettings): string {
  return JSON.stringify({ types, versionsOnly, repository, project, mayBlock, format })
}

function scopeOf(name: string): string {
  return `webhook/${name}`
}

function columnsOf(events: readonly DeliveryDraft[]): string[][] {
  return [events.map(({ event }) => event), events.map(({ type }) => type), events.map(({ body }) => body)]
}

function known(row: DeliveryRow | undefined): Delivery {
  if (row) return deliveryOf(row)
  throw new Error('the delivery was not stored')
}

function deliveryOf(row: DeliveryRow): Delivery {
  const { id, webhook, event, type, body, state, attempts } = row
  const last = row.sent_at && {
    at: row.sent_at.toISOString(),
    tookMs: row.took_ms ?? 0,
    status: row.status ?? undefined,
    reply: row.reply ?? '',
    error: row.error ?? undefined,
  }
  return {
    id,
    webhook,
    event,
    type,
    body,
    state,
    attempts,
    createdAt: row.created_at.toISOString(),
    dueAt: row.due_at.toISOString(),
    last: last ?? undefined,
  }
}
