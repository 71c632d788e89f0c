/**
 * Credentials for upstreams, one per repository. REST sets them and never returns them. In the database they are sealed (database/sealing.ts).
 * They belong to one origin, and are used for no other, even if the repository gets another upstream.
 */
import type pg from 'pg'
import { seal, unseal } from '../../database/sealing.js'

export type UpstreamCredential =
  | { kind: 'basic'; username: string; password: string }
  | { kind: 'bearer'; token: string }
  | { kind: 'header'; header: string; value: string }

export interface UpstreamCredentials {
  /** The value of the Authorization header, if the repository has one for this origin. */
  authorization(scope: string, origin: string): Promise<string | undefined>
  /** The header of an upstream that expects its credential in a header of another name. */
  headers(scope: string, origin: string): Promise<Record<string, string> | undefined>
  set(scope: string, kept: OriginCredential | undefined): Promise<void>
}

export interface OriginCredential {
  /** Scheme and authority, as in `URL.origin`. */
  origin: string
  credential: UpstreamCredential
}

export class PostgresCredentials implements UpstreamCredentials {
  readonly #pool: Pick<pg.Pool, 'query'>
  readonly #key: Uint8Array
  readonly #known = new Map<string, OriginCredential | undefined>()
  /** Counts changes, so that a value that was read before a change is not cached after it. */
  #changes = 0

  constructor(pool: Pick<pg.Pool, 'query'>, key: Uint8Array) {
    this.#pool = pool
    this.#key = key
  }

  async authorization(scope: string, origin: string): Promise<string | undefined> {
    const credential = await this.#for(scope, origin)
    return credential && authorizationOf(credential)
  }

  async headers(scope: string, origin: string): Promise<Record<string, string> | undefined> {
    const credential = await this.#for(scope, origin)
    return credential?.kind === 'header' ? { [credential.header]: credential.value } : undefined
  }

  /** Which of the repositories have credentials. */
  async among(scopes: readonly string[]): Promise<Set<string>> {
    const { rows } = await this.#pool.query<{ scope: string }>(
      'select scope from upstream_credential where scope = any($1)',
      [scopes],
    )
    return new Set(rows.map(({ scope }) => scope))
  }

  /** All credentials by scope, without those whose key was lost. */
  async all(): Promise<Map<string, UpstreamCredential>> {
    const { rows } = await this.#pool.query<{ scope: string; sealed: Buffer }>('select * from upstream_credential')
    const readable = rows.flatMap(({ scope, sealed }): [string, UpstreamCredential][] => {
      try {
        return [[scope, (JSON.parse(unseal(this.#key, scope, sealed)) as OriginCredential).credential]]
      } catch {
        return []
      }
    })
    return new Map(readable)
  }

  async set(scope: string, kept: OriginCredential | undefined): Promise<void> {
    this.#changes++
    if (kept === undefined) await this.#pool.query('delete from upstream_credential where scope = $1', [scope])
    else
      await this.#pool.query(
        'insert into upstream_credential (scope, sealed) values ($1, $2) on conflict (scope) do update set sealed = $2',
        [scope, seal(this.#key, scope, JSON.stringify(kept))],
      )
    this.#changes++
    this.#known.delete(scope)
  }

  async #for(scope: string, origin: string): Promise<UpstreamCredential | undefined> {
    const kept = this.#known.has(scope) ? this.#known.get(scope) : await this.#read(scope)
    return kept?.origin === origin ? kept.credential : undefined
  }

  async #read(scope: string): Promise<OriginCredential | undefined> {
    const changes = this.#changes
    const { rows } = await this.#pool.query<{ sealed: Buffer }>(
      'select sealed from upstream_credential where scope = $1',
      [scope],
    )
    const kept = rows[0] && (JSON.parse(unseal(this.#key, scope, rows[0].sealed)) as OriginCredential)
    if (changes === this.#changes) this.#known.set(scope, kept)
    return kept
  }
}

export function authorizationOf(credential: UpstreamCredential): string | undefined {
  if (credential.kind === 'header') return undefined
  if (credential.kind === 'bearer') return `Bearer ${credential.token}`
  return `Basic ${Buffer.from(`${credential.username}:${credential.password}`).toString('base64')}`
}
