/**
 * Finds the packages that advisories may name in a version: the version itself, its inventory, and its pinned dependencies. Pages take the
 * inventory from the table of dependencies. A caller that can wait asks the inventory itself, which reads what is missing.
 */

import type { Gap } from '../../../protocol/format/outcome.js'
import { labelOf } from '../../../protocol/format/reason.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import { subjectOf } from '../../../protocol/registry/advisories/affects.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { pace } from '../../../protocol/runtime/reading/pace.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { withholds } from '../../../protocol/stores/metadata/review-mark.js'
import { ONLY_DESCRIBED } from '../inventory/described-only.js'
import type { Inventory } from '../inventory/inventory.js'
import { namesEndingLike } from '../inventory/naming.js'
import type { InventoryPackage } from '../inventory/version-inventory.js'
import type { StoredDetails } from '../who-uses/dependency-table.js'
import { holdsFor, type RowAccess } from '../who-uses/visibility.js'
import type { AdvisedComponent, AssessedVersion, AssessOptions, ComponentList } from './assessment.js'
import { declaredComponents } from './declared.js'
import { type RecordedPart, type RecordedRowsParts, type RecordedVersion, recordedRows } from './recorded-rows.js'

export interface ComponentParts extends RecordedRowsParts {
  metadata: Pick<Metadata, 'version' | 'scope' | 'package'>
  gate: Pick<Gate, 'maySeeMetadata' | 'maySeeMetadataBelow'>
  inventory: Pick<Inventory, 'of' | 'isOn' | 'isOnlyDescribed'>
  lists: Pick<AdvisoryLists, 'names'>
}

export interface VersionComponents extends ComponentList {
  recorded: RecordedVersion
  /** The dependencies that name no single version. */
  ranges: AdvisedComponent[]
  /** The number of dependencies whose own components were added (dependency-contents.ts). */
  followed: Record<'pins' | 'ranges', number>
}

/** How long a page waits for the newest changes to be read. */
const PATIENCE_MS = 2000

export async function componentsOf(
  parts: ComponentParts,
  versions: readonly AssessedVersion[],
  { reader, readWithinMs }: AssessOptions,
): Promise<VersionComponents[]> {
  const keys = versions.map(({ repository: { scope }, record }) => ({
    scope,
    package: record.package,
    version: record.version,
  }))
  const [recorded, inventories] = await Promise.all([
    recordedRows(parts, versions, {
      patienceMs: readWithinMs ?? PATIENCE_MS,
      withContents: readWithinMs === undefined,
    }),
    readWithinMs === undefined ? undefined : parts.inventory.of(keys, { reader, readWithinMs }),
  ])
  const access = accessOf(parts, reader)
  const all: VersionComponents[] = []
  for (const [i, one] of recorded.entries()) {
    const read = inventories?.[i]
    const inside = read
      ? { components: read.packages.flatMap((found) => componentIn(parts, found)), gaps: read.gaps }
      : await recordedContents(parts, one, access)
    const needed = declaredComponents(one, access)
    const gaps = [
      ...(await quarantinedFiles(parts, one.version)),
      ...(await missingCode(parts, one)),
      ...inside.gaps,
      ...needed.gaps,
    ]
    const label = labelOf(one.version.shown)
    all.push({
      recorded: one,
      components: [
        ...itself(one),
        ...inside.components,
        ...needed.components.filter(({ relation }) => relation === 'pins'),
      ],
      ranges: needed.components.filter(({ relation }) => relation === 'needs'),
      followed: { pins: 0, ranges: 0 },
      gaps: gaps.map(({ kind, reason }) => ({ kind, reason: `${label}: ${reason}` })),
    })
  }
  return all
}

export function accessOf({ metadata, gate }: ComponentParts, reader: AssessOptions['reader']): RowAccess {
  return (scope, path) => {
    const record = metadata.scope(scope)
    if (!reader || !record) return !reader
    if (path === undefined) return gate.maySeeMetadataBelow(reader, record, '') === true
    return gate.maySeeMetadata(reader, record, path)
  }
}

/** A quarantined file of an upstream has no record, so the inventory knows only the version's other files. */
async function quarantinedFiles({ metadata }: ComponentParts, { repository, record }: AssessedVersion): Promise<Gap[]> {
  if (repository.type !== 'remote') return []
  const stored = await metadata.version(repository.scope, record.package, record.version)
  const reason = 'Files from an upstream are not examined while they are quarantined'
  return withholds(stored?.review) ? [{ kind: 'unread', reason }] : []
}

