/** The revisions of a recipe, newest first. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { jsonIndex } from './document.js'
import { readTime } from './entry.js'
import { checkReference, labelOf, parseVersion, type Reference, type ReferenceParams, textOf } from './reference.js'

/** An entry of the list that clients read. `time`: ISO 8601. */
export type ListedRevision = Record<'revision' | 'time', string>

/** GET /{reference}/revisions */
export function readRevisions(call: RouteCall<ReferenceParams>): Promise<Reply> {
  const reference = checkReference(call.params)
  return jsonIndex(call, reference, 'revisions', async () => ({
    revisions: await recipeRevisions(call.repository, reference),
  }))
}

/** GET /{reference}/latest */
export function readLatest(call: RouteCall<ReferenceParams>): Promise<Reply> {
  const reference = checkReference(call.params)
  return jsonIndex(call, reference, 'latest', () => latestRevision(call.repository, reference))
}

/** Throws `missing`. */
export async function latestRevision(repository: Repository, reference: Reference): Promise<ListedRevision> {
  const [latest] = await recipeRevisions(repository, reference)
  return latest
}

/** Throws `missing`. */
export async function requireRecipe(
  repository: Repository,
  reference: Reference,
  recipe: string,
): Promise<VersionRecord> {
  const found = await repository.version(textOf(reference), recipe)
  if (found) return found
  throw new RegistryError('missing', `Recipe not found: '${labelOf({ reference, recipe })}'`)
}

/** `revisionOf`: the revision in a version's name. */
export function newestFirst(
  versions: VersionRecord[],
  revisionOf: (version: string) => string = (version) => version,
): ListedRevision[] {
  // A revision whose time is a placeholder is recorded with the time when it was first seen, which must not make it the latest.
  return versions
    .map(({ version, meta, publishedAt, first }) => ({ version, first, time: readTime(meta) ?? publishedAt }))
    .sort((a, b) => Date.parse(b.time) - Date.parse(a.time) || b.first - a.first)
    .map(({ version, time }) => ({ revision: revisionOf(version), time }))
}

async function recipeRevisions(
  repository: Repository,
  reference: Reference,
): Promise<[ListedRevision, ...ListedRevision[]]> {
  const found: VersionRecord[] = []
  for await (const version of repository.versions(textOf(reference)))
    if (!parseVersion(version.version).binary) found.push(version)
  const [latest, ...older] = newestFirst(found)
  if (!latest) throw new RegistryError('missing', `Recipe not found: '${textOf(reference)}'`)
  return [latest, ...older]
}
