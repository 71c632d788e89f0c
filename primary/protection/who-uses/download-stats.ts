/** What is known about the use of versions that are stored here: their downloads, who downloaded them, and the machines that have them. */

import type pg from 'pg'
import type { Digest } from '../../../protocol/contract/records/files.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { IS_FILE_BY_KEY } from '../../database/postgres/by-key.js'
import { ONLY_NAMED } from '../../fleet/copies.js'
import type { HoldingsSurvey } from '../../fleet/holdings-survey.js'
import { type DownloadWay, STILL_OPEN } from '../../packages/repositories/download-ways.js'
import { columnsOf } from '../advisories/subject-table.js'
import type { FoundUse } from './uses.js'

export interface VersionDownloadStats {
  /** The count of the version's file that was downloaded most. */
  downloads: number
  /** The first day, in ISO 8601. */
  since: string | null
  lastAt: Date | null
  digests: Digest[]
}

export interface VersionDownloader {
  /** The user's name; '' for anonymous downloads. */
  user: string
  address: string
  /** Index of the version among those that were asked about. */
  version: number
  count: number
  lastAt: Date
}

/** The scopes under which a repository's downloads are counted: its own, and those of virtual repositories and snapshots. */
export type CountedScopes = (use: Pick<FoundUse, 'repository' | 'scope'>) => CountedWay[]

/** `members`: for a way that has ended, the scopes of the repositories that can still be reached through it. */
export type CountedWay = DownloadWay & { members?: readonly string[] }

/** Stands for every version of a package that holds revisions. No format has such a version. */
const ALL_REVISIONS = '/'
/** Few files have the same digest as their version, so the index of versions finds them at once. */
const IS_DIGEST = "starts_with(v, 'sha256:')"
/** The files of any other package are read once, however many of its versions are asked about. The parameters come from `fileOwnersOf`. */
const FILES = `unnest($1::text[], $2::text[], $3::text[]) with ordinality as t(s, p, v, i)
  join (
    (select s, p, path, digest, v from (
      select distinct s, p, v = '${ALL_REVISIONS}' as is_whole from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v) where not ${IS_DIGEST}
    ) as package cross join lateral (
      select name as path, digest, case when is_whole then '${ALL_REVISIONS}' else value::json ->> 'version' end as v from record
      where kind = 'file' and until is null and scope = s and value::json ->> 'package' = p offset 0) as file offset 0)
    union all
    (select s, p, path, digest, v from (
      select distinct s, p, v from unnest($1::text[], $2::text[], $3::text[]) as t(s, p, v) where ${IS_DIGEST}
    ) as image cross join lateral (
      select name as path, digest, value from record
      where kind = 'file' and until is null and scope = s and left(value::json ->> 'version', 16) = left(v, 16) offset 0) as file
    where value::json ->> 'package' = p and value::json ->> 'version' = v offset 0)
  ) as file using (s, p, v)`
const WAYS = `join (
    select s, array_agg(way) as ways, array_agg(last_day) as last_days, array_agg(members) as members
    from unnest($4::text[], $5::text[], $6::date[], $7::text[]) as t(s, way, last_day, members) group by s) as counted using (s)`
const FILES_WITH_WAYS = `${FILES} ${WAYS}`
/**
 * A virtual repository counts up to the day on which the member left it. A node that was cut off may have served the member for longer, or
 * reported later, so later downloads count too unless a present member has the path. The table of downloads is named `d`.
 */
const COUNTED = `d.scope = any(ways) and d.path = file.path and (day <= last_days[array_position(ways, d.scope)] or not exists (
    select from record as other where ${IS_FILE_BY_KEY} and other.scope = any(string_to_array(members[array_position(ways, d.scope)], ' '))
      and name = d.path offset 0))`
/** The maximum number of blobs in one query to the nodes. */
const MOST_DIGESTS = 100
const NODES_MS = 2_000

export async function downloadStatsOf(
  pool: Pick<pg.Pool, 'query'>,
  stored: readonly FoundUse[],
  scopesOf: CountedScopes,
): Promise<VersionDownloadStats[]> {
  const { rows } = await pool.query<VersionDownloadStats & { i: string }>(
    `select i, coalesce(max(count), 0)::float as downloads, min(since) as since, max(last_at) as "lastAt", array_agg(digest) as digests
     from ${FILES_WITH_WAYS} cross join lateral (
       select sum(count) as count, to_char(min(day) filter (where count > 0), 'YYYY-MM-DD') as since,
         max(last_at) filter (where count > 0) as last_at
       from download as d where ${COUNTED}) as used
     group by i`,
    parametersOf(stored, scopesOf),
  )
  const found = new Map(rows.map(({ i, ...use }) => [Number(i) - 1, use]))
  return stored.map((_, i) => found.get(i) ?? { downloads: 0, since: null, lastAt: null, digests: [] })
}

/** The newest first. */
export function downloadersOf(
  pool: Pick<pg.Pool, 'query'>,
  stored: readonly FoundUse[],
  scopesOf: CountedScopes,
  limit: number,
): Promise<VersionDownloader[]> {
  return downloadersIn(pool, FILES, [...parametersOf(stored, scopesOf), limit])
}

