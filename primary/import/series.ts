/** Remembers how far a repository has followed a series of exports, so that a missing or outdated one is noticed. */
import type { Journal } from './journal.js'
import type { ImportParts } from './parts.js'
import type { SourceRepository } from './source.js'

type Queryable = ImportParts['pool']

/** Why the export cannot be imported now; undefined: it can. `scope`: undefined if the repository does not exist yet. */
export async function seriesFault(
  db: Queryable,
  scope: string | undefined,
  { series }: SourceRepository,
): Promise<string | undefined> {
  if (!series) return undefined
  const { rows } = await db.query<{ number: string; at: string }>(
    'select number, at from import_series where scope = $1 and name = $2',
    [scope ?? '', series.name],
  )
  const [last] = rows
  if (last && Number(last.number) > series.number)
    return `This export of ${series.at} is older than the one of ${last.at}, which is here already`
  if (!series.follows || Number(last?.number ?? -1) >= series.follows.number) return undefined
  const here = last ? `the last one that came completely is of ${last.at}` : 'none has come completely'
  return `An export is missing: this one follows that of ${series.follows.at}, and ${here}. Import that first, or go without it by the option gaps=allow`
}

/** After a round. An export counts only if it was listed, and everything in it has come. */
export async function advanceSeries(db: Queryable, journal: Journal, { series }: SourceRepository): Promise<void> {
  if (!series || (await journal.counts()).some(({ state }) => state !== 'done')) return
  await db.query(
    `insert into import_series as old (scope, name, number, at)
     select scope, $2, $3, $4 from import_repository where id = $1 and problem is null
     on conflict (scope, name) do update set number = $3, at = $4 where old.number <= $3`,
    [journal.head.id, series.name, series.number, series.at],
  )
}
