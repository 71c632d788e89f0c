/** Nexus's search, and its lists of components and assets. Only the last page is short, since many scripts read only the first. */
import { z } from 'zod'
import { ownFormatName } from '../../../format/own-name.js'
import { empty, type Reply } from '../../../http/reply.js'
import { cursorAt } from '../../../runtime/cursor.js'
import { RegistryError } from '../../../runtime/errors.js'
import { jsonIn } from '../../../runtime/reading/json-in.js'
import { pace } from '../../../runtime/reading/pace.js'
import { firstPage } from '../../shapes/page.js'
import { type ForeignCall, refuseOtherParameters } from '../call.js'
import { laidOutReply } from '../layout.js'
import type { ScannedRepository } from '../scan.js'
import { firstSorted } from '../sorted.js'
import { matchesWildcards } from '../wildcards.js'
import { AssetReader, assetJson, componentJson, downloadUrl, type NexusAsset } from './assets.js'
import { checkFilter, FILTER_PARAMETERS, filterFor } from './filter.js'
import { type AssetPlace, asStored, assetPlace, orderIn, type PlaceOrder, placeOfAsset, tokenText } from './order.js'

type ResultKind = 'assets' | 'components'

const PAGE = 100
const LIST_PARAMETERS = ['repository', 'continuationToken']
const SEARCH_PARAMETERS = [...LIST_PARAMETERS, ...FILTER_PARAMETERS, 'format', 'sort', 'direction', 'timeout']
const DOCUMENTS = { assets: assetJson, components: componentJson }
const idShape = z.tuple([tokenText, tokenText, tokenText])

export function list(call: ForeignCall, kind: ResultKind): Promise<Reply> {
  refuseOtherParameters(call.query, LIST_PARAMETERS, 'Filter with /service/rest/v1/search or /api/v1/search/artifacts')
  if (!call.query.get('repository')) throw new RegistryError('invalid', 'Name the repository with ?repository=')
  return search(call, kind)
}

export async function search(call: ForeignCall, kind: ResultKind): Promise<Reply> {
  const found = await firstResults(call, kind, PAGE + 1)
  const { items, next } = firstPage(found, PAGE, (last) => cursorAt(placeOfAsset(last)))
  const documents: object[] = []
  for (const asset of items) documents.push(await DOCUMENTS[kind](call.base, asset))
  return laidOutReply({ items: documents, continuationToken: next })
}

/** Redirects to the only result, or to the first one of a sorted search. */
export async function download(call: ForeignCall): Promise<Reply> {
  const [first, second] = await firstResults(call, 'assets', 2)
  if (!first) throw new RegistryError('missing', 'Asset search returned no results')
  if (second && !call.query.get('sort'))
    throw new RegistryError('invalid', 'Search returned multiple assets. Narrow it, or add sort=version for the newest')
  return empty(302, { location: downloadUrl(call.base, first) })
}

export async function readById({ scan, rest, base }: ForeignCall, kind: ResultKind): Promise<Reply> {
  const [name, path = '', version] = decoded(rest, idShape) ?? []
  const repository = name === undefined ? undefined : scan.named(name)
  const file = await repository?.file(path)
  const assets = repository && file ? await new AssetReader(repository).of(file) : []
  const asset = assets.find((one) => one.version === version && (kind === 'assets' || one.hasComponent))
  if (!asset) throw new RegistryError('missing', 'Nothing has this id. The ids that Nexus gave out are not valid here')
  return laidOutReply(await DOCUMENTS[kind](base, asset))
}

async function firstResults(call: ForeignCall, kind: ResultKind, count: number): Promise<NexusAsset[]> {
  const { query, parts, scan } = call
  refuseOtherParameters(query, SEARCH_PARAMETERS)
  checkFilter(query)
  const token = query.get('continuationToken')
  const after = token ? decoded(token, assetPlace) : undefined
  if (token && !after) throw new RegistryError('invalid', 'The continuationToken is not that of an earlier page')
  const order = orderIn(query, parts.formats)
  const found = results(call, kind, after, order)
  if (order) return firstSorted(found, (a, b) => order(placeOfAsset(a), placeOfAsset(b)), count, scan.budget)
  const first: NexusAsset[] = []
  for await (const asset of found) if (first.push(asset) === count) break
  return first
}

/** The matches behind `after`, as they are stored. A component is represented by the first of its assets that matches. */
async function* results(
  call: ForeignCall,
  kind: ResultKind,
  after: AssetPlace | undefined,
  order: PlaceOrder | undefined,
): AsyncGenerator<NexusAsset> {
  const [startKey = '', startPath] = (!order && after) || []
  for (const repository of repositoriesFor(call).filter(({ record }) => record.key >= startKey)) {
    const { prefixes, isMatch } = await filterFor(call.query, repository, call.scan.budget)
    const reader = new AssetReader(repository)
    const isFirst = async (asset: NexusAsset) =>
      asset.hasComponent && (await reader.beside(asset)).find(isMatch)?.path === asset.path
    for await (const file of filesFrom(
      repository,
      prefixes,
      repository.record.key === startKey ? startPath : undefined,
    ))
      for (const asset of await reader.of(file)) {
        if (pace.isDue) await call.scan.budget.spend()
        if (!isMatch(asset) || (after && (order ?? asStored)(placeOfAsset(asset), after) <= 0)) continue
        if (kind === 'assets' || (await isFirst(asset))) yield asset
      }
  }
}

/** Begins with the file at `start` itself, since a page can end among the tags of one image. */
async function* filesFrom(
  repository: ScannedRepository,
  prefixes: string[],
  start: string | undefined,
): ReturnType<ScannedRepository['files']> {
  const first = start === undefined ? undefined : await repository.file(start)
  if (first) yield first
  yield* repository.files(prefixes, start)
}

function repositoriesFor({ query, scan, parts }: ForeignCall): ScannedRepository[] {
  const name = query.get('repository') || '*'
  const format = ownFormatName(parts.formats, query.get('format') || undefined)
  if (format !== undefined && !parts.formats.some((one) => one.name === format))
    throw new RegistryError('invalid', `There is no format ${format.slice(0, 64)}`)
  const hasFormat = (record: { format: string }) => (format ?? record.format) === record.format
  if (!name.includes('*')) return [scan.named(name)].filter(({ record }) => hasFormat(record))
  return scan.all(
    (record) =>
      hasFormat(record) &&
      [record.key, ...(record.formerNames ?? [])].some((one) => matchesWildcards(name, one, scan.budget)),
  )
}

function decoded<T>(token: string, shape: z.ZodType<T>): T | undefined {
  return shape.safeParse(jsonIn(Buffer.from(token, 'base64url').toString())).data
}