/** Like `downloadersOf`, for versions whose files have no rows in the database. */
export async function downloadersOfPaths(
  pool: Pick<pg.Pool, 'query'>,
  kept: readonly (FoundUse & { paths: readonly string[] })[],
  scopesOf: CountedScopes,
  limit: number,
): Promise<VersionDownloader[]> {
  if (kept.length === 0) return []
  const files = kept.flatMap(({ scope, paths }, at) => paths.map((path) => ({ scope, path, place: at + 1 })))
  const columns = (['scope', 'path', 'place'] as const).map((column) => files.map((file) => file[column]))
  const listed = 'unnest($1::text[], $2::text[], $3::int[]) as file(s, path, i)'
  return downloadersIn(pool, listed, [...columns, ...waysOf(kept, scopesOf), limit])
}

async function downloadersIn(
  pool: Pick<pg.Pool, 'query'>,
  files: string,
  values: unknown[],
): Promise<VersionDownloader[]> {
  const { rows } = await pool.query<VersionDownloader>(
    `select user_name as user, address, (i - 1)::int as version, max(count)::float as count, max(last_at) as "lastAt"
     from ${files} ${WAYS} cross join lateral (
       select user_name, address, sum(count) as count, max(last_at) as last_at from downloader as d where ${COUNTED} group by 1, 2) as used
     group by 1, 2, 3 order by 5 desc, 1, 2 limit $8`,
    values,
  )
  return rows
}

/** Whether the downloader of any package of a repository is on record. */
export async function hasDownloaders(
  pool: Pick<pg.Pool, 'query'>,
  repository: RepositoryRecord,
  scopesOf: CountedScopes,
): Promise<boolean> {
  const ways = scopesOf({ repository, scope: repository.scope }).map(({ scope }) => scope)
  const { rows } = await pool.query(
    `select from record where kind = 'file' and until is null and scope = $1 and value::json ->> 'package' not like '%/'
       and exists (select from downloader where scope = any($2) and path = record.name offset 0) limit 1`,
    [repository.scope, ways],
  )
  return rows.length > 0
}

/** The latest download of each user, whatever the number of addresses and versions. */
export async function latestDownloadsOf(
  pool: Pick<pg.Pool, 'query'>,
  stored: readonly FoundUse[],
  scopesOf: CountedScopes,
): Promise<Omit<VersionDownloader, 'address' | 'count'>[]> {
  const { rows } = await pool.query<Omit<VersionDownloader, 'address' | 'count'>>(
    `select distinct on (user_name) user_name as user, (i - 1)::int as version, last_at as "lastAt"
     from ${FILES_WITH_WAYS} cross join lateral (
       select user_name, max(last_at) as last_at from downloader as d where ${COUNTED} group by 1) as used
     order by user_name, last_at desc, i`,
    parametersOf(stored, scopesOf),
  )
  return rows
}

/** The paths of the versions' files. `version`: as in `VersionDownloader`. */
export async function pathsOf(
  pool: Pick<pg.Pool, 'query'>,
  stored: readonly FoundUse[],
): Promise<{ path: string; version: number }[]> {
  if (stored.length === 0) return []
  const text = `select path, (i - 1)::int as version from ${FILES}`
  const { rows } = await pool.query<{ path: string; version: number }>(text, fileOwnersOf(stored))
  return rows
}

/** `nodes`: for each version, the names of the nodes that have one of its files; null: they were not asked about it. */
export async function nodesWith(
  holdings: Pick<HoldingsSurvey, 'ask'>,
  stats: readonly VersionDownloadStats[],
): Promise<{ nodes: (string[] | null)[]; silent: number }> {
  const asked = new Set([...new Set(stats.flatMap(({ digests }) => digests))].slice(0, MOST_DIGESTS))
  const answer = asked.size === 0 ? undefined : await holdings.ask(ONLY_NAMED, NODES_MS, [...asked]).catch(unlessBusy)
  const nodes = stats.map(({ digests }) => {
    if (!answer || !digests.some((digest) => asked.has(digest))) return null
    const having = answer.told.filter((one) => digests.some((digest) => one.digests.has(digest)))
    return [...new Set(having.map(({ node }) => node.name))].sort()
  })
  return { nodes, silent: answer?.silent ?? 0 }
}

function unlessBusy(error: unknown): undefined {
  if (!(error instanceof RegistryError && error.kind === 'throttled')) throw error
}

/** The records that own the files of each version, also of a removed one. */
function fileOwnersOf(stored: readonly FoundUse[]): string[][] {
  return columnsOf(
    stored.map((use) => {
      const revisions = use.affected.format.grammar?.revisions?.(use)
      return revisions === undefined ? use : { scope: use.scope, package: revisions, version: ALL_REVISIONS }
    }),
  )
}

function parametersOf(stored: readonly FoundUse[], scopesOf: CountedScopes): string[][] {
  return [...fileOwnersOf(stored), ...waysOf(stored, scopesOf)]
}

function waysOf(stored: readonly FoundUse[], scopesOf: CountedScopes): string[][] {
  const ofRepositories = new Map(stored.map((use) => [use.scope, use]))
  const ways = [...ofRepositories].flatMap(([holder, use]) => scopesOf(use).map((way) => ({ ...way, holder })))
  return [
    ways.map(({ holder }) => holder),
    ways.map(({ scope }) => scope),
    ways.map(({ untilMs }) => (untilMs === STILL_OPEN ? 'infinity' : new Date(untilMs).toISOString().slice(0, 10))),
    ways.map(({ members = [] }) => members.join(' ')),
  ]
}
