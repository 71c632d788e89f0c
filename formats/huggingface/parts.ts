/** A commit consists of blobs that it shares with others. They are judged, promoted and restored with it, and removed with their last commit. */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { FileRecord, Manifest } from '../../protocol/contract/records/packages.js'
import type { Principal } from '../../protocol/contract/records/principal.js'
import type { NamedPart } from '../../protocol/format/composition.js'
import type { Format } from '../../protocol/format/format.js'
import type { PromotionSupport } from '../../protocol/format/promotion.js'
import type { PackageRecords, Repository } from '../../protocol/format/repository.js'
import type { KeepRecord, RetainablePackage } from '../../protocol/format/retainable.js'
import { removeSurplus } from '../../protocol/registry/kinds/surplus.js'
import { eachVersion } from '../../protocol/registry/retention/retention.js'
import { DAY_MS } from '../../protocol/registry/rules/minimum-age.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pace } from '../../protocol/runtime/reading/pace.js'
import { decodeEntry, entryIn } from './entry.js'
import { blobPath, blobsOf, modelOf } from './name.js'
import { gitTagsOf } from './notes.js'
import { blobId } from './tree-file.js'

export const parts: NonNullable<Format['parts']> = {
  packageOf: modelOf,
  namesOf: (name) => [name, blobsOf(name)],
  composition: {
    linksOf({ meta }) {
      const entry = decodeEntry(meta)
      return {
        contains: [],
        uses: entry.files.blobIds(),
        parent: entry.log?.parent,
        subject: undefined,
        isUsable: true,
      }
    },
    subjectOf: () => undefined,
    treeOf: (commit) => [...lazyTreeOf(commit)],
    lazyTreeOf,
  },
}

function* lazyTreeOf(commit: Manifest): Generator<NamedPart, void, undefined> {
  for (const file of entryIn(commit).files)
    yield { name: file.path, path: blobPath(commit.package, blobId(file)), size: file.size }
}

export const promotion: PromotionSupport = {
  async relations(repository, name) {
    const used = new Map<string, string[]>()
    for await (const { commit, blobs } of commitsOf(repository, name)) used.set(commit, blobs)
    return (commit) => ({ needs: (used.get(commit) ?? []).map((version) => ({ package: blobsOf(name), version })) })
  },
}

export async function retainable(
  repository: PackageRecords,
  name: string,
  keep?: KeepRecord,
): Promise<RetainablePackage | undefined> {
  if (modelOf(name) !== name) return undefined
  const { versions } = await eachVersion(repository, name, {}, keep)
  const needsOf = (commit: string) => async (held: PackageRecords) => {
    const record = await held.version(name, commit)
    return record ? (await entryIn(record).files.distinctBlobIds()).map((id) => blobPath(name, id)) : []
  }
  return {
    versions: versions.map((one) => ({ ...one, needs: needsOf(one.record.version) })),
    removal: (chosen) => removal(repository, name, [...chosen]),
  }
}

export async function removedWith(repository: PackageRecords, { package: name, version }: FileRecord): Promise<Step[]> {
  if (modelOf(name) === name) {
    const blobs = (await removal(repository, name, [version])).get(version)?.slice(1) ?? []
    return [...(await rewinding(repository, name, version)), ...blobs]
  }
  for await (const { commit, blobs } of commitsOf(repository, modelOf(name)))
    if (blobs.includes(version))
      throw new RegistryError('conflict', `The commit ${commit} needs this file; remove that first`)
  return []
}

export async function restoredWith(repository: Repository, file: FileRecord): Promise<Step[]> {
  const { package: name } = file
  if (modelOf(name) !== name) return []
  const steps: Step[] = []
  for (const version of await blobsIn((await collect((await repository.open(file)).read(), file.size)).toString()))
    if (await repository.target?.restorable(blobPath(name, version)))
      steps.push({ kind: 'restore', package: blobsOf(name), version })
  return steps
}

/** Removes the blobs of uploads that have not led to a commit within a day. */
export function upkeep(repository: Repository, by: Principal): Promise<void> {
  return removeSurplus(repository, by, {
    decidedBy: modelOf,
    async surplus(name, target) {
      if (modelOf(name) === name) return []
      const latestMs = Date.parse(target.now()) - DAY_MS
      const unused = new Set<string>()
      for await (const { version, publishedAt } of repository.versions(name))
        if (Date.parse(publishedAt) <= latestMs) unused.add(version)
      for await (const { blobs } of commitsOf(repository, modelOf(name))) for (const id of blobs) unused.delete(id)
      return [...unused].map((version) => ({ kind: 'remove', package: name, version }))
    },
  })
}

/** Moves the branches at a commit back to its parent, if that still exists. Commits that reviewers have not let through are skipped. */
async function rewinding(repository: PackageRecords, name: string, commit: string): Promise<Step[]> {
  const parents = new Map<string, string | undefined>()
  const unapproved = new Set<string>()
  for await (const { version, meta, review } of repository.versions(name)) {
    if (pace.isDue) await pace.rest()
    parents.set(version, decodeEntry(meta).log?.parent)
    if (review?.state === 'held' || review?.state === 'rejected') unapproved.add(version)
  }
  let version = parents.get(commit) ?? ''
  while (unapproved.delete(version)) version = parents.get(version) ?? ''
  if (!parents.has(version)) return []
  const gitTags = gitTagsOf(await repository.package(name))
  return Object.entries(await repository.tags(name))
    .filter(([tag, id]) => id === commit && !gitTags.includes(tag))
    .map(([tag]) => ({ kind: 'tag', package: name, tag, version }))
}

/** The steps for each commit, its own first. Later commits may stay after all, so a blob goes with the last one that needs it. */
async function removal(
  repository: PackageRecords,
  name: string,
  chosen: readonly string[],
): Promise<Map<string, Step[]>> {
  const turns = new Map(chosen.map((commit, turn) => [commit, turn]))
  const lastTurns = new Map<string, number>()
  for await (const { commit, blobs } of commitsOf(repository, name))
    for (const id of blobs)
      lastTurns.set(id, Math.max(lastTurns.get(id) ?? 0, turns.get(commit) ?? Number.POSITIVE_INFINITY))
  const steps = new Map<string, Step[]>(
    chosen.map((version) => [version, [{ kind: 'remove', package: name, version }]]),
  )
  for await (const { version } of repository.versions(blobsOf(name))) {
    const last = chosen[lastTurns.get(version) ?? -1]
    if (last !== undefined) steps.get(last)?.push({ kind: 'remove', package: blobsOf(name), version })
  }
  return steps
}

async function* commitsOf(
  repository: PackageRecords,
  name: string,
): AsyncIterable<{ commit: string; blobs: string[] }> {
  for await (const { version, meta } of repository.versions(name)) {
    if (pace.isDue) await pace.rest()
    yield { commit: version, blobs: await blobsIn(meta) }
  }
}

function blobsIn(meta: string): Promise<string[]> {
  return decodeEntry(meta).files.distinctBlobIds()
}
