/** Lists the packages of a repository that a principal may see, sorted over the whole repository. */
import { z } from 'zod'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import type { VersionRefusal } from '../../format/reason.js'
import { byBytes } from '../../runtime/byte-order.js'
import { cursorAt, placeOf } from '../../runtime/cursor.js'
import { Best } from './best.js'
import type { CatalogueParts } from './candidates.js'
import { type CatalogueEntry, modifiedMs, readEntry } from './entry.js'
import { plainName } from './match.js'
import { mayRefuse } from './refused.js'
import { SeenLines } from './seen-lines.js'
import { type Candidates, shownPage } from './shown-page.js'
import type { PackageUses, SizeAndDownloads } from './uses.js'
import { CatalogueView, describeKnown } from './view.js'
import { visibleUse, visibleUses } from './visible-uses.js'

export interface PackageListRequest {
  sort: 'name' | 'published' | 'size' | 'downloads'
  isDescending: boolean
  prefix: string
  /** A part of the name, in any spelling; '' for all. */
  part: string
  after: string | undefined
  limit: number
}

export interface PackageListItem {
  /** The member of a virtual repository that has the package, or else the repository that is listed. */
  record: RepositoryRecord
  entry: CatalogueEntry
  use: SizeAndDownloads | undefined
  /** Why nobody can get any version. */
  refusal?: VersionRefusal | undefined
}

export interface ListParts extends CatalogueParts {
  packageUses?: PackageUses | undefined
}

interface Row extends Place {
  /** The repository that has the package. undefined: the one that is listed. */
  record?: RepositoryRecord | undefined
  /** The package's entry in the catalogue, as it is stored. undefined: it must be read. */
  line?: string | undefined
  use?: SizeAndDownloads | undefined
  /** An earlier member of the virtual repository has a package with this name. */
  isShadowed?: boolean
}

interface Place {
  /** The package's place in the order, before its name. */
  value: number
  name: string
}

type FindRows = (last: Place | undefined, most: number) => Promise<Candidates<Row>>

/** Without `packageUses`, a list by size or downloads is sorted by name. `isComplete` is false if the newest changes may be missing. */
export async function listPackages(
  parts: ListParts,
  record: RepositoryRecord,
  principal: Principal,
  request: PackageListRequest,
): Promise<{ items: PackageListItem[]; next: string | null; isComplete: boolean }> {
  const view = CatalogueView.ofStored(parts, record, principal)
  const members = view.repository.virtual?.members.map((member) => member.record) ?? [record]
  const isComplete = await parts.catalogue.catchUp(members)
  const { sort, limit, after } = request
  const [value, name] = after === undefined ? [] : placeOf(after, z.tuple([z.number(), z.string()]))
  const start = value === undefined || name === undefined ? undefined : { value, name }
  const find =
    (sort === 'size' || sort === 'downloads' ? await byUse(parts, members, request, sort, view) : undefined) ??
    byText(parts, members, request, view)
  const isCertain = !mayRefuse(view.repository)
  const show = (row: Row) => visible(view, row, isCertain)
  const next = async (row: Row | undefined, most: number) =>
    withShadows(parts, view, members, await find(row ?? start, most))
  const { found, last } = await shownPage(limit, next, show)
  const uses = await usesOf(parts.packageUses, view, found)
  return {
    items: found.map(({ record: holder = record, entry, refusal }, i) => ({
      record: holder,
      entry,
      refusal,
      use: uses[i],
    })),
    next: last ? cursorAt([last.value, last.name]) : null,
    isComplete,
  }
}

function byText(
  { catalogue }: ListParts,
  members: readonly RepositoryRecord[],
  { sort, isDescending, prefix, part }: PackageListRequest,
  view: CatalogueView,
): FindRows {
  const isWanted = namedLike(part)
  const isByName = sort !== 'published'
  const compare = comparison(isDescending)
  const texts = new SeenLines(view, catalogue.seen).texts(catalogue.texts)
  return async (start, most) => {
    const best = new Best<Row>(most, compare)
    const from = isByName && !isDescending && start ? start.name : prefix
    for (const record of members) {
      let found = 0
      lines: for await (const block of texts.blocks(record.scope, from))
        for (const line of block.split('\n')) {
          if (line === '' || !line.startsWith(prefix)) continue
          const name = line.slice(0, line.indexOf('\t'))
          const row = { record, line, name, value: isByName ? 0 : modifiedMs(line) }
          if ((start && compare(row, start) <= 0) || !isWanted(name) || view.maySee(name) === false) continue
          if (view.isHiddenIn(record.scope, name)) continue
          best.add(row)
          // The lines are sorted by name.
          if (isByName && !isDescending && ++found > most) break lines
        }
    }
    return best
  }
}

