/**
 * Finds affected versions that the table of dependencies does not list: those that were removed, alone or with their repository, whose
 * downloaders still matter, and those that a snapshot keeps. All are looked up in the records, by the name under which they were
 * stored. A removed package of a distribution is also found by the name of its source package.
 */
import type pg from 'pg'
import type { Gate } from '../../../protocol/access/gate.js'
import { canonicalName, subjectOf } from '../../../protocol/advisories/affects.js'
import type { Gap } from '../../../protocol/advisories/outcome.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Metadata, Principal } from '../../../protocol/ports.js'
import { FLEET } from '../../../protocol/records/changes.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import type { Registry } from '../../../protocol/serving/registry.js'
import { shownAs } from '../../packages/admission/versions.js'
import { keyText, type SubjectKey } from '../advisories/subject-table.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import type { FoundUse } from './uses.js'
import type { UseVisibility } from './visibility.js'

interface FormerVersionParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'scope' | 'file' | 'version' | 'removedVersion'>
  registry: Pick<Registry, 'recorded'>
  gate: Gate
}

const MOST_REMOVED = 1000
const MOST_SNAPSHOT_LOOKUPS = 2000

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

/** The affected versions of repositories that were deleted in the last `days`. Only auditors may be told about them. */
export async function versionsOfDeleted(
  { pool, metadata }: FormerVersionParts,
  { packages }: UseQuestion,
  days: number,
): Promise<{ found: FoundUse[]; gaps: Gap[] }> {
  const asked = (await deletedRepositories({ pool, metadata }, days)).flatMap((repository) =>
    packages
      .filter(({ format }) => format.name === repository.format)
      .flatMap((affected) => storedNamesOf(affected).map((name) => ({ repository, affected, name }))),
  )
  if (asked.length === 0) return { found: [], gaps: [] }
  // A remote repository has no records of versions, so they are told from the files.
  const { rows } = await pool.query<{ i: number; version: string; path: string }>(
    `select (i - 1)::int as i, version, path from unnest($1::text[], $2::text[]) with ordinality as asked(s, n, i) cross join lateral (
       select value::json ->> 'version' as version, min(name) as path from record
       where kind = 'file' and until is null and scope = s and value::json ->> 'package' = n group by 1) as stored
     limit ${MOST_REMOVED + 1}`,
    [asked.map(({ repository }) => repository.scope), asked.map(({ name }) => name)],
  )
  const found = new Map<string, FoundUse>()
  for (const { i, version, path } of rows.slice(0, MOST_REMOVED)) {
    const one = asked[i]
    if (!one || version === '') continue
    const { repository, affected, name } = one
    const key = affected.format.grammar?.release?.(name) ?? { package: name, version }
    const { meta = '' } = (await metadata.version(repository.scope, key.package, key.version)) ?? {}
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

/** Leaves out those that were restored, since they have taken over their downloads. */
async function deletedRepositories(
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
    .filter(({ scope, type, snapshot }) => type !== 'virtual' && !snapshot && !kept.has(scope))
}

/** Ends with the first snapshot that has an affected version or cannot be read, since one is enough to prevent an all-clear. */
export async function snapshotGaps(
  { metadata, gate, registry }: FormerVersionParts,
  principal: Principal,
  { packages }: UseQuestion,
): Promise<Gap[]> {
  const lookups = metadata
    .repositories()
    .filter((record) => record.snapshot && record.type !== 'virtual' && gate.sees(principal, record))
    .flatMap((snapshot) =>
      packages
        .filter(({ format }) => format.name === snapshot.format)
        .flatMap((affected) => storedNamesOf(affected).map((name) => ({ snapshot, affected, name }))),
    )
  for (const { snapshot, affected, name } of lookups.slice(0, MOST_SNAPSHOT_LOOKUPS))
    try {
      for await (const record of registry.recorded(snapshot).held().versions(name)) {
        const { details } = useOf(snapshot, affected, record) ?? {}
        if (!details || !gate.maySeeMetadata(principal, snapshot, details.path)) continue
        if (await mayBeStored(metadata, snapshot, record))
          return [{ kind: 'uncertain', reason: `The snapshot ${snapshot.key} still offers ${labelOf(details.shown)}` }]
      }
    } catch (error) {
      if (!(error instanceof RegistryError)) throw error
      if (error.kind === 'missing') continue
      return [{ kind: 'unread', reason: `The snapshot ${snapshot.key} cannot be read` }]
    }
  return lookups.length > MOST_SNAPSHOT_LOOKUPS ? [{ kind: 'unread', reason: 'Not all snapshots were searched' }] : []
}

/** An upstream also lists versions that nobody has fetched. Some lists name no files, so that this cannot be told. */
async function mayBeStored(
  metadata: Pick<Metadata, 'file'>,
  { scope }: RepositoryRecord,
  { files }: VersionRecord,
): Promise<boolean> {
  for (const { path } of files) if (await metadata.file(scope, path)) return true
  return files.length === 0
}

/** Where versions have revisions, each version is stored as a package. */
function storedNamesOf({ format: { grammar, isPlain }, name, named }: AffectedPackage): string[] {
  if (isPlain) return []
  return [...new Set([name, ...named.flatMap((version) => grammar?.revisions?.({ package: name, version }) ?? [])])]
}

function useOf(repository: RepositoryRecord, affected: AffectedPackage, record: VersionRecord): FoundUse | undefined {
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
