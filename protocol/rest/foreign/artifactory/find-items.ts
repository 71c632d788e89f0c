/** POST /api/search/aql: finds the items for `jf rt search` and `jf rt download`. */

import { propertyName } from '../../../contract/records/properties.js'
import type { RepositoryRecord } from '../../../contract/records/repositories.js'
import { readAll } from '../../../http/body.js'
import type { Reply } from '../../../http/reply.js'
import { byBytes } from '../../../runtime/byte-order.js'
import { pace } from '../../../runtime/reading/pace.js'
import type { SearchBudget } from '../budget.js'
import type { ForeignCall } from '../call.js'
import { laidOutReply } from '../layout.js'
import type { FileScan, ScannedRepository } from '../scan.js'
import { firstSorted } from '../sorted.js'
import { matchesWildcards } from '../wildcards.js'
import { type AqlCriterion, type AqlQuery, type ItemField, parseAql } from './aql.js'
import { latestBuildItems, withBuildFiles } from './build-criteria.js'
import { comparisonsIn, exclusionsIn, type FieldValues, mayBeIn, meets, prefixesOf } from './criteria.js'
import { itemsIn, type StoredItem } from './items.js'
import { type PropertyLists, propertyListsIn } from './property-lists.js'

const QUERY_BYTES = 128 * 1024
const ENTRIES_AT_ONCE = 8
/** The steps that it costs to look a property up, besides the comparisons of its name. */
const PROPERTY_STEPS = 50

const FIELDS: Readonly<Record<string, (item: StoredItem) => string | number | undefined>> = {
  repo: ({ repository }) => repository.name,
  path: ({ path }) => (path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : '.'),
  name: ({ path }) => path.slice(path.lastIndexOf('/') + 1),
  type: ({ file }) => (file ? 'file' : 'folder'),
  size: ({ file }) => file?.size ?? 0,
  created: ({ date }) => date,
  modified: ({ date }) => date,
  updated: ({ date }) => date,
  depth: ({ path }) => path.split('/').length,
  actual_md5: ({ file }) => file?.hashes.md5,
  actual_sha1: ({ file }) => file?.hashes.sha1,
  sha256: ({ file }) => file?.digest,
} satisfies Record<ItemField, (item: StoredItem) => unknown>

export async function findItems(call: ForeignCall): Promise<Reply> {
  const { request, scan } = call
  const query = parseAql((await readAll(request, QUERY_BYTES)).toString())
  const { offset, limit } = query
  const range = (total: number) => ({
    range: { start_pos: offset, end_pos: total, total, ...(Number.isFinite(limit) && { limit }) },
  })
  const latest = await latestBuildItems(call, query)
  if (latest) return laidOutReply({ results: latest, ...range(latest.length) })
  const criterion = await withBuildFiles(call, query.criterion)
  return scan.budget.listReply('results', results(scan, { ...query, criterion }), range)
}

async function* results(scan: FileScan, query: AqlQuery): AsyncGenerator<object> {
  const found = matching(scan, query.criterion)
  const ordered =
    query.sortBy.length > 0 ? await firstSorted(found, orderOf(query), query.offset + query.limit, scan.budget) : found
  for await (const [item, lists] of withProperties(sliced(ordered, query), query.hasProperties)) {
    const properties = lists.flatMap(([key, values]) => values.map((value) => ({ key, value })))
    const fields = Object.fromEntries(query.fields.map((field) => [field, FIELDS[field]?.(item)]))
    yield properties.length > 0 ? { ...fields, properties } : fields
  }
}

async function* sliced(
  items: AsyncIterable<StoredItem> | StoredItem[],
  { offset, limit }: AqlQuery,
): AsyncGenerator<StoredItem> {
  let count = 0
  for await (const item of items) {
    if (count >= offset && limit > 0) yield item
    if (++count >= offset + limit) return
  }
}

async function* matching(scan: FileScan, criterion: AqlCriterion): AsyncGenerator<StoredItem> {
  const possible = candidates(scan, criterion)
  if (!comparisonsIn(criterion).some(({ field }) => field.startsWith('@'))) return yield* possible
  for await (const [item, lists] of withProperties(possible, true)) {
    if (pace.isDue) await scan.budget.spend()
    if (isMet(criterion, item, lists, scan.budget)) yield item
  }
}