/** A version without rows has no stored file, which is a gap already. */
async function missingCode({ inventory }: ComponentParts, { parts: [own] }: RecordedVersion): Promise<Gap[]> {
  const { scope, package: name, version, rows } = own
  const isMissing = rows.length > 0 && (await inventory.isOnlyDescribed({ scope, package: name, version }))
  return isMissing ? [{ kind: 'unread', reason: ONLY_DESCRIBED }] : []
}

function itself({ format, version: { shown, record } }: RecordedVersion): AdvisedComponent[] {
  if (!format || format.images) return []
  const subject = subjectOf(format, { ...shown, meta: record.meta })
  return [{ ...shown, format: format.name, ecosystem: format, relation: 'itself', subject }]
}

function componentIn({ formats }: ComponentParts, found: InventoryPackage): AdvisedComponent[] {
  const { package: name, version, place: path, image, isCertain, mayBe = [] } = found
  const ecosystem = formats.find((one) => one.name === found.format)
  if (!ecosystem) return []
  const { knownAs, releases } = subjectOf(ecosystem, found)
  const subject = {
    knownAs: [...knownAs, ...mayBe.map((other) => ({ package: other, version }))],
    releases: found.releases ?? releases,
  }
  const where = { path, platform: image?.platform, isUncertain: !isCertain }
  return [{ package: name, version, format: ecosystem.name, ecosystem, relation: 'contains', subject, ...where }]
}

async function recordedContents(
  parts: ComponentParts,
  recorded: RecordedVersion,
  access: RowAccess,
): Promise<ComponentList> {
  const found: ComponentList = { components: [], gaps: [...recorded.gaps] }
  for (const part of recorded.parts) {
    found.gaps.push(...unreadIn(parts, recorded, part))
    // A package has a row for each name by which advisories know it.
    const here = new Map<string, AdvisedComponent>()
    for (const { key, wanted, details: text } of part.rows.filter(({ kind }) => kind === 'contains')) {
      if (pace.isDue) await pace.rest()
      const format = key.slice(0, key.indexOf(' '))
      const ecosystem = parts.formats.find(({ name }) => name === format)
      if (!ecosystem) continue
      const details = JSON.parse(text) as StoredDetails
      const { releases, binary, place: path, isUnadvised, isUncertain = false } = details
      if (!holdsFor(details, access) || (part.folder && !path?.startsWith(part.folder))) continue
      const known = { package: key.slice(format.length + 1), version: wanted }
      const own = binary ?? known
      const place = `${format} ${labelOf(own)} ${path}`
      // With spreads, V8 takes many times as long to build this object.
      const component: AdvisedComponent = here.get(place) ?? {
        package: own.package,
        version: own.version,
        format,
        ecosystem,
        relation: 'contains',
        subject: { knownAs: [], releases },
        path,
        platform: part.platform,
        isUncertain,
      }
      const others = isUncertain ? await namesEndingLike(parts, { format, package: known.package }) : []
      if (!isUnadvised) component.subject.knownAs.push(known, ...others.map((name) => ({ ...known, package: name })))
      here.set(place, component)
    }
    for (const component of here.values()) found.components.push(component)
  }
  return found
}

function unreadIn({ inventory }: ComponentParts, { format, version }: RecordedVersion, part: RecordedPart): Gap[] {
  const unread = part.rows.find(({ kind }) => kind === 'unread')
  if (unread?.details) {
    const where = part.platform === undefined ? '' : ` (${part.platform})`
    return (JSON.parse(unread.details) as Gap[]).map(({ kind, reason }) => ({ kind, reason: reason + where }))
  }
  if (!unread && (format?.isPlain || part.rows.some(({ kind }) => kind === 'is'))) return []
  const { snapshot, type } = version.repository
  let reason = inventory.isOn
    ? 'The contents have not been read yet'
    : 'The contents are not read, because CAIRN_READ_IMAGES is off'
  if (!unread && type === 'remote') reason = 'Nobody has downloaded it here, so its contents have not been examined'
  if (!unread && snapshot) reason = 'The source of the snapshot does not store it, so its contents are not known'
  return [{ kind: 'unread', reason }]
}
