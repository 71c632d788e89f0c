/**
 * Sessions consist of an access token, which every node can check against a replicated record, and a refresh token, which only
 * the primary knows, as a hash. Each refresh replaces both. Reuse of an old refresh token ends every session that descends
 * from the same log-in.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import type pg from 'pg'
import type { Step } from '../../../protocol/contract/records/changes.js'
import type { TokenRecord, UserRecord } from '../../../protocol/contract/records/people.js'
import { newToken } from '../../../protocol/registry/access/token.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { sha256 } from '../../../protocol/runtime/sha256.js'
import { CLOCK_TOLERANCE_MS } from '../../database/log/clock.js'
import { type Directory, dropToken } from './directory.js'

export interface Session {
  user: UserRecord
  accessToken: string
  refreshToken: string
  /** Seconds until the access token expires. */
  expiresIn: number
}

const SESSION_SECONDS = 3600
const REFRESH_MS = 30 * 86_400_000
const REFRESH_BYTES = 32
const SWEEP_STEPS = 500

interface RefreshRow {
  family: string
  user_name: string
  access_id: string
}

export class Sessions {
  readonly #pool: pg.Pool
  readonly #directory: Directory
  readonly #nowMs: () => number

  constructor(pool: pg.Pool, directory: Directory, nowMs: () => number) {
    this.#pool = pool
    this.#directory = directory
    this.#nowMs = nowMs
  }

  /** Opens a session for a user whose password was checked. Call it inside `directory.turn`. */
  open(user: UserRecord): Promise<Session> {
    return this.#issue(user, randomUUID(), [])
  }

  /** Throws `unauthenticated` for a refresh token that is unknown, expired or already used. */
  async refresh(refreshToken: string): Promise<Session> {
    const hash = sha256(refreshToken)
    const row = await this.#use(hash)
    if (!row) {
      await this.#endReused(hash)
      throw new RegistryError('unauthenticated', 'The session has ended; log in again', { code: 'session_ended' })
    }
    return this.#directory.turn.run(async () => {
      const user = this.#directory.user(row.user_name)
      if (!user || user.disabled || !(await this.#lives(row.family)))
        throw new RegistryError('unauthenticated', 'The session has ended; log in again', { code: 'session_ended' })
      return this.#issue(user, row.family, this.#directory.token(row.access_id) ? [dropToken(row.access_id)] : [])
    })
  }

  /** Ends the session of an access token and the session of a refresh token. */
  async close(accessId: string | undefined, refreshToken: string | undefined): Promise<void> {
    const { rows } = await this.#pool.query<{ family: string }>(
      'select distinct family from refresh_token where access_id = $1 or hash = $2',
      [accessId ?? '', refreshToken === undefined ? '' : sha256(refreshToken)],
    )
    for (const { family } of rows) await this.#endFamily(family)
    const token = accessId === undefined ? undefined : this.#directory.token(accessId)
    if (token?.use === 'session') await this.#drop([token.id], token.user)
  }

  /**
   * Ends all sessions of a user, including those of the console. Call it inside `directory.turn` and commit the returned
   * steps.
   */
  async closeAll(user: string): Promise<Step[]> {
    await this.#pool.query('delete from refresh_token where user_name = $1', [user])
    await this.#pool.query('delete from console_session where user_name = $1', [user])
    return this.#directory
      .tokensOf(user)
      .filter((token) => token.use === 'session')
      .map((token) => dropToken(token.id))
  }

  /** Removes expired sessions, and those that began while the clock was ahead. Returns the number of access tokens removed. */
  async sweep(): Promise<number> {
    const now = new Date(this.#nowMs()).toISOString()
    const future = new Date(this.#nowMs() + CLOCK_TOLERANCE_MS).toISOString()
    await this.#pool.query('delete from refresh_token where expires_at <= $1 or created_at > $2', [now, future])
    const expired = this.#directory
      .all('token')
      .filter((token) => token.use !== 'api' && ((token.expiresAt ?? '') <= now || token.createdAt > future))
    for (let i = 0; i < expired.length; i += SWEEP_STEPS)
      await this.#drop(
        expired.slice(i, i + SWEEP_STEPS).map((token) => token.id),
        'cairn',
      )
    return expired.length
  }

  async #issue(user: UserRecord, family: string, before: Step[]): Promise<Session> {
    const { value, id, hash } = newToken()
    const refreshToken = randomBytes(REFRESH_BYTES).toString('base64url')
    const now = this.#nowMs()
    const token: TokenRecord = {
      id,
      hash,
      name: 'session',
      user: user.name,
      scopes: ['*'],
      createdAt: new Date(now).toISOString(),
      expiresAt: new Date(now + SESSION_SECONDS * 1000).toISOString(),
      use: 'session',
    }
    await this.#pool.query(
      'insert into refresh_token (hash, family, user_name, access_id, created_at, expires_at) values ($1, $2, $3, $4, $5, $6)',
      [sha256(refreshToken), family, user.name, id, token.createdAt, new Date(now + REFRESH_MS).toISOString()],
    )
    await this.#directory.commit([...before, { kind: 'access', subject: 'token', id, record: token }], user.name)
    return { user, accessToken: value, refreshToken, expiresIn: SESSION_SECONDS }
  }

  /** Marks a refresh token as used. Of two simultaneous requests with the same token, exactly one succeeds. */
  async #use(hash: string): Promise<RefreshRow | undefined> {
    const { rows } = await this.#pool.query<RefreshRow>(
      'update refresh_token set used_at = $2 where hash = $1 and used_at is null and expires_at > $2 returning family, user_name, access_id',
      [hash, new Date(this.#nowMs()).toISOString()],
    )
    return rows[0]
  }

  async #lives(family: string): Promise<boolean> {
    const { rows } = await this.#pool.query('select 1 from refresh_token where family = $1 limit 1', [family])
    return rows.length > 0
  }

  async #endReused(hash: string): Promise<void> {
    const { rows } = await this.#pool.query<{ family: string }>(
      'select family from refresh_token where hash = $1 and used_at is not null',
      [hash],
    )
    if (rows[0]) await this.#endFamily(rows[0].family)
  }

  /** Runs exclusively: a concurrent refresh is either included here, or finds that its family is gone. */
  #endFamily(family: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const { rows } = await this.#pool.query<RefreshRow>(
        'delete from refresh_token where family = $1 returning user_name, access_id',
        [family],
      )
      const steps = rows.filter((row) => this.#directory.token(row.access_id)).map((row) => dropToken(row.access_id))
      if (steps.length > 0) await this.#directory.commit(steps, rows[0]?.user_name ?? 'cairn')
    })
  }

  #drop(ids: string[], by: string): Promise<void> {
    return this.#directory.turn.run(async () => {
      const steps = ids.filter((id) => this.#directory.token(id)).map(dropToken)
      if (steps.length > 0) await this.#directory.commit(steps, by)
    })
  }
}
