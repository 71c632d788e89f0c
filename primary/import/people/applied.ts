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
  await pool.query(
    'insert into imported_access (source, applied) values ($1, $2) on conflict (source) do update set applied = $2',
    [source, JSON.stringify({ user: [...user], group: [...group], grant: [...grant] })],
  )
}
