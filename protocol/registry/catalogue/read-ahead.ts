/**
 * Reads many packages of a local repository with two scans, instead of asking several questions about each. This makes the catalogue of an
 * existing registry many times faster.
 */

import type { Package, VersionRecord } from '../../contract/records/packages.js'
import type { PackageRecords, Repository } from '../../format/repository.js'
import { byBytes } from '../../runtime/byte-order.js'
import type { Metadata } from '../../stores/metadata/metadata.js'

/** Limit for the versions in memory, and for the tags. Packages beyond it are read one by one. */
const MOST = 20_000
/** Limit for the entries of these versions. */
const MOST_CHARACTERS = 32 * 1024 * 1024

/** Returns the records of the repository, those of one page from memory. `after`: the name before the first of them, if there is one. */
export async function readAhead(
  repository: Repository,
  metadata: Pick<Metadata, 'allVersions' | 'allTags'>,
  page: readonly Package[],
  after?: string,
): Promise<PackageRecords> {
  const { scope } = repository.record
  const packages = new Map(page.map((entry) => [entry.name, { entry, versions: [] as VersionRecord[] }]))
  const through = page.at(-1)?.name ?? ''
  const dropFrom = (name: string) => {
    for (const one of packages.keys()) if (byBytes(one, name) >= 0) packages.delete(one)
  }
  const live = new Set<string>()
  let count = 0
  let characters = 0
  for await (const version of metadata.allVersions(scope, after)) {
    if (byBytes(version.package, through) > 0) break
    characters += version.meta.length
    if (count++ === MOST || characters > MOST_CHARACTERS) {
      dropFrom(version.package)
      break
    }
    packages.get(version.package)?.versions.push(version)
    live.add(`${version.package}\0${version.version}`)
  }
  const tags = new Map([...packages.keys()].map((name) => [name, {} as Record<string, string>]))
  count = 0
  for await (const { package: name, tag, version } of metadata.allTags(scope, after)) {
    if (byBytes(name, through) > 0) break
    if (count++ === MOST) {
      dropFrom(name)
      break
    }
    // The tag of a removed version is kept for a restore, but not shown.
    const isShown = live.has(`${name}\0${version}`)
    const own = tags.get(name)
    if (isShown && own) own[tag] = version
  }
  return {
    package: async (name) => packages.get(name)?.entry ?? repository.package(name),
    tags: async (name) => (packages.has(name) ? tags.get(name) : undefined) ?? repository.tags(name),
    versions: (name) => {
      const found = packages.get(name)
      return found ? inOrder(found.versions) : repository.versions(name)
    },
    version: (name, version) => repository.version(name, version),
  }
}

async function* inOrder(versions: VersionRecord[]): AsyncIterable<VersionRecord> {
  yield* versions.sort((a, b) => a.first - b.first)
}
