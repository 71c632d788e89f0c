/**
 * Removes blobs that no manifest refers to one day after their upload: layers of abandoned pushes. Before that, it removes old images
 * without a tag, if an administrator chose so. A push that is still running loses nothing, because its manifest restores the blobs that it
 * refers to (put-manifest.ts).
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { FormatSetting } from '../../protocol/format/format.js'
import type { Repository } from '../../protocol/format/repository.js'
import { removeSurplus } from '../../protocol/registry/kinds/surplus.js'
import { collect } from '../../protocol/runtime/chunks.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { MANIFEST_LIMIT } from './manifest.js'
import { imageOf, manifestPath } from './name.js'
import { Relations } from './relations.js'
import { removalSteps } from './remove-manifest.js'

const DAY_MS = 86_400_000

export const SETTINGS: Readonly<Record<string, FormatSetting>> = {
  untagged_keep_days: {
    description: 'For how many days after their push images without a tag are kept; for ever if not chosen',
    values: { from: 1, to: 36_500 },
  },
}

export async function upkeep(repository: Repository, by: Principal): Promise<void> {
  const { untagged_keep_days: days } = repository.record.settings ?? {}
  await removeSurplus(repository, by, {
    decidedBy: (name) => imageOf(name) ?? name,
    surplus: async (name, target) => {
      const image = imageOf(name)
      if (image !== undefined) return unnamedBlobs(repository, target, { image, blobs: name })
      return days === undefined ? [] : untaggedImages(repository, target, name, Number(days))
    },
  })
}

async function untaggedImages(
  repository: Repository,
  target: PublishTarget,
  image: string,
  days: number,
): Promise<Step[]> {
  const before = daysAgo(target, days)
  const relations = await Relations.of(repository, image)
  const going = new Set<string>()
  for await (const { version, publishedAt } of repository.versions(image))
    if (publishedAt <= before && !relations.isNeeded(version))
      for (const digest of relations.goingWith(version)) going.add(digest)
  return removalSteps(repository, relations, image, going)
}

async function unnamedBlobs(
  repository: Repository,
  target: PublishTarget,
  { image, blobs }: { image: string; blobs: string },
): Promise<Step[]> {
  const before = daysAgo(target, 1)
  const unnamed = new Set<string>()
  for await (const { version, publishedAt } of repository.versions(blobs))
    if (publishedAt <= before) unnamed.add(version)
  if (unnamed.size > 0) for (const digest of (await Relations.of(repository, image)).named()) unnamed.delete(digest)
  if (unnamed.size > 0) await keepForeign(repository, image, unnamed)
  return [...unnamed].map((version): Step => ({ kind: 'remove', package: blobs, version }))
}

function daysAgo(target: PublishTarget, days: number): string {
  return new Date(Date.parse(target.now()) - days * DAY_MS).toISOString()
}

/** Manifests that older versions of Cairn recorded do not list foreign layers in their record, so the manifests themselves are searched. */
async function keepForeign(repository: Repository, image: string, unnamed: Set<string>): Promise<void> {
  for await (const { version } of repository.versions(image)) {
    const file = await repository.file(manifestPath(image, version))
    if (!file) continue
    const text = (await collect((await repository.open(file)).read(), MANIFEST_LIMIT)).toString()
    for (const digest of unnamed) if (text.includes(digest)) unnamed.delete(digest)
  }
}
