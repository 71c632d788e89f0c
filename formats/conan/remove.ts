/**
 * Removes revisions of a recipe with their binaries, or binaries alone. What was removed can be restored; only the same recipe may be
 * published under its revision again.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { PackageRecords } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { EMPTY_ENTRY } from './entry.js'
import {
  type BinaryParams,
  checkReference,
  checkRevision,
  parseReference,
  parseVersion,
  type RecipeParams,
  type Reference,
  type ReferenceParams,
  type Revision,
  recipeOf,
  textOf,
} from './reference.js'

type Parsed = Pick<Revision, 'recipe' | 'binary'>

/** DELETE /{reference}/revisions/{recipe} */
export function removeRecipe(call: RouteCall<RecipeParams>): Promise<Reply> {
  return remove(call, (one) => one.recipe === call.params.recipe)
}

/** DELETE /{reference}/revisions/{recipe}/packages: there may be none. */
export async function removeBinaries(call: RouteCall<RecipeParams>): Promise<Reply> {
  const { recipe } = call.params
  const { reference } = checkRevision(call.params)
  if (!(await call.repository.version(textOf(reference), recipe))) throw notFound(reference)
  await removeVersions(call, reference, (one) => one.recipe === recipe && one.binary !== undefined)
  return empty(200)
}

/** DELETE …/packages/{id}/revisions/{revision} */
export function removeBinary(call: RouteCall<BinaryParams & { revision: string }>): Promise<Reply> {
  const { recipe, id, revision } = call.params
  return remove(call, (one) => one.recipe === recipe && one.binary?.id === id && one.binary.revision === revision)
}

/** The steps for what cannot stay when a file's version is removed through the REST interface. */
export async function removedWith(repository: PackageRecords, file: FileRecord): Promise<Step[]> {
  const [reference, gone] = [parseReference(file.package), parseVersion(file.version)]
  if (!reference || gone.binary) return []
  const steps = await removal(repository, reference, (one) => one.recipe === gone.recipe)
  return steps.filter((step) => !('version' in step && step.version === file.version && step.package === file.package))
}

/** A recipe returns without its binaries, which are restored one by one. */
export async function restoredWith(repository: PackageRecords, file: FileRecord): Promise<Step[]> {
  const [reference, returning] = [parseReference(file.package), parseVersion(file.version)]
  if (!reference) return []
  if (returning.binary && !(await repository.version(file.package, returning.recipe)))
    throw new RegistryError('conflict', `Restore the recipe ${textOf(reference)}#${returning.recipe} first`)
  const recipe = recipeOf(reference)
  if (await repository.version(recipe.package, recipe.version)) return []
  const manifest = { ...recipe, files: [], meta: EMPTY_ENTRY, publishedAt: file.publishedAt }
  return [{ kind: 'publish', manifest }]
}

async function remove(call: RouteCall<ReferenceParams>, isGone: (one: Parsed) => boolean): Promise<Reply> {
  const reference = checkReference(call.params)
  if (!(await removeVersions(call, reference, isGone))) throw notFound(reference)
  return empty(200)
}

/** Returns false if there is nothing to remove. */
async function removeVersions(
  call: RouteCall<unknown>,
  reference: Reference,
  isGone: (one: Parsed) => boolean,
): Promise<boolean> {
  call.target()
  const position = await changePackage(call, textOf(reference), async () => {
    const steps = await removal(call.repository, reference, isGone)
    return steps.length === 0 ? undefined : { steps }
  })
  return position !== undefined
}

export async function removal(
  repository: PackageRecords,
  reference: Reference,
  isGone: (one: Parsed) => boolean,
): Promise<Step[]> {
  const steps: Step[] = []
  let isLeft = false
  for await (const { package: name, version } of repository.versions(textOf(reference))) {
    const parsed = parseVersion(version)
    if (isGone(parsed)) steps.push({ kind: 'remove', package: name, version })
    else isLeft ||= parsed.binary === undefined
  }
  // The reference exists as long as its recipe has a revision.
  if (steps.length > 0 && !isLeft) steps.push({ kind: 'remove', ...recipeOf(reference) })
  return steps
}

function notFound(reference: Reference): RegistryError {
  return new RegistryError('missing', `There is nothing of '${textOf(reference)}' to remove`)
}
