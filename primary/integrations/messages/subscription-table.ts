/** Subscriptions in Postgres. The addresses of channels are encrypted. */
import type pg from 'pg'
import { seal, unseal } from '../../database/sealing.js'
import type { Subscription, SubscriptionSettings } from './subscription.js'

interface SubscriptionRow {
  id: string
  settings: string
  sealed: Buffer | null
  left_by: string[]
}

export class SubscriptionTable {
  readonly #db: Pick<pg.Pool, 'query'>
  readonly #key: Uint8Array

  constructor(db: Pick<pg.Pool, 'query'>, key: Uint8Array) {
    this.#db = db
    this.#key = key
  }

  /** Sorted by id. */
  async list(): Promise<Subscription[]> {
    const { rows } = await this.#db.query<SubscriptionRow>('select * from subscription order by id')
    return rows.map((row) => ({
      ...(JSON.parse(row.settings) as SubscriptionSettings),
      id: row.id,
      url: this.#url(row),
      leftBy: row.left_by,
    }))
  }

  /** A subscription that exists already gets its address anew, and keeps everything else. */
  async add(id: string, settings: SubscriptionSettings, url: string | undefined): Promise<void> {
    await this.#db.query(
      `insert into subscription (id, settings, sealed) values ($1, $2, $3)
       on conflict (id) do update set sealed = excluded.sealed`,
      [id, JSON.stringify(settings), url === undefined ? null : seal(this.#key, scopeOf(id), url)],
    )
  }

  async remove(ids: readonly string[]): Promise<void> {
    await this.#db.query('delete from subscription where id = any($1)', [ids])
  }

  async setLeft(id: string, user: string, hasLeft: boolean): Promise<void> {
    await this.#db.query('update subscription set left_by = array_remove(left_by, $2) || $3::text[] where id = $1', [
      id,
      user,
      hasLeft ? [user] : [],
    ])
  }

  #url({ id, sealed }: SubscriptionRow): string | undefined {
    try {
      return sealed ? unseal(this.#key, scopeOf(id), sealed) : undefined
    } catch {
      // The subscription is listed with this problem.
      return undefined
    }
  }
}

function scopeOf(id: string): string {
  return `subscription/${id}`
}
