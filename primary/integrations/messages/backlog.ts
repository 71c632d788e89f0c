/**
 * Stores in Postgres the events that wait to be sent, and each recipient's position among them. Events are added in the same statement as
 * the new position in the log, so a crash loses none and repeats none. A message is sent again if its acceptance could not be recorded.
 */
import type pg from 'pg'
import type { Position } from '../../../protocol/contract/records/changes.js'
import type { DeletionClock } from '../../database/log/clock.js'
import type { WaitingEvent, WantedEvent } from './subscription.js'

/** A recipient for whom events wait. */
export interface WaitingRecipient {
  key: string
  /** The waiting events are those after `told`, up to `newest`. */
  told: string
  newest: string
  /** When the first and the last of them were noted. */
  firstAt: Date
  lastAt: Date
  /** The time of the last message, and the number of messages in the streak that it ended. */
  sentAt: Date | null
  streak: number
  attempts: number
  retryAt: Date | null
  failingSince: Date | null
  error: string | null
}

const PAGE = 1000
/** Events that could not be sent for this long are dropped. */
const KEPT_DAYS = 30

export class MessageBacklog {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #clock: DeletionClock | undefined

  constructor(db: Pick<pg.Pool, 'query'>, clock?: DeletionClock) {
    this.#db = db
    this.#clock = clock
  }

  /** undefined: the log has not been followed yet. */
  async position(): Promise<Position | undefined> {
    const { rows } = await this.#db.query<{ epoch: string; number: string }>('select epoch, number from message_cursor')
    return rows[0] && { epoch: Number(rows[0].epoch), number: Number(rows[0].number) }
  }

  /** Advances the position in the log, and queues the events up to there for the recipients with these keys. */
  async advance(to: Position, events: readonly WantedEvent[], keys: readonly string[], at: Date): Promise<void> {
    await this.#db.query(
      `with moved as (insert into message_cursor (epoch, number) values ($1, $2)
           on conflict (is_only) do update set epoch = $1, number = $2),
         added as (insert into message_event (subscriptions, event, noted_at)
           select string_to_array(s, ' '), e, $6 from unnest($3::text[], $4::text[]) as new (s, e) returning id)
       insert into message_recipient as r (key, told, newest, first_at, last_at)
       select key, (select min(id) - 1 from added), (select max(id) from added), $6, $6 from unnest($5::text[]) as key
       on conflict (key) do update set newest = excluded.newest, last_at = $6,
         told = case when r.newest > r.told then least(r.told, excluded.told) else excluded.told end,
         first_at = case when r.newest > r.told then r.first_at else $6 end`,
      [
        to.epoch,
        to.number,
        events.map(({ subscriptions }) => subscriptions.join(' ')),
        events.map(({ event }) => JSON.stringify(event)),
        keys,
        at,
      ],
    )
  }

  /** Recipients whose attempts have failed come last. */
  async waiting(): Promise<WaitingRecipient[]> {
    const { rows } = await this.#db.query<WaitingRecipient>(
      `select key, told, newest, first_at as "firstAt", last_at as "lastAt", sent_at as "sentAt", streak,
         attempts, retry_at as "retryAt", failing_since as "failingSince", error
       from message_recipient where newest > told order by attempts, first_at`,
    )
    return rows
  }

  /** The waiting events that any of the subscriptions asked for, the oldest first. */
  async *eventsFor({ told, newest }: WaitingRecipient, ids: readonly string[]): AsyncIterable<WantedEvent> {
    for (let after: string | undefined = told; after !== undefined;) {
      const { rows }: { rows: { id: string; subscriptions: string[]; event: string }[] } = await this.#db.query(
        `select id, subscriptions, event from message_event where id > $1 and id <= $2 and subscriptions && $3
         order by id limit ${PAGE}`,
        [after, newest, ids],
      )
      for (const { subscriptions, event } of rows) yield { subscriptions, event: JSON.parse(event) as WaitingEvent }
      after = rows[PAGE - 1]?.id
    }
  }

  /** Records an attempt before it begins, so that a database that accepts no writes cannot cause a flood of messages. */
  async attempt({ key }: WaitingRecipient, retryAt: Date): Promise<void> {
    await this.#db.query('update message_recipient set attempts = attempts + 1, retry_at = $2 where key = $1', [
      key,
      retryAt,
    ])
  }

  async failed({ key }: WaitingRecipient, error: string, at: Date, retryAt: Date): Promise<void> {
    await this.#db.query(
      'update message_recipient set error = $2, failing_since = coalesce(failing_since, $3), retry_at = $4 where key = $1',
      [key, error, at, retryAt],
    )
  }

  /** `streak` is undefined if there was nothing to report, so that no message was sent. */
  async told({ key, newest }: WaitingRecipient, at: Date, streak: number | undefined): Promise<void> {
    await this.#db.query(
      `update message_recipient set told = $2, first_at = last_at, attempts = 0, retry_at = null, failing_since = null,
         error = null, streak = coalesce($4, streak), sent_at = case when $4::integer is null then sent_at else $3 end
       where key = $1`,
      [key, newest, at, streak ?? null],
    )
  }

  /** Removes the events that all recipients have received, and the recipients that have been idle for a day. */
  async forget(at: Date): Promise<void> {
    await this.#db.query(
      `with idle as (delete from message_recipient
           where newest <= told and greatest(last_at, sent_at) < $1::timestamptz - interval '1 day')
       delete from message_event where noted_at < $1::timestamptz - interval '${KEPT_DAYS} days'
         or id <= coalesce((select min(told) from message_recipient where newest > told), id)`,
      [this.#clock?.mayDelete === false ? null : at],
    )
  }
}
