/**
 * Finds the versions in local repositories that pinned dependencies name. Advisories never name such packages, so an assessment has to look
 * into them. Cached public packages are left out, since they have advisories of their own.
 */
import type pg from 'pg'
import { packageKey } from '../../../protocol/advisories/advisory.js'
import { canonicalName } from '../../../protocol/advisories/affects.js'
import type { Metadata } from '../../../protocol/ports.js'
import type { RepositoryRecord } from '../../../protocol/records/repositories.js'
import { type Occurrence, occurrencesOf, readDependencies } from '../who-uses/dependency-table.js'
import type { RowAccess } from '../who-uses/visibility.js'
import type { AdvisedComponent, AssessedVersion } from './assessment.js'

export interface HostedPinParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'scope' | 'repositories'>
}

/** The stored copies that the reader may see, by `pinKey`. */
export type PinnedCopies = Map<string, AssessedVersion[]>

const MOST_COPIES = 20_000

export function pinKey(pin: AdvisedComponent): string {
  return `${keyOf(pin)} ${pin.version}`
}

export function keyOf({ ecosystem, package: name }: AdvisedComponent): string {
  return packageKey(ecosystem.name, canonicalName(ecosystem, name))
}

/** Every pin gets an entry. undefined: there are too many copies. */
export async function pinnedCopies(
  { pool, metadata }: HostedPinParts,
  pins: readonly AdvisedComponent[],
  access: RowAccess,
): Promise<PinnedCopies | undefined> {
  const stored = new Map<string, Occurrence[]>(pins.map((pin) => [keyOf(pin), []]))
  for (const one of await occurrencesOf(pool, [...stored.keys()], 'is')) stored.get(one.key)?.push(one)
  const isHosted = ({ scope }: Occurrence) => metadata.scope(scope)?.type === 'local'
  for (const [key, all] of stored) if (!all.some(isHosted)) stored.delete(key)
  const named = pins.map((pin) => ({ pin, places: placesOf(pin, stored.get(keyOf(pin)) ?? []) }))
  const rows = await readDependencies(pool, [...new Set(named.flatMap(({ places }) => places))], MOST_COPIES)
  if (rows.length === MOST_COPIES) return undefined
  const textOf = ({ key, wanted, scope }: Occurrence) => `${scope} ${key} ${wanted}`
  const copies = new Map<string, AssessedVersion[]>()
  for (const row of rows) {
    const repository = metadata.scope(row.scope)
    const { shown, path, binary } = row.details
    // A package of a distribution also has a row under the name of its source package.
    const isOther = binary && repository && packageKey(repository.format, binary.package) !== row.key
    if (!repository || isOther || !access(row.scope, path)) continue
    const copy = { repository, record: { package: row.package, version: row.version, meta: '' }, shown }
    copies.set(textOf(row), [...(copies.get(textOf(row)) ?? []), copy])
  }
  return new Map(named.map(({ pin, places }) => [pinKey(pin), places.flatMap((one) => copies.get(textOf(one)) ?? [])]))
}

/** A pin may spell its version differently, as `1.0` for `1.0.0`. */
function placesOf({ ecosystem: { grammar }, version }: AdvisedComponent, stored: readonly Occurrence[]): Occurrence[] {
  const exact = stored.filter(({ wanted }) => wanted === version)
  return exact.length > 0 ? exact : stored.filter(({ wanted }) => grammar?.compare?.(wanted, version) === 0)
}

/**
 * Returns a function that picks the hosted copies which clients of `version` may get. Several repositories may have other bytes under one
 * name. The copies that are served together with the version count, and all copies if there is no such one.
 */
export function copyChooser(
  { metadata }: HostedPinParts,
  { repository, target = repository }: AssessedVersion,
): (copies: readonly AssessedVersion[]) => AssessedVersion[] {
  const own = [repository.key, target.key]
  const isAround = ({ members }: RepositoryRecord) => members.some((key) => own.includes(key))
  let near: Set<string> | undefined
  return (copies) => {
    if (copies.length === 0) return []
    near ??= new Set([...own, ...metadata.repositories().flatMap((one) => (isAround(one) ? one.members : []))])
    const together = copies.filter((copy) => near?.has(copy.repository.key))
    return (together.length > 0 ? together : copies).filter((copy) => copy.repository.type === 'local')
  }
}
