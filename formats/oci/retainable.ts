/**
 * Retention rules choose from the images that no other manifest refers to. Their layers, signatures, and the images for single platforms are
 * removed together with them, unless something else still needs these.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Format } from '../../protocol/format/format.js'
import type { PackageRecords } from '../../protocol/format/repository.js'
import type { KeepRecord, RetainablePackage, RetainableVersion } from '../../protocol/format/retainable.js'
import { keepWhole } from '../../protocol/registry/retention/retention.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { withoutAnnotations } from './annotations.js'
import { composition } from './composition.js'
import { readEntry } from './entry.js'
import { blobPath, blobsOf, imageOf, isBlobs, manifestPath } from './name.js'
import { Relations } from './relations.js'
import { removalSteps } from './remove-manifest.js'

/** The layers of all images with one name are recorded as a package of their own. */
export const parts: NonNullable<Format['parts']> = {
  packageOf: (recorded) => imageOf(recorded) ?? recorded,
  namesOf: (name) => [name, blobsOf(name)],
  composition,
}

export async function retainable(
  repository: PackageRecords,
  name: string,
  keep: KeepRecord = keepWhole,
): Promise<RetainablePackage | undefined> {
  if (isBlobs(name)) return undefined
  // An image can have thousands of layers, so they are read only for the versions that are shown or removed.
  const relations = await Relations.of(repository, name, { withBlobs: false })
  const versions: RetainableVersion[] = []
  for await (const record of repository.versions(name)) {
    if (relations.isPart(record.version)) continue
    const { version } = record
    versions.push({
      record: keep(record),
      tags: relations.tags(version),
      // A client that pulls the image for one platform by its digest uses the index, too, without ever asking for it.
      get alsoUsed() {
        return [...relations.neededBy(version)].map((digest) => manifestPath(name, digest))
      },
      needs: (held) => neededPaths(held, relations, name, version),
    })
  }
  let withBlobs: Promise<Relations> | undefined
  return {
    versions,
    async removal(chosen) {
      withBlobs ??= Relations.of(repository, name)
      return removal(repository, await withBlobs, name, [...chosen])
    },
  }
}

/** The manifests and blobs that a pull of the image can ask for, besides its own manifest. */
async function neededPaths(held: PackageRecords, relations: Relations, name: string, image: string): Promise<string[]> {
  const needed = relations.neededBy(image)
  for (const manifest of [image, ...needed].filter((one) => relations.has(one))) {
    const record = await held.version(name, manifest)
    if (record) for (const digest of readEntry(withoutAnnotations(record.meta)).references) needed.add(digest)
  }
  return [...needed].flatMap((digest) => [manifestPath(name, digest), blobPath(name, digest)])
}

async function removal(
  repository: PackageRecords,
  relations: Relations,
  name: string,
  chosen: readonly string[],
): Promise<ReadonlyMap<string, Step[]>> {
  const going = relations.goingWith(...chosen)
  const all = await removalSteps(repository, relations, name, going)
  const remaining = new Map<string, Step>()
  for (const step of all) {
    if (pace.isDue) await pace.rest()
    remaining.set(keyOf(step), step)
  }
  const manifests = new Map<string, string[]>()
  for (const digest of chosen) {
    if (pace.isDue) await pace.rest()
    manifests.set(digest, [...relations.goingWith(digest)])
  }
  const unshared = new Set([...manifests.values()].flat())
  const last = chosen.at(-1) ?? ''
  for (const manifest of going) if (!unshared.has(manifest)) manifests.get(last)?.push(manifest)
  const steps = new Map(chosen.map((digest): [string, Step[]] => [digest, []]))
  // The images may go in several changes, and the later ones may stay after all. So what they share goes with the last one that needs it.
  for (const digest of chosen.toReversed()) {
    if (pace.isDue) await pace.rest()
    for (const manifest of manifests.get(digest) ?? [])
      for (const one of [manifest, ...relations.references(manifest)])
        for (const key of [`${name} ${one}`, `${blobsOf(name)} ${one}`]) {
          const step = remaining.get(key)
          if (step) steps.get(digest)?.push(step)
          remaining.delete(key)
        }
  }
  steps.get(last)?.push(...remaining.values())
  return steps
}

function keyOf(step: Step): string {
  return step.kind === 'remove' ? `${step.package} ${step.version}` : ''
}
