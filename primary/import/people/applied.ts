/** The table `imported_access`: what the last round took from a source. A round compares with it, and so leaves changes made here alone. */
import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { GrantRecord, TokenRecord } from '../../../protocol/contract/records/people.js'

export interface AppliedUser {
  /** `SourceUser.id`. */
  id?: number | undefined
  email: string
  admin: boolean
  disabled: boolean
  groups: string[]
  /** The source no longer has the user. */
  isGone?: true
  /** Why the name may belong to another person by now (reused-names.ts). */
  doubt?: string | undefined
}

export interface AppliedGrant {
  record: GrantRecord
  /** The grant was not written (edited-grants.ts). */
  isLeftOut?: true
}

interface AppliedValues {
  user: AppliedUser
  group: true
  /** true: an earlier release has imported the grant. */
  grant: AppliedGrant | true
}

/** The keys are names or ids. null: a round began to write the record, and may not have finished. */
export type Applied = { [K in keyof AppliedValues]: Map<string, AppliedValues[K] | null> }

const UPSERT =
  'insert into imported_access (source, applied) values ($1, $2) on conflict (source) do update set applied = $2'

export async function readApplied(pool: Pick<pg.Pool, 'query'>, source: string): Promise<Applied> {
  const { rows } = await pool.query<{ applied: { [K in keyof Applied]: [string, never][] } }>(
    'select applied from imported_access where source = $1',
    [source],
  )
  const { user = [], group = [], grant = [] } = rows[0]?.applied ?? {}
  return { user: new Map(user), group: new Map(group), grant: new Map(grant) }
}

export async function writeApplied(pool: Pick<pg.Pool, 'query'>, source: string, applied: Applied): Promise<void> {
  const { user, group, grant } = applied
  await pool.query(UPSERT, [source, JSON.stringify({ user: [...user], group: [...group], grant: [...grant] })])
}

/** Fingerprints of the tokens that were imported from the source, including those that were revoked since. They survive a rescue. */
export async function readImportedTokens(pool: Pick<pg.Pool, 'query'>, source: string): Promise<string[]> {
  const { rows } = await pool.query<{ applied: string[] }>('select applied from imported_access where source = $1', [
    tokensKey(source),
  ])
  return rows[0]?.applied ?? []
}

/** The imported tokens that were revoked or replaced, from the past rows of the log. Version 0.1.0 has left no other trace of them. */
export async function readPastTokens(pool: Pick<pg.Pool, 'query'>): Promise<TokenRecord[]> {
  const { rows } = await pool.query<{ token: TokenRecord }>(
    `select value::json as token from record
     where kind = 'access' and scope = $1 and name = 'token' and until is not null and position('"imported":' in value) > 0`,
    [FLEET],
  )
  return rows.map(({ token }) => token)
}

export async function writeImportedTokens(
  pool: Pick<pg.Pool, 'query'>,
  source: string,
  fingerprints: readonly string[],
): Promise<void> {
  await pool.query(UPSERT, [tokensKey(source), JSON.stringify(fingerprints)])
}

/** Tokens have a row of their own, because a round may write the source's row at the same time. */
function tokensKey(source: string): string {
  return `tokens of\n${source}`
}
