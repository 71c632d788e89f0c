/**
 * When and from where tokens were last used. Uses are recorded in memory, here and at nodes, which report them with their
 * heartbeats, and are written to Postgres in batches, never to the log.
 */
import type pg from 'pg'
import { type TokenUse, TokenUses } from '../../../protocol/registry/access/uses.js'
import type { Directory } from './directory.js'

export class TokenLastUses {
  /** Uses that are not written yet. */
  readonly pending = new TokenUses()
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #directory: Pick<Directory, 'token' | 'all'>

  constructor(pool: Pick<pg.Pool, 'query'>, directory: Pick<Directory, 'token' | 'all'>) {
    this.#pool = pool
    this.#directory = directory
  }

  /** Adds uses reported by a node. A node's clock that runs ahead is capped to the primary's. */
  merge(uses: readonly TokenUse[], nowMs: number): void {
    for (const { id, at, remote } of uses)
      if (this.#directory.token(id)) this.pending.note(id, remote, Math.min(Date.parse(at), nowMs))
  }

  /** Uses that cannot be written are kept for the next attempt. */
  async flush(): Promise<void> {
    for (let uses = this.pending.take(); uses.length > 0; uses = this.pending.take()) {
      try {
        await this.#write(uses)
      } catch (error) {
        this.pending.restore(uses)
        throw error
      }
    }
  }

  /** Writes pending uses first, so that the result is current. */
  async of(ids: readonly string[]): Promise<Map<string, TokenUse>> {
    await this.flush()
    const { rows } = await this.#pool.query<{ id: string; at: Date; remote: string }>(
      'select id, at, remote from token_use where id = any($1)',
      [ids],
    )
    return new Map(rows.map(({ id, at, remote }) => [id, { id, at: at.toISOString(), remote }]))
  }

  /** Removes entries of tokens that no longer exist. */
  async sweep(): Promise<void> {
    const ids = this.#directory.all('token').map(({ id }) => id)
    await this.#pool.query('delete from token_use where not id = any($1)', [ids])
  }

  /** A stored use that is dated in the future comes from a wrong clock, and gives way to any other. */
  async #write(uses: readonly TokenUse[]): Promise<void> {
    await this.#pool.query({
      name: 'token_use',
      text: `insert into token_use as known (id, at, remote) select * from unnest($1::text[], $2::timestamptz[], $3::text[])
             on conflict (id) do update set at = excluded.at, remote = excluded.remote
             where excluded.at > known.at or known.at > now() + interval '1 minute'`,
      values: [uses.map(({ id }) => id), uses.map(({ at }) => at), uses.map(({ remote }) => remote)],
    })
  }
}
