/** The builds of a snapshot version, in order, and the newest build that has a given file. */

import type { Manifest, VersionRecord } from '../../protocol/contract/records/packages.js'
import { isAttachment } from '../../protocol/format/attachment.js'
import type { Repository } from '../../protocol/format/repository.js'
import { announced } from './announced.js'
import { type MavenEntry, readEntry } from './entry.js'
import { type ArtifactPath, artifactAt, type Build, buildOf, isSnapshot, pathInBuild } from './layout.js'

export interface SnapshotBuild {
  version: VersionRecord
  build: Build
  entry: MavenEntry
}

/** Newest first. */
export async function buildsOf(repository: Repository, name: string, base: string): Promise<SnapshotBuild[]> {
  return (await allBuilds(repository, name)).get(base) ?? []
}

/** Builds by snapshot version, newest first. */
export async function allBuilds(repository: Repository, name: string): Promise<Map<string, SnapshotBuild[]>> {
  const all = new Map<string, SnapshotBuild[]>()
  for await (const version of repository.versions(name)) {
    const [entry, build] = [readEntry(version.meta), buildOf(version.version)]
    if (!entry || !build || !isSnapshot(entry.base)) continue
    const builds = all.get(entry.base)
    if (builds) builds.push({ version, build, entry })
    else all.set(entry.base, [{ version, build, entry }])
  }
  for (const builds of all.values()) sortNewestFirst(builds)
  return all
}

/**
 * Resolves a path without a build to the file in the newest build that has it. A build that is still being deployed is only visible to the
 * client that sends it (`alsoHidden`).
 */
export async function newestPath(
  repository: Repository,
  asked: ArtifactPath,
  { alsoHidden = false } = {},
): Promise<string | undefined> {
  const builds = await buildsOf(repository, asked.package, asked.base)
  for (const { version } of alsoHidden ? builds : announced(builds)) {
    const path = pathInBuild(asked, version.version)
    if (version.files.some((file) => file.path === path)) return path
  }
  return undefined
}

/** The part of each file name after the version. */
export function fileSuffixes(version: Manifest): string[] {
  return version.files.flatMap(({ path }) => artifactAt(path)?.rest ?? [])
}

/** Clients look for releases and for snapshots apart, and take each file of a snapshot from the newest build that has it. */
export function places(version: Manifest): string[] {
  if (!isSnapshot(readEntry(version.meta)?.base ?? version.version)) return ['release']
  return fileSuffixes({ ...version, files: version.files.filter((file) => !isAttachment(file)) })
}

/**
 * Maven dates a build by the client's clock, and gives it the number after that of the newest build. A build that was deployed after the
 * newest one and continues its numbers therefore succeeds it, even with an earlier date.
 */
function sortNewestFirst(builds: SnapshotBuild[]): void {
  builds.sort((a, b) => -compareBuilds(a.build, b.build))
  const lastWithNumber = new Map<number, SnapshotBuild>()
  for (const one of builds)
    if (one.version.first > (lastWithNumber.get(one.build.number)?.version.first ?? -1))
      lastWithNumber.set(one.build.number, one)
  const successors = new Set<SnapshotBuild>()
  for (let newest = builds[0]; newest;) {
    const next = lastWithNumber.get(newest.build.number + 1)
    if (!next || next.version.publishedAt <= newest.version.publishedAt) break
    successors.add(next)
    newest = next
  }
  if (successors.size === 0) return
  const ordered = [...[...successors].reverse(), ...builds.filter((one) => !successors.has(one))]
  for (const [at, one] of ordered.entries()) builds[at] = one
}

function compareBuilds(a: Build, b: Build): number {
  return a.timestamp === b.timestamp ? a.number - b.number : a.timestamp < b.timestamp ? -1 : 1
}
