/**
 * Remembers recently verified passwords, so that a client that sends one with every request causes only one check per minute. Entries are
 * stored under an HMAC with a key of this process, never as text. They expire after 60 s, and when the user's record changes.
 */
import { createHmac, randomBytes } from 'node:crypto'
import type { UserRecord } from '../../contract/records/people.js'
import { lru } from '../../runtime/lru.js'

export interface PasswordVerifier {
  /**
   * Takes the same time for unknown users as for known ones. `remote`: the client's address, for throttling. Throws `unavailable` when
   * only the primary could check the password, `throttled` after too many failures.
   */
  verify(user: string, password: string, remote?: string): Promise<boolean>
}

const REMEMBERED = 10_000
const PASSWORD_TTL_MS = 60_000

export class KnownPasswords {
  readonly #key = randomBytes(32)
  readonly #known = lru<{ record: UserRecord; untilMs: number }>(REMEMBERED)

  /** The key under which a user name and password are remembered. */
  mark(user: string, password: string): string {
    return createHmac('sha256', this.#key).update(`${user}\0${password}`).digest('base64')
  }

  has(mark: string, record: UserRecord, nowMs: number): boolean {
    const known = this.#known.get(mark)
    // If the clock jumped back, the entry must not live longer than a minute.
    return known?.record === record && nowMs < known.untilMs && nowMs >= known.untilMs - PASSWORD_TTL_MS
  }

  add(mark: string, record: UserRecord, nowMs: number): void {
    this.#known.set(mark, { record, untilMs: nowMs + PASSWORD_TTL_MS })
  }
}
