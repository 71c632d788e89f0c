/**
 * Credentials that automated systems depend on, with their expiry dates: tokens of service accounts and of SCIM, secrets and
 * certificates of identity providers, join keys, TLS certificates. The console, `cairn status`, the metrics and the log all
 * use this list. It leaves out the tokens of people, who notice an expired token themselves.
 */
import { readFile } from 'node:fs/promises'
import type pg from 'pg'
import type { TokenRecord } from '../../../protocol/contract/records/people.js'
import { isService } from '../../../protocol/registry/access/rule.js'
import { certificateExpiry, type Expiry } from '../identity/expiry.js'
import type { Directory } from './directory.js'

export interface ExpiringCredential extends Expiry {
  /** The account, identity provider, join key or port that the credential belongs to. */
  of: string
  state: 'valid' | 'due' | 'expired'
}

export interface ExpiringParts {
  directory: Pick<Directory, 'user' | 'all'>
  providers: { expiries(): Promise<(Expiry & { of: string })[]> }
  pool: Pick<pg.Pool, 'query'>
  /** Paths of PEM files, by what they belong to. */
  certificates: ReadonlyMap<string, string>
  /** Called once a day for each credential that is due or expired. */
  onDue: (credential: ExpiringCredential) => void
  nowMs: () => number
}

type Known = Expiry & { of: string }

const DAY_MS = 86_400_000
const WARN_MS = 30 * DAY_MS
/** Credentials that expired longer ago are no longer listed, since nothing depends on them any more. */
const FORGET_MS = 30 * DAY_MS

export class ExpiringCredentials {
  readonly #parts: ExpiringParts
  readonly #toldMs = new Map<string, number>()
  #last: readonly ExpiringCredential[] = []

  constructor(parts: ExpiringParts) {
    this.#parts = parts
  }

  /** Credentials that were due or expired when the list was last built. */
  get due(): readonly ExpiringCredential[] {
    return this.#last.filter(({ state }) => state !== 'valid')
  }

  /** Sorted by expiry date, the earliest first. */
  async list(): Promise<readonly ExpiringCredential[]> {
    const { providers, nowMs } = this.#parts
    const all = [
      ...this.#tokens(),
      ...(await providers.expiries()),
      ...(await this.#joinKeys()),
      ...(await this.#files()),
    ]
    this.#last = all
      .filter(({ until }) => Date.parse(until) > nowMs() - FORGET_MS)
      .map((known) => ({ ...known, state: stateOf(known, nowMs()) }))
      .sort((a, b) => (a.until < b.until ? -1 : 1))
    return this.#last
  }

  /** Rebuilds the list and reports what is due. */
  async refresh(): Promise<void> {
    await this.list()
    const now = this.#parts.nowMs()
    for (const credential of this.due) {
      const key = [credential.of, credential.credential, credential.until].join('\0')
      if (now - (this.#toldMs.get(key) ?? Number.NEGATIVE_INFINITY) < DAY_MS) continue
      this.#toldMs.set(key, now)
      this.#parts.onDue(credential)
    }
  }

  /** Leaves out a token that has a successor: a token of the same name that expires later. */
  #tokens(): Known[] {
    const { directory } = this.#parts
    const last = new Map<string, TokenRecord>()
    for (const token of directory.all('token')) {
      const user = token.use === 'api' ? directory.user(token.user) : undefined
      if (!user || user.disabled || !isService(user)) continue
      const key = `${token.user}\0${token.name}`
      if (endOf(token) >= endOf(last.get(key))) last.set(key, token)
    }
    return [...last.values()].flatMap(({ name, user, createdAt, expiresAt }) =>
      expiresAt === undefined ? [] : [{ credential: `Token ${name}`, of: user, from: createdAt, until: expiresAt }],
    )
  }

  async #joinKeys(): Promise<Known[]> {
    const { rows } = await this.#parts.pool.query<{ name: string; created_at: Date; expires_at: Date }>(
      `select name, created_at, expires_at from node_join
       where ephemeral and not revoked and (uses is null or used < uses)`,
    )
    return rows.map(({ name, created_at, expires_at }) => ({
      credential: 'Join key',
      of: name,
      from: created_at.toISOString(),
      until: expires_at.toISOString(),
    }))
  }

  async #files(): Promise<Known[]> {
    const read = async ([of, file]: [string, string]) =>
      certificateExpiry('TLS certificate', [await readFile(file, 'utf8')]).map((ending) => ({ ...ending, of }))
    return (await Promise.all([...this.#parts.certificates].map(read))).flat()
  }
}

/** A credential is due when a quarter of its lifetime is left, or 30 days if that is less. */
function stateOf({ from, until }: Expiry, nowMs: number): ExpiringCredential['state'] {
  const untilMs = Date.parse(until)
  if (untilMs <= nowMs) return 'expired'
  const lifeMs = from === undefined ? Number.POSITIVE_INFINITY : untilMs - Date.parse(from)
  return untilMs - nowMs <= Math.min(WARN_MS, lifeMs / 4) ? 'due' : 'valid'
}

function endOf(token: TokenRecord | undefined): number {
  if (token === undefined) return Number.NEGATIVE_INFINITY
  return token.expiresAt === undefined ? Number.POSITIVE_INFINITY : Date.parse(token.expiresAt)
}
