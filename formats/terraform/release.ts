/**
 * What clients need to download a version. For a version that was published here, it follows from the record. For one of an upstream, it is
 * read from the .json file beside the archive (upstream.ts), which nodes and snapshots keep like any other file.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { fieldsIn } from '../text/facts.js'
import { type JsonObject, stringIn } from '../text/json.js'
import { archivesOf, type ProviderArchive, readEntry, type SignedSums, signedSumsIn } from './entry.js'
import { COMMON_PLATFORM, lastSegment, normalVersion } from './name.js'

export interface ProviderRelease extends SignedSums {
  /** The name of the archive in the checksums. */
  filename: string
  shasum: string
}

const DESCRIPTION_BYTES = 4 * 1024 * 1024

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
  { meta }: VersionRecord,
  archive: ProviderArchive,
): Promise<ProviderRelease | undefined> {
  if (archive.sha256) return { ...readEntry(meta).signed, filename: lastSegment(archive.path), shasum: archive.sha256 }
  const told = await description(repository, descriptionOf(archive))
  return told && { ...signedSumsIn(told), filename: stringIn(told.filename), shasum: stringIn(told.shasum) }
}

export function descriptionOf({ path }: ProviderArchive): string {
  return path.replace(/zip$/, 'json')
}

/** The archive whose description tells the checksums of all. */
export function leadingArchive(version: VersionRecord): ProviderArchive | undefined {
  const archives = archivesOf(version)
  return archives.find(({ platform }) => platform === COMMON_PLATFORM) ?? archives[0]
}

/** The archives with their SHA-256, as far as the checksums name them. No archive is fetched. */
export async function archivesWithSums(repository: Repository, version: VersionRecord): Promise<ProviderArchive[]> {
  const leading = leadingArchive(version)
  const release = leading && (await providerRelease(repository, version, leading))
  const lines = release?.sums.matchAll(/^([0-9a-f]{64}) [ *](\S+)/gm) ?? []
  const sums = new Map([...lines].map(([, sha256, name]) => [name, sha256]))
  const archives = archivesOf(version).map(async (archive) => {
    const name = release?.filename.replace(`_${leading?.platform}.`, `_${archive.platform}.`)
    const isNamed = archive.path === leading?.path || name !== release?.filename
    const sha256 = archive.sha256 ?? (isNamed ? sums.get(name) : undefined)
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
