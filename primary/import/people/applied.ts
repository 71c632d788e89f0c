/** The table `imported_access`: what the last round took from a source. A round compares with it, and so leaves changes made here alone. */
import type pg from 'pg'

export interface AppliedUser {
  /** `SourceUser.id`. */
  id?: number | undefined
  email: string
  admin: boolean
  disabled: boolean
  groups: string[]
}

interface AppliedValues {
  user: AppliedUser
  group: true
  grant: true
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

/** Fingerprints of the tokens that were imported from the source, including those that were revoked here since. */
export async function readImportedTokens(pool: Pick<pg.Pool, 'query'>, source: string): Promise<string[]> {
  const { rows } = await pool.query<{ applied: string[] }>('select applied from imported_access where source = $1', [
    tokensKey(source),
  ])
  return rows[0]?.applied ?? []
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
