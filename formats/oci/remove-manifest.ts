/**
 * DELETE /{name}/manifests/{reference}: removes a tag, or a manifest with its tags and everything that only it needs (relations.ts). An
 * image for one platform that an index contains only loses its tags. Removed content can be restored for as long as a push may last whose
 * client was told that the content exists (put-manifest.ts).
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { PackageRecords } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { checkDigest } from './digest.js'
import { failure, VERSION_HEADER } from './failure.js'
import { unknownManifest } from './get-manifest.js'
import { blobsOf, checkName, checkTag, imageOf } from './name.js'
import { Relations } from './relations.js'

type ManifestCall = RouteCall<{ name: string; reference: string }>

/** Retention can remove thousands of images at once, and the records of all their blobs need not be in memory together. */
const BLOBS_AT_ONCE = 256

export async function removeManifest(call: ManifestCall): Promise<Reply> {
  const name = checkName(call.params.name)
  const { reference } = call.params
  if (reference.includes(':')) await removeVersion(call, name, checkDigest(reference))
  else await untag(call, name, checkTag(reference))
  return empty(202, VERSION_HEADER)
}

async function untag(call: ManifestCall, name: string, tag: string): Promise<void> {
  const target = call.target()
  const digest = await call.repository.tag(name, tag)
  if (digest === undefined || !(await call.repository.version(name, digest))) throw unknownManifest(name, tag)
  await target.commit([{ kind: 'tag', package: name, tag, version: null }], call.principal)
}

/** Removes a manifest and everything that only it needs. */
export async function removeVersion(
  call: Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>,
  name: string,
  digest: string,
): Promise<void> {
  const { repository } = call
  await changePackage(call, name, async () => {
    if (!(await repository.version(name, digest))) throw unknownManifest(name, digest)
    const relations = await Relations.of(repository, name)
    const index = relations.indexOf(digest)
    // Clients that delete a tag first look up its digest, and then delete the manifest.
    if (index !== undefined && relations.tags(digest).length > 0) return { steps: untagging(relations, name, [digest]) }
    // The specification has the status 405 for content that a registry refuses to delete.
    if (index !== undefined) throw failure('unsupported', 'DENIED', neededMessage(index, digest))
    const going = relations.goingWith(digest)
    return {
      steps: [...untagging(relations, name, going), ...(await removalSteps(repository, relations, name, going))],
    }
  })
}

/**
 * The steps that go with the removal of a manifest or blob through the REST API. Tags are kept, so that the manifest can be restored with
 * them.
 */
export async function removedWith(repository: PackageRecords, { package: name, version }: FileRecord): Promise<Step[]> {
  const image = imageOf(name)
  const relations = await Relations.of(repository, image ?? name)
  const user = image === undefined ? relations.indexOf(version) : relations.user(version)
  if (user !== undefined) throw new RegistryError('conflict', neededMessage(user, version), { code: 'in_use' })
  if (image !== undefined) return []
  const steps = await removalSteps(repository, relations, name, relations.goingWith(version))
  return steps.filter((step) => !('version' in step && step.version === version))
}

/** Removes manifests, and the blobs that no other manifest of the image refers to. */
export async function removalSteps(
  repository: PackageRecords,
  relations: Relations,
  name: string,
  going: ReadonlySet<string>,
): Promise<Step[]> {
  const blobs = blobsOf(name)
  const free = [...relations.onlyNamedBy(going)]
  const steps = [...going].map((version): Step => ({ kind: 'remove', package: name, version }))
  for (let at = 0; at < free.length; at += BLOBS_AT_ONCE) {
    const held = await Promise.all(
      free.slice(at, at + BLOBS_AT_ONCE).map((digest) => repository.version(blobs, digest)),
    )
    for (const blob of held) if (blob) steps.push({ kind: 'remove', package: blobs, version: blob.version })
  }
  return steps
}

function untagging(relations: Relations, name: string, manifests: Iterable<string>): Step[] {
  return [...manifests].flatMap((digest) =>
    relations.tags(digest).map((tag): Step => ({ kind: 'tag', package: name, tag, version: null })),
  )
}

export function neededMessage(user: string, digest: string): string {
  return `The manifest ${user} needs ${digest}; delete that manifest first`
}
