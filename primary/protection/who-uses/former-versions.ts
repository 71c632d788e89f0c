/**
 * Finds affected versions that the table of dependencies does not list: those that were removed, whose downloaders still matter, and those
 * that a snapshot keeps. Both are looked up in the records, by the name under which they were stored.
 */
import type pg from 'pg'
import type { Gate } from '../../../protocol/access/gate.js'
import { subjectOf } from '../../../protocol/advisories/affects.js'
import type { Gap } from '../../../protocol/advisories/outcome.js'
import { RegistryError } from '../../../protocol/errors.js'
import type { Metadata, Principal } from '../../../protocol/ports.js'
import type { VersionRecord } from '../../../protocol/records/packages.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import type { Registry } from '../../../protocol/serving/registry.js'
import { shownAs } from '../../packages/admission/versions.js'
import type { SubjectKey } from '../advisories/subject-table.js'
import type { AffectedPackage, UseQuestion } from './affected-packages.js'
import type { FoundUse } from './uses.js'
import type { UseVisibility } from './visibility.js'

interface FormerVersionParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'repositories' | 'scope' | 'file' | 'removedVersion'>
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
       join unnest($3::text[], $4::text[]) with ordinality as asked(n, format, i) using (format)
       cross join lateral (
         select scope, name, sub, since, value from record where kind = 'version' and until is null and scope = s and name = n offset 0
       ) as version
     where value like '%"removedAt":%' order by since desc limit ${MOST_REMOVED + 1}`,
    [
      repositories.map(({ record }) => record.scope),
      repositories.map(({ record }) => record.format),
      names.map(({ name }) => name),
      names.map(({ affected }) => affected.format.name),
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
  const verdict = affected.verdict(shown.version, subjectOf(format, { ...shown, meta }).releases)
  if (verdict === 'clear') return undefined
  const row = { scope: repository.scope, package: name, version, details: { shown, path: files[0]?.path ?? '' } }
  return { ...row, kind: 'is', key, wanted: shown.version, repository, affected, isCertain: verdict === 'affected' }
}
