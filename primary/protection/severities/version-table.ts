/** The table with the worst finding of each stored version. Every count is made from its rows, so a count and its list agree. */
import type pg from 'pg'
import { SEVERITIES } from '../../../protocol/contract/records/advisory.js'
import { isAmong } from '../../database/postgres/among.js'
import { LONG_QUERY } from '../../database/postgres/pool.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import type { DependencyRowDetails } from '../who-uses/dependency-table.js'
import { CONTAINED, type JudgedContent, UNDECIDED } from './contents.js'
import { rankOfAdvisory, UNEXAMINED } from './ranks.js'

type Queries = Pick<pg.Pool, 'query'>

export interface RankedVersion extends SubjectKey {
  advisory: string | null
  inside: string | null
  reason: string | null
  details: DependencyRowDetails
}

const OWN_RANK = `case ${SEVERITIES.toReversed()
  .map((severity) => `when findings like '%:"${severity}"%' then ${rankOfAdvisory(severity)}`)
  .join(' ')} else ${UNEXAMINED} end`

/** Several records may stand for one version, such as its revisions, so `worst` keeps one row for each display name. */
const RENEW = `
  with found as (
    select package, version, rank, null as inside, case when rank = ${UNEXAMINED} then $10 end as reason, subject as details,
      reverse(split_part(reverse(split_part(findings, '":"' || ($11::text[])[rank + 1] || '"', 1)), '"', 1)) as advisory
    from (select *, ${OWN_RANK} as rank from advisory_subject where scope = $1 and findings is not null) as own
    union all
    select package, version, rank, inside, reason, details, advisory
    from unnest($2::text[], $3::text[], $4::text[], $5::boolean[], $6::int[], $7::text[], $8::text[], $9::text[])
      as judged(k, w, r, u, rank, advisory, inside, reason)
    cross join lateral (
      select package, version, details from ingredient where key = k and wanted = w and scope = $1 and ${CONTAINED.counts}
        and ${CONTAINED.releases} = r and (${CONTAINED.isUncertain}) = u offset 0) as holder
    union all
    select package, version, ${UNEXAMINED}, null, coalesce(problem, 'The contents have not been read yet'), details, null
    from unread_image where scope = $1 and $12 = ${UNEXAMINED}
  ), each_record as (
    select distinct on (package, version) * from found where rank >= $12
    order by package, version, rank desc, inside collate "C" nulls first
  ), worst as materialized (
    select distinct on (shown) * from each_record, split_part(split_part(details, '"shown":', 2), '"},', 1) as shown
    order by shown, rank desc, package, version
  ), changed as materialized (
    select coalesce(worst.package, old.package) as p, coalesce(worst.version, old.version) as v, worst.*
    from worst full join (select * from severity_version where scope = $1) as old on (old.package, old.version) = (worst.package, worst.version)
    where (old.rank, old.advisory, old.inside, old.reason, old.details)
      is distinct from (worst.rank, worst.advisory, worst.inside, worst.reason, worst.details)
  ), removed as (
    delete from severity_version where ctid = any(array(
      select gone.ctid from changed cross join lateral (
        select ctid from severity_version where scope = $1 and package = p and version = v offset 0) as gone
      where changed.rank is null))
  ), written as (
    insert into severity_version select $1, p, v, rank, advisory, inside, reason, details from changed where rank is not null
    on conflict (scope, package, version) do update
    set (rank, advisory, inside, reason, details) = (excluded.rank, excluded.advisory, excluded.inside, excluded.reason, excluded.details))
  select rank, count(*)::int from worst group by rank`

/**
 * Brings the rows of a repository up to date with its own findings, with `contents`, and with the versions whose contents are unread.
 * Ranks below `least` get no rows. Returns the number of versions of each rank.
 */
export async function renewVersions(
  db: Queries,
  scope: string,
  contents: readonly JudgedContent[],
  least: number,
): Promise<number[]> {
  const fields = ['key', 'wanted', 'releases', 'isUncertain', 'rank', 'advisory', 'inside', 'reason'] as const
  const wanted = contents.filter(({ rank }) => rank >= least)
  const words = ['undecided', ...SEVERITIES]
  const { rows } = await db.query<{ rank: number; count: number }>({
    text: RENEW,
    values: [scope, ...fields.map((field) => wanted.map((one) => one[field])), UNDECIDED, words, least],
    ...LONG_QUERY,
  })
  return words.map((_, rank) => rows.find((row) => row.rank === rank)?.count ?? 0)
}

/** Reads the versions of one rank in the order of their keys. */
export async function rankedVersions(
  db: Queries,
  { rank, scopes, after, limit }: { rank: number; scopes: readonly string[]; after: readonly string[]; limit: number },
): Promise<RankedVersion[]> {
  const { rows } = await db.query<Omit<RankedVersion, 'details'> & { details: string }>(
    `select scope, package, version, advisory, inside, reason, details from severity_version
     where rank = $1 and (scope, package, version) > ($2, $3, $4) and ${isAmong('scope', '$5')}
     order by scope, package, version limit $6`,
    [rank, ...after, scopes, limit],
  )
  return rows.map((row) => ({ ...row, details: JSON.parse(row.details) as DependencyRowDetails }))
}
