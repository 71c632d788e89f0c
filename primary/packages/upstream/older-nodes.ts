/** Tells the primary whether it can rely on something that nodes have learnt (protocol/contract/wire/capability.ts). */
import type pg from 'pg'

/** A node that has been away for longer reports again before it asks for anything new. */
const IN_USE_MS = 86_400_000

export async function hasNodeBefore(pool: Pick<pg.Pool, 'query'>, capability: number, nowMs: number): Promise<boolean> {
  const { rows } = await pool.query<{ capability: string | null }>(
    `select distinct substring(status from '"capability": ?([0-9]+)') as capability from node_status where at > $1`,
    [new Date(nowMs - IN_USE_MS)],
  )
  return rows.some((row) => Number(row.capability) < capability)
}