/** The items that match unless their properties say otherwise. Only a query that names a type finds folders. */
async function* candidates(scan: FileScan, criterion: AqlCriterion): AsyncGenerator<StoredItem> {
  const withFolders = comparisonsIn(criterion).some(({ field }) => field === 'type')
  const exclusions = exclusionsIn(criterion)
  for (const repository of repositoriesFor(scan, criterion)) {
    await scan.budget.spend()
    const prefixes = prefixesOf(criterion, namesOf(repository.record), scan.budget)
    for await (const item of itemsIn(repository, prefixes, withFolders)) {
      if (pace.isDue) await scan.budget.spend()
      if (isMet(criterion, item, undefined, scan.budget) === false) continue
      if (item.file || exclusions.length === 0 || !(await holdsExcluded(item, exclusions, scan.budget))) yield item
    }
  }
}

/** `jf rt delete` deletes each folder that it finds as a whole, so a folder with an excluded file must not be found. */
async function holdsExcluded(
  { repository, path }: StoredItem,
  exclusions: AqlCriterion[],
  budget: SearchBudget,
): Promise<boolean> {
  for await (const item of itemsIn(repository, [`${path}/`], false)) {
    if (pace.isDue) await budget.spend()
    if (!isMet({ join: '$and', of: exclusions }, item, undefined, budget)) return true
  }
  return false
}

function repositoriesFor(scan: FileScan, criterion: AqlCriterion): ScannedRepository[] {
  const exact = comparisonsIn(criterion).filter(
    ({ field, isPattern, isNegated }) => field === 'repo' && !isPattern && !isNegated,
  )
  const names = [...new Set(exact.map(({ value }) => value))]
  const named = new Map(names.map((name) => scan.named(name)).map((one) => [one.record.key, one]))
  const isPossible = (record: RepositoryRecord) => {
    // A former name that several repositories share leads to one of them only.
    const others = namesOf(record).filter((name) => !names.includes(name))
    return (
      !named.has(record.key) &&
      mayBeIn(criterion, record.key) &&
      meets(criterion, (field) => (field === 'repo' ? others : undefined), scan.budget) !== false
    )
  }
  return [...named.values(), ...scan.all(isPossible)]
}

function namesOf({ key, formerNames = [] }: RepositoryRecord): string[] {
  return [key, ...formerNames]
}

async function* withProperties(
  items: AsyncIterable<StoredItem>,
  isNeeded: boolean,
): AsyncGenerator<[StoredItem, PropertyLists]> {
  const read = async (item: StoredItem): Promise<[StoredItem, PropertyLists]> => [
    item,
    isNeeded && item.file ? propertyListsIn(await item.repository.entryOf(item.file)) : [],
  ]
  const waiting: StoredItem[] = []
  for await (const item of items)
    if (waiting.push(item) === ENTRIES_AT_ONCE) yield* await Promise.all(waiting.splice(0).map(read))
  yield* await Promise.all(waiting.map(read))
}

/** undefined: it depends on the properties, which were not given. Each field is worked out once, however many criteria name it. */
function isMet(
  criterion: AqlCriterion,
  item: StoredItem,
  properties: PropertyLists | undefined,
  budget: SearchBudget,
): boolean | undefined {
  const known = new Map<string, readonly string[] | undefined>()
  const read = valuesIn(item, properties, budget)
  return meets(criterion, (field) => known.get(field) ?? known.set(field, read(field)).get(field), budget)
}

function valuesIn(item: StoredItem, properties: PropertyLists | undefined, budget: SearchBudget): FieldValues {
  return (field) => {
    if (field === 'repo') return namesOf(item.repository.record)
    if (field.startsWith('@')) {
      if (!properties) return undefined
      budget.spendSteps(PROPERTY_STEPS + field.length)
      const name = field.includes('*') ? field.slice(1) : propertyName(field.slice(1))
      return properties.flatMap(([key, values]) => (matchesWildcards(name, key, budget) ? values : []))
    }
    const value = FIELDS[field]?.(item)
    return value === undefined ? [] : field === 'type' ? [String(value), 'any'] : [String(value)]
  }
}

function orderOf({ sortBy, isDescending }: AqlQuery): (a: StoredItem, b: StoredItem) => number {
  return (a, b) => {
    for (const field of sortBy) {
      const [x = '', y = ''] = [FIELDS[field]?.(a), FIELDS[field]?.(b)]
      const order = typeof x === 'number' ? x - Number(y) : byBytes(x, String(y))
      if (order !== 0) return isDescending ? -order : order
    }
    return 0
  }
}
