/**
 * Finds the versions in local repositories, and in their snapshots, that dependencies name. Advisories never name such packages, so an
 * assessment has to look into them. Cached public packages are left out, since they have advisories of their own.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/contract/records/advisory.js'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { canonicalName } from '../../../protocol/registry/advisories/affects.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { shownAs } from '../../packages/admission/versions.js'
import {
  type DependencyRow,
  namesOf,
  type Occurrence,
  occurrencesOf,
  readDependencies,
} from '../who-uses/dependency-table.js'
import type { RowAccess } from '../who-uses/visibility.js'
import type { AdvisedComponent, AssessedVersion } from './assessment.js'
import { RangeResolver, type RangeResolverParts } from './hosted-ranges.js'

export type HostedCopyParts = RangeResolverParts & {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope' | 'versions'>
}

/** The stored copies that the reader may see, by `dependencyKey`. */
export type HostedCopies = Map<string, AssessedVersion[]>

const MOST_COPIES = 20_000

/** The same text may be a pin or a range, as `1.0.0` in Cargo. */
export function dependencyKey(dependency: AdvisedComponent): string {
  return `${keyOf(dependency)} ${dependency.relation === 'needs'} ${dependency.version}`
}

export function keyOf({ ecosystem, package: name }: AdvisedComponent): string {
  return packageKey(ecosystem.name, canonicalName(ecosystem, name))
}

/** Every dependency gets an entry. Among all snapshots, only `snapshots` are searched. undefined: there are too many copies. */
export async function hostedCopies(
  parts: HostedCopyParts,
  dependencies: readonly AdvisedComponent[],
  snapshots: readonly RepositoryRecord[],
  access: RowAccess,
): Promise<HostedCopies | undefined> {
  const { pool, metadata } = parts
  const frozen = await rowsInSnapshots(parts, dependencies, snapshots)
  const stored = new Map<string, Occurrence[]>(dependencies.map((one) => [keyOf(one), []]))
  for (const one of [...(await occurrencesOf(pool, [...stored.keys()], 'is')), ...frozen.keys()])
    stored.get(one.key)?.push(one)
  const isHosted = ({ scope }: Occurrence) => metadata.scope(scope)?.type === 'local'
  for (const [key, all] of stored) if (!all.some(isHosted)) stored.delete(key)

  const pins = dependencies.filter(({ relation }) => relation === 'pins')
  const named = new Map(pins.map((pin) => [pin, placesOf(pin, stored.get(keyOf(pin)) ?? [])]))
  const pinned = await readDependencies(pool, [...new Set([...named.values()].flat())], MOST_COPIES)
  if (pinned.length === MOST_COPIES) return undefined
  const rows = new Map<string, DependencyRow[]>()
  for (const row of pinned) rows.set(textOf(row), [...(rows.get(textOf(row)) ?? []), row])
  const copiesAt = async (place: Occurrence): Promise<AssessedVersion[]> => {
    const here = frozen.get(place) ?? rows.get(textOf(place)) ?? (await readDependencies(pool, [place], MOST_COPIES))
    return (await Promise.all(here.map((row) => copyIn(parts, row, access)))).flat()
  }

  const ranges = new RangeResolver(parts, copiesAt)
  const copies: HostedCopies = new Map()
  for (const one of dependencies) {
    const places = named.get(one)
    const found = places
      ? (await Promise.all(places.map(copiesAt))).flat()
      : await ranges.copiesFor(one, stored.get(keyOf(one)) ?? [])
    copies.set(dependencyKey(one), found)
  }
  return copies
}

/** A snapshot has no rows in the table of dependencies, and keeps versions that its source has lost. */
async function rowsInSnapshots(
  { metadata }: HostedCopyParts,
  dependencies: readonly AdvisedComponent[],
  snapshots: readonly RepositoryRecord[],
): Promise<Map<Occurrence, DependencyRow[]>> {
  const rows = new Map<Occurrence, DependencyRow[]>()
  for (const { ecosystem: format, package: name } of new Map(dependencies.map((one) => [keyOf(one), one])).values())
    for (const { scope } of snapshots.filter((snapshot) => snapshot.format === format.name))
      for await (const record of metadata.versions(scope, format.grammar?.name?.(name) ?? name)) {
        const details = { shown: shownAs(format, record), path: record.files[0]?.path ?? '' }
        for (const known of namesOf(format, { ...details.shown, meta: record.meta }, details)) {
          const row = { ...known, kind: 'is', scope, package: record.package, version: record.version } as const
          rows.set(row, [row])
        }
      }
  return rows
}

/** Returns nothing if the reader may not see the version. */
async function copyIn(
  { metadata }: HostedCopyParts,
  row: DependencyRow,
  access: RowAccess,
): Promise<AssessedVersion[]> {
  const repository = metadata.scope(row.scope)
  const { shown, path, binary } = row.details
  // A package of a distribution also has a row under the name of its source package.
  const isOther = binary && repository && packageKey(repository.format, binary.package) !== row.key
  if (!repository || isOther || !access(row.scope, path)) return []
  // The files of a snapshot's version tell whether the source still has the same one.
  const whole = repository.snapshot && (await metadata.version(row.scope, row.package, row.version))
  return [{ repository, record: whole ?? { package: row.package, version: row.version, meta: '' }, shown }]
}

function textOf({ key, wanted, scope }: Occurrence): string {
  return `${scope} ${key} ${wanted}`
}

/** A pin may spell its version differently, as `1.0` for `1.0.0`. */
function placesOf({ ecosystem: { grammar }, version }: AdvisedComponent, stored: readonly Occurrence[]): Occurrence[] {
  const exact = stored.filter(({ wanted }) => wanted === version)
  return exact.length > 0 ? exact : stored.filter(({ wanted }) => grammar?.compare?.(wanted, version) === 0)
}