/** undefined: the figures are not known. */
async function byUse(
  { catalogue, packageUses: uses }: ListParts,
  members: readonly RepositoryRecord[],
  { isDescending, prefix, part }: PackageListRequest,
  sort: 'size' | 'downloads',
  view: CatalogueView,
): Promise<FindRows | undefined> {
  const by = sort === 'size' ? 'bytes' : 'downloads'
  const isWanted = namedLike(part)
  if (!uses) return undefined
  if (view.isWhole)
    return async (after, most) => {
      const scopes = members.map(({ scope }) => scope)
      const found = await uses.sorted(scopes, { by, isDescending, prefix, after, limit: most })
      const read = found
        .filter(({ name }) => isWanted(name))
        .map(async ({ scope, name, [by]: value }) => {
          const record = members.find((one) => one.scope === scope)
          return { record, name, value, line: await catalogue.texts.find(scope, name) }
        })
      const rows = await Promise.all(read)
      return { values: () => rows, isCut: found.length === most }
    }
  const sums = await visibleUses(view, uses, prefix)
  if (!sums) return undefined
  const compare = comparison(isDescending)
  const rows = [...sums]
    .filter(([name]) => isWanted(name))
    .map(([name, use]): Row => ({ name, value: use[by], use }))
    .sort(compare)
  return async (start) => ({ values: () => rows.filter((row) => !start || compare(row, start) > 0), isCut: false })
}

function namedLike(part: string): (name: string) => boolean {
  const [typed, plain] = [part.toLowerCase(), plainName(part)]
  return (name) =>
    part === '' || name.toLowerCase().includes(typed) || (plain !== '' && plainName(name).includes(plain))
}

function comparison(isDescending: boolean): (a: Place, b: Place) => number {
  const direction = isDescending ? -1 : 1
  return (a, b) => direction * (a.value - b.value || byBytes(a.name, b.name))
}

interface ShownRow extends Omit<PackageListItem, 'record'> {
  record: RepositoryRecord | undefined
}

/** In a virtual repository, the first member that has a package provides it. The members are read once for all rows. */
async function withShadows(
  { catalogue }: ListParts,
  view: CatalogueView,
  members: readonly RepositoryRecord[],
  candidates: Candidates<Row>,
): Promise<Candidates<Row>> {
  if (members.length === 1) return candidates
  const rows = [...candidates.values()]
  const before = ({ record }: Row) =>
    record ? members.slice(0, members.indexOf(record)).map(({ scope }) => scope) : []
  const holders = await catalogue.texts.scopesOf(
    rows.flatMap(({ record, name }) => (record ? name : [])),
    rows.flatMap(before),
  )
  const marked = rows.map((row) => ({
    ...row,
    isShadowed: before(row).some((scope) => holders.get(row.name)?.has(scope) && !view.isHiddenIn(scope, row.name)),
  }))
  return { values: () => marked, isCut: candidates.isCut }
}

async function visible(
  view: CatalogueView,
  { record, name, line, use, isShadowed }: Row,
  isCertain: boolean,
): Promise<ShownRow | undefined> {
  if (isShadowed) return undefined
  if (isCertain && line !== undefined && view.maySee(name)) return { record, use, entry: readEntry(line) }
  const described = await describeKnown(view, name)
  return described && { record, use, entry: readEntry(described.texts), refusal: described.refusal }
}

async function usesOf(
  uses: PackageUses | undefined,
  view: CatalogueView,
  rows: readonly ShownRow[],
): Promise<(SizeAndDownloads | undefined)[]> {
  if (!uses) return rows.map(() => undefined)
  const isWhole = ({ entry, use }: ShownRow) => use === undefined && view.maySee(entry.name) === true
  const scopes = new Set(rows.filter(isWhole).flatMap(({ record }) => record?.scope ?? []))
  const found = new Map(
    await Promise.all(
      [...scopes].map(async (scope) => {
        const names = rows.filter(({ record }) => record?.scope === scope).map(({ entry }) => entry.name)
        return [scope, await uses.of(scope, names)] as const
      }),
    ),
  )
  return Promise.all(
    rows.map(async (row) => {
      const { record, entry, use } = row
      if (!isWhole(row)) return use ?? (await visibleUse(view, uses, entry.name))
      return found.get(record?.scope ?? '')?.get(entry.name) ?? { bytes: 0, downloads: 0 }
    }),
  )
}
