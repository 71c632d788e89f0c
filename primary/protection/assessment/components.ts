/**
 * Finds the packages that advisories may name in a version: the version itself, its inventory, and its pinned dependencies. The images of an
 * index count for the index.
 */
import type pg from 'pg'
import { type AdvisorySubject, subjectOf } from '../../../protocol/advisories/affects.js'
import type { Gap } from '../../../protocol/advisories/outcome.js'
import type { VersionDependency } from '../../../protocol/format/facts.js'
import type { Format } from '../../../protocol/format.js'
import type { Metadata } from '../../../protocol/ports.js'
import { pace } from '../../../protocol/reading/pace.js'
import type { Manifest, VersionKey } from '../../../protocol/records/packages.js'
import { labelOf } from '../../../protocol/rules/reason.js'
import { pinnedVersion } from '../../../protocol/rules/requirement.js'
import { columnsOf, type SubjectKey } from '../advisories/subject-table.js'
import type { DependencyRowDetails } from '../who-uses/dependency-table.js'
import type { AssessedVersion, FindingRelation } from './assessment.js'

export interface ComponentParts {
  pool: Pick<pg.Pool, 'query'>
  metadata: Pick<Metadata, 'version'>
  /** With the ecosystems that have no repositories. */
  formats: readonly Format[]
}

export interface Component extends VersionKey {
  format: Format
  relation: FindingRelation
  subject: AdvisorySubject
  path?: string | undefined
  platform?: string | undefined
  /** The dependency is installed only for those who ask for it. */
  isOptional?: boolean
}

export interface VersionComponents {
  components: Component[]
  gaps: Gap[]
}

/** A record that holds a part of an assessed version, or all of it. */
interface Holder extends SubjectKey {
  record: Manifest
  platform?: string | undefined
}

/** A row of the kind `unread` stands for an image that has not been read, and `details` then says why it cannot be. */
type Row = Record<'kind' | 'key' | 'wanted' | 'details', string> & { holder: number }

/** Images of one index that are looked at. */
const MOST_IMAGES = 200

export async function componentsOf(
  parts: ComponentParts,
  versions: readonly AssessedVersion[],
): Promise<VersionComponents[]> {
  const found = await Promise.all(versions.map((version) => holdersOf(parts, version)))
  const rows = await rowsOf(
    parts.pool,
    found.flatMap(({ holders }) => holders),
  )
  const all: VersionComponents[] = []
  for (const { version, format, holders, gaps } of found) {
    if (pace.isDue) await pace.rest()
    const components: Component[] = []
    if (format && !format.images) components.push(itself(format, version))
    for (const holder of format ? holders : []) {
      const own = rows.get(holder) ?? []
      components.push(...contained(parts.formats, holder, own), ...(format ? pinned(format, holder, own) : []))
      if (format?.images) gaps.push(...unreadIn(format, holder, own, labelOf(version.shown)))
    }
    all.push({ components, gaps })
  }
  return all
}

async function holdersOf({ metadata, formats }: ComponentParts, version: AssessedVersion) {
  const { repository, shown } = version
  const format = formats.find(({ name }) => name === repository.format)
  const { scope } = repository.snapshot?.source ?? repository
  const record: Manifest = { files: [], publishedAt: '', ...version.record }
  const holders: Holder[] = [{ scope, package: record.package, version: record.version, record }]
  const named = new Set(format?.parts?.within?.(record))
  // The loop also visits the images of indexes that it finds on the way.
  for (const digest of named) {
    if (holders.length > MOST_IMAGES) break
    const part = await metadata.version(scope, record.package, digest)
    if (!part) continue
    const platform = format?.facts?.(part, undefined).platforms?.[0]
    holders.push({ scope, package: record.package, version: digest, record: part, platform })
    for (const inner of format?.parts?.within?.(part) ?? []) named.add(inner)
  }
  const missing = named.size - (holders.length - 1)
  const reason = `${missing} of the ${named.size} manifests in ${labelOf(shown)} are not stored here, or were not examined`
  const gaps: Gap[] = missing > 0 ? [{ kind: 'unread', reason }] : []
  return { version, format, holders, gaps }
}

async function rowsOf(pool: ComponentParts['pool'], holders: readonly Holder[]): Promise<Map<Holder, Row[]>> {
  if (holders.length === 0) return new Map()
  // One statement, because an image moves from one table to the other when it has been read.
  const where = 'where scope = s and package = p and version = v'
  const { rows } = await pool.query<Row>(
    `select i::int - 1 as holder, found.* from unnest($1::text[], $2::text[], $3::text[]) with ordinality as t(s, p, v, i)
     cross join lateral (
       select kind, key, wanted, details from ingredient ${where}
       union all select 'unread', '', '', coalesce(problem, '') from unread_image ${where}) as found`,
    columnsOf(holders),
  )
  const lists = holders.map((holder): [Holder, Row[]] => [holder, []])
  for (const row of rows) lists[row.holder]?.[1].push(row)
  return new Map(lists)
}

function itself(format: Format, { shown, record }: AssessedVersion): Component {
  return { ...shown, format, relation: 'itself', subject: subjectOf(format, { ...shown, meta: record.meta }) }
}

function contained(formats: readonly Format[], { platform }: Holder, rows: readonly Row[]): Component[] {
  return rows.flatMap(({ kind, key, wanted, details }) => {
    const format = kind === 'contains' ? formats.find(({ name }) => key.startsWith(`${name} `)) : undefined
    const { releases, isUnadvised, place } = format ? (JSON.parse(details) as DependencyRowDetails) : {}
    if (!format || isUnadvised) return []
    const known = { package: key.slice(format.name.length + 1), version: wanted }
    return { ...known, format, relation: 'contains', subject: { knownAs: [known], releases }, path: place, platform }
  })
}

/** The table also knows the dependencies of cached versions, which their records may lack. */
function pinned(format: Format, { record }: Holder, rows: readonly Row[]): Component[] {
  const dependencyOf = ({ key, wanted, details }: Row) => ({
    name: key.slice(format.name.length + 1),
    range: wanted,
    kind: (JSON.parse(details) as DependencyRowDetails).place,
  })
  const dependencies: readonly (Omit<VersionDependency, 'kind'> & { kind: string | undefined })[] = rows.some(
    ({ kind }) => kind === 'is',
  )
    ? rows.filter(({ kind }) => kind === 'needs').map(dependencyOf)
    : (format.facts?.(record, undefined).dependencies ?? [])
  return dependencies.flatMap(({ name, range, kind }) => {
    const version = kind === 'development' || kind === 'peer' ? undefined : pinnedVersion(range, format.grammar)
    if (version === undefined) return []
    const known = { package: name, version }
    const isOptional = kind === 'optional' && !format.grammar?.installsOptional
    return { ...known, format, relation: 'pins', subject: subjectOf(format, known), isOptional }
  })
}

function unreadIn(format: Format, { record }: Holder, rows: readonly Row[], label: string): Gap[] {
  if (!format.facts?.(record, undefined).layers?.length) return []
  const unread = rows.find(({ kind }) => kind === 'unread')
  if (unread?.details) return [{ kind: 'unread', reason: `The layers of ${label} cannot be read: ${unread.details}` }]
  if (!unread && rows.length > 0) return []
  return [{ kind: 'unread', reason: `The layers of ${label} have not been read yet, or CAIRN_READ_IMAGES is off` }]
}
