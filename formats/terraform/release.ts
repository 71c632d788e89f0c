/**
 * What clients need to download a version. For a version that was published here, it follows from the record. For one of an upstream, it is
 * read from the .json file beside the archive (mirrored-provider.ts), which nodes and snapshots keep like any other file.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { providersOf, type Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import { type JsonObject, stringIn } from '../text/json.js'
import { archivesOf, type ProviderArchive, readEntry, type SignedSums, signedSumsIn } from './entry.js'
import { COMMON_PLATFORM, lastSegment, MOST_PLATFORMS, normalVersion } from './name.js'

export interface ProviderRelease extends SignedSums {
  /** The name of the archive in the checksums. */
  filename: string
  shasum: string
  /** The sizes and hashes of the archives by platform, from which OpenTofu 1.12 locks the `h1:` hashes of all platforms. */
  packages?: unknown
  /** The upstream has built the release again, so `sums` are right only for this archive. */
  isSuperseded?: boolean
}

export const DESCRIPTION_BYTES = 4 * 1024 * 1024

/** Throws `missing`, or the reason why the version is refused. */
export async function knownVersion(
  repository: Repository,
  asked: { name: string; version: string },
): Promise<VersionRecord> {
  const [name, version] = [asked.name.toLowerCase(), normalVersion(asked.version)]
  const found = version && (await repository.version(name, version))
  if (found) return found
  throw new RegistryError('missing', `There is no such version of ${name} in ${repository.key}`)
}

export async function providerRelease(
  repository: Repository,
  version: VersionRecord,
  archive: ProviderArchive,
): Promise<ProviderRelease | undefined> {
  const { path, sha256 } = archive
  if (sha256)
    return {
      ...readEntry(version.meta).signed,
      filename: lastSegment(path),
      shasum: sha256,
      packages: packagesOf(version),
    }
  const told = await description(repository, descriptionOf(archive))
  if (!told) return undefined
  const { filename, shasum, packages, isSuperseded } = told
  return {
    ...signedSumsIn(told),
    filename: stringIn(filename),
    shasum: stringIn(shasum),
    packages,
    isSuperseded: isSuperseded === true,
  }
}

function packagesOf(version: VersionRecord): object {
  const { contents } = readEntry(version.meta)
  const entries = archivesOf(version).map(({ platform, sha256, size }) => [
    platform,
    { hashes: [`zh:${sha256}`, contents[platform]].filter(Boolean), package_size: size },
  ])
  return Object.fromEntries(entries)
}

export function descriptionOf({ path }: ProviderArchive): string {
  return path.replace(/zip$/, 'json')
}

/** The archive whose description tells the checksums of all. */
export function leadingArchive(version: VersionRecord): ProviderArchive | undefined {
  const archives = archivesOf(version)
  return archives.find(({ platform }) => platform === COMMON_PLATFORM) ?? archives[0]
}

/** The archives with their SHA-256, as far as they are cached or the checksums name them. No archive is fetched. */
export async function archivesWithSums(repository: Repository, version: VersionRecord): Promise<ProviderArchive[]> {
  const leading = leadingArchive(version)
  const release = leading && (await providerRelease(repository, version, leading))
  const lines = release?.sums.matchAll(/^([0-9a-f]{64}) [ *](\S+)/gm) ?? []
  const sums = new Map([...lines].map(([, sha256, name]) => [name, sha256]))
  const stored = await repository.files({ prefix: `${version.package}/${version.version}/`, limit: 2 * MOST_PLATFORMS })
  const isFixed = !(await providersOf(repository, version.package)).some(({ record }) => record.redeploy)
  const archives = archivesOf(version).map(async (archive) => {
    const name = release?.filename.replace(`_${leading?.platform}.`, `_${archive.platform}.`)
    const isNamed = archive.path === leading?.path || (name !== release?.filename && !release?.isSuperseded)
    const cached = isFixed ? stored.find(({ path }) => path === archive.path) : undefined
    const sha256 = archive.sha256 ?? cached?.digest ?? (isNamed ? sums.get(name) : undefined)
    return { ...archive, sha256: sha256 ?? (await describedSum(repository, version, archive)) }
  })
  return Promise.all(archives)
}

/** The stored checksums lack a platform that the upstream has added later. A failure must not affect the other platforms. */
async function describedSum(
  repository: Repository,
  version: VersionRecord,
  archive: ProviderArchive,
): Promise<string | undefined> {
  try {
    return (await providerRelease(repository, version, archive))?.shasum
  } catch (error) {
    if (error instanceof RegistryError) return undefined
    throw error
  }
}

export async function description(repository: Repository, path: string): Promise<JsonObject | undefined> {
  const file = await repository.file(path)
  return file && fieldsIn((await collect((await repository.open(file)).read(), DESCRIPTION_BYTES)).toString())
}
