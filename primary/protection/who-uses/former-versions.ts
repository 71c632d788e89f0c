/**
 * Finds affected versions that the table of dependencies does not list: those that were removed, alone or with their repository, whose
 * downloaders still matter. They are looked up in the records, by the name under which they were stored. A published package of a
 * distribution is also found by the name of its source package.
 */

import type pg from 'pg'
import { FLEET } from '../../../protocol/contract/records/changes.js'
import type { VersionRecord } from '../../../protocol/contract/records/packages.js'
import { keyText } from '../../../protocol/contract/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Gap } from '../../../protocol/format/outcome.js'
import { canonicalName, subjectOf } from '../../../protocol/registry/advisories/affects.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { shownAs } from '../../packages/admission/versions.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import type { FoundUse } from './uses.js'
import type { UseVisibility } from './visibility.js'

interface FormerVersionParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'scope' | 'version' | 'removedVersion'>
}

const MOST_REMOVED = 1000

/** Looks at the versions that were removed last. `gaps` tells if there are more. */
export async function removedVersions(
  { pool, metadata }: FormerVersionParts,
  { packages }: UseQuestion,
  { repositories, seesFile }: UseVisibility,
): Promise<{ found: FoundUse[]; gaps: Gap[] }> {
  const names = packages.flatMap((affected) => storedNamesOf(affected).map((name) => ({ affected, name })))
  const { rows } = await pool.query<SubjectKey & { i: number }>(
    `select scope, name as package, sub as version, (i - 1)::int as i
     from unnest($1::text[], $2::text[]) as repository(s, format)
       join unnest($3::text[], $4::text[], $5::boolean[]) with ordinality as asked(n, format, is_source, i) using (format)
       cross join lateral (
         select scope, name, sub, since, value from record where kind = 'version' and until is null and scope = s and name = n
         union all select scope, name, sub, since, value from record
         where is_source and kind = 'version' and until is null and scope = s and value like '%"removedAt":%'
           and name <> n and strpos(value, n) > 0 offset 0
       ) as version
     where value like '%"removedAt":%' order by since desc limit ${MOST_REMOVED + 1}`,
    [
      repositories.map(({ record }) => record.scope),
      repositories.map(({ record }) => record.format),
      names.map(({ name }) => name),
      names.map(({ affected }) => affected.format.name),
      // The entry of a distribution's package names its source package, and advisories name that.
      names.map(({ affected }) => affected.format.advisories?.distribution !== undefined),
    ],
  )
  const uses = await Promise.all(
    rows.slice(0, MOST_REMOVED).map(async ({ scope, package: name, version, i }) => {
      const [repository, affected] = [metadata.scope(scope), names[i]?.affected]
      const record = await metadata.removedVersion(scope, name, version)
      const use = repository && affected && record && useOf(repository, affected, record)
      return use && seesFile(use.repository, use.details.path) ? [use] : []
    }),
  )
  const reason = `Only the ${MOST_REMOVED} versions that were removed last were searched for downloaders`
  return { found: uses.flat(), gaps: rows.length > MOST_REMOVED ? [{ kind: 'unread', reason }] : [] }
}

