/**
 * The binaries of a recipe. Those published here are versions of the reference; those of an upstream are in its own documents. Members of a
 * virtual repository that share a name are merged.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { providersOf, type Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject, type JsonObject, own } from '../text/json.js'
import { plausibleTime } from '../text/time.js'
import { jsonIndex, upstreamDocument } from './document.js'
import { readBinary } from './entry.js'
import {
  type BinaryParams,
  checkReference,
  checkRevision,
  labelOf,
  parseVersion,
  type ReferenceParams,
  type Revision,
  revisionFolder,
  textOf,
} from './reference.js'
import { type ListedRevision, latestRevision, newestFirst, requireRecipe } from './revisions.js'

const NOT_STORED = { 'cache-control': 'no-cache' }

/** GET /{reference}/revisions/{recipe}/packages/{id}/revisions */
export function readBinaryRevisions(call: RouteCall<BinaryParams>): Promise<Reply> {
  return replyAbout(call, 'revisions', (revisions) => ({ revisions }))
}

/** GET /{reference}/revisions/{recipe}/packages/{id}/latest */
export function readLatestBinary(call: RouteCall<BinaryParams>): Promise<Reply> {
  return replyAbout(call, 'latest', ([latest]) => latest)
}

/** GET /{reference}/search and /{reference}/revisions/{recipe}/search: all binaries, with the settings and options that they were built with. */
export async function searchBinaries(call: RouteCall<ReferenceParams & { recipe?: string }>): Promise<Reply> {
  const { repository, params } = call
  const reference = checkReference(params)
  const recipe = params.recipe ?? (await latestRevision(repository, reference)).revision
  const revision = checkRevision({ ...reference, recipe })
  await requireRecipe(repository, reference, recipe)
  const offered = await upstreamDocument(repository, `${revisionFolder(revision)}/search`)
  const known = () => binariesHere(repository, revision)
  if (!offered) return jsonIndex(call, reference, `search ${recipe}`, known)
  return json({ ...offered, ...(await known()) }, 200, NOT_STORED)
}

/** All binaries by their id, as in a search. */
export async function binariesOf(repository: Repository, revision: Revision): Promise<JsonObject> {
  const offered = await upstreamDocument(repository, `${revisionFolder(revision)}/search`)
  return { ...offered, ...(await binariesHere(repository, revision)) }
}

/** The revisions of one binary, newest first. */
export async function binaryRevisions(
  repository: Repository,
  revision: Revision,
  id: string,
): Promise<ListedRevision[]> {
  const offered = await upstreamDocument(repository, pathOfRevisions(revision, id))
  return merged(await revisionsHere(repository, revision, id), listedIn(offered))
}

async function replyAbout(
  call: RouteCall<BinaryParams>,
  variant: string,
  shape: (revisions: [ListedRevision, ...ListedRevision[]]) => JsonObject,
): Promise<Reply> {
  const { repository } = call
  const { id, ...recipe } = call.params
  const revision = checkRevision(recipe)
  const known = await requireRecipe(repository, revision.reference, revision.recipe)
  const offered = await upstreamDocument(repository, pathOfRevisions(revision, id))
  const make = async () => {
    const allowed = await oldEnough(repository, known, listedIn(offered))
    const [latest, ...older] = merged(await revisionsHere(repository, revision, id), allowed)
    if (latest) return shape([latest, ...older])
    throw new RegistryError('missing', `Binary package not found: '${labelOf(revision)}:${id}'`)
  }
  if (offered) return json(await make(), 200, NOT_STORED)
  return jsonIndex(call, revision.reference, `${variant} ${revision.recipe}:${id}`, make)
}

function pathOfRevisions(revision: Revision, id: string): string {
  return `${revisionFolder(revision)}/packages/${id}/revisions`
}

async function binariesHere(repository: Repository, { reference, recipe }: Revision): Promise<JsonObject> {
  const found = new Map<string, JsonObject>()
  for await (const { version, meta } of repository.versions(textOf(reference))) {
    const { recipe: own, binary } = parseVersion(version)
    if (binary && own === recipe) found.set(binary.id, readBinary(meta))
  }
  return Object.fromEntries(found)
}

async function revisionsHere(
  repository: Repository,
  { reference, recipe }: Revision,
  id: string,
): Promise<ListedRevision[]> {
  const found: VersionRecord[] = []
  for await (const version of repository.versions(textOf(reference))) {
    const { recipe: own, binary } = parseVersion(version.version)
    if (own === recipe && binary?.id === id) found.push(version)
  }
  return newestFirst(found, (version) => parseVersion(version).binary?.revision ?? '')
}

/** Without a binary that is too young, the client takes an earlier revision of it, or builds it. */
async function oldEnough(
  repository: Repository,
  recipe: VersionRecord,
  listed: ListedRevision[],
): Promise<ListedRevision[]> {
  const members = await providersOf(repository, recipe.package)
  const upstream = members.find(({ record }) => record.type === 'remote')
  const dated = (time: string) => ({ ...recipe, publishedAt: plausibleTime(time) ?? '', seenAt: undefined })
  return listed.filter(({ time }) => upstream?.screen?.judge(dated(time)) === undefined)
}

function listedIn(offered: JsonObject | undefined): ListedRevision[] {
  const listed = Array.isArray(offered?.revisions) ? offered.revisions.filter(isObject) : []
  return listed.flatMap((one) => {
    const { revision, time } = { revision: own(one, 'revision'), time: own(one, 'time') }
    return typeof revision === 'string' && typeof time === 'string' ? [{ revision, time }] : []
  })
}

function merged(here: ListedRevision[], others: ListedRevision[]): ListedRevision[] {
  const all = [...here, ...others.filter(({ revision }) => !here.some((known) => known.revision === revision))]
  // Upstreams list the newest first, and often many with one time, so that their order counts.
  return here.length === 0 ? all : all.sort((a, b) => Date.parse(b.time) - Date.parse(a.time))
}