/** The affected versions of deleted repositories. Only auditors may be told about them. */
export async function versionsOfDeleted(
  { pool, metadata }: FormerVersionParts,
  { packages }: UseQuestion,
  deleted: readonly RepositoryRecord[],
): Promise<{ found: FoundUse[]; gaps: Gap[] }> {
  const asked = deleted.flatMap((repository) =>
    packages
      .filter(({ format }) => format.name === repository.format && !format.isPlain)
      .map((affected) => ({ repository, affected })),
  )
  if (asked.length === 0) return { found: [], gaps: [] }
  // A remote repository has no records of versions, so they are told from the files. Revisions are packages of their own in one folder.
  const { rows } = await pool.query<{ i: number; name: string; version: string; path: string }>(
    `select (i - 1)::int as i, name, version, path
     from unnest($1::text[], $2::text[], $3::text[], $4::boolean[]) with ordinality as asked(s, n, folder, is_source, i) cross join lateral (
       select value::json ->> 'package' as name, value::json ->> 'version' as version, min(path) as path from (
         select name as path, value from record where kind = 'file' and until is null and scope = s and value::json ->> 'package' = n
         union all select name, value from record
         where folder <> '' and kind = 'file' and until is null and scope = s and name >= folder and name < folder || '~'
       ) as file group by 1, 2
       union all select name, sub, '' from record
       where is_source and kind = 'version' and until is null and scope = s and name <> n and strpos(value, n) > 0) as stored
     limit ${MOST_REMOVED + 1}`,
    [
      asked.map(({ repository }) => repository.scope),
      asked.map(({ affected }) => affected.name),
      asked.map(({ affected: { format, name } }) => (format.grammar?.release && format.grammar.path?.(name)) || ''),
      asked.map(({ affected }) => affected.format.advisories?.distribution !== undefined),
    ],
  )
  const found = new Map<string, FoundUse>()
  for (const { i, name, version, path } of rows.slice(0, MOST_REMOVED)) {
    const one = asked[i]
    if (!one || version === '') continue
    const { repository, affected } = one
    const key = affected.format.grammar?.release?.(name) ?? { package: name, version }
    if (key.package !== affected.name && !affected.format.advisories?.distribution) continue
    const { meta = '' } =
      (await metadata.version(repository.scope, key.package, key.version)) ??
      (await metadata.removedVersion(repository.scope, key.package, key.version)) ??
      {}
    const use = useOf(repository, affected, {
      ...key,
      meta,
      files: [{ path, offered: true }],
      publishedAt: '',
      first: 0,
    })
    if (use) found.set(`${repository.scope} ${keyText(key)}`, use)
  }
  const reason = `Only ${MOST_REMOVED} versions of deleted repositories were searched for downloaders`
  return { found: [...found.values()], gaps: rows.length > MOST_REMOVED ? [{ kind: 'unread', reason }] : [] }
}

/** The repositories that were deleted in the last `days`, except restored ones, which have taken over their downloads. */
export async function deletedRepositories(
  { pool, metadata }: Pick<FormerVersionParts, 'pool' | 'metadata'>,
  days: number,
): Promise<RepositoryRecord[]> {
  const { rows } = await pool.query<{ value: string }>(
    // The indexes are of current or of past rows. A record that has no successor was deleted.
    `with rows as (select name, since, until, value from record where kind = 'repository' and scope = $1 and (until is null or until > 0))
     select value from rows as last
     where until is not null and not exists (select from rows where name = last.name and since = last.until)
       and coalesce((select at from log where number = last.until), now()) > now() - make_interval(days => $2 + 1)`,
    [FLEET, days],
  )
  const kept = new Set(metadata.repositories().flatMap(({ scope, formerScopes = [] }) => [scope, ...formerScopes]))
  return rows
    .map(({ value }) => JSON.parse(value) as RepositoryRecord)
    .filter(({ scope, type }) => type !== 'virtual' && !kept.has(scope))
}

/** Where versions have revisions, each version is stored as a package. */
function storedNamesOf({ format: { grammar, isPlain }, name, named }: AffectedPackage): string[] {
  if (isPlain) return []
  return [...new Set([name, ...named.flatMap((version) => grammar?.revisions?.({ package: name, version }) ?? [])])]
}

/** undefined: the version is not affected. */
export function useOf(
  repository: RepositoryRecord,
  affected: AffectedPackage,
  record: VersionRecord,
): FoundUse | undefined {
  const { format, key } = affected
  const { package: name, version, meta, files } = record
  if (version === '' || format.isVersion?.(record) === false) return undefined
  const shown = shownAs(format, record)
  const { knownAs, releases } = subjectOf(format, { ...shown, meta })
  const isOwn = canonicalName(format, name) === affected.name || !format.advisories?.distribution
  const known = isOwn ? shown : knownAs.find((one) => one.package === affected.name)
  const verdict = known ? affected.verdict(known.version, releases) : 'clear'
  if (verdict === 'clear') return undefined
  const row = { scope: repository.scope, package: name, version, details: { shown, path: files[0]?.path ?? '' } }
  return { ...row, kind: 'is', key, wanted: shown.version, repository, affected, isCertain: verdict === 'affected' }
}
