/**
 * The description of a mirrored version: what the upstream's document about it says now. It is fetched when a client asks for the version,
 * and is kept as a file beside the archive, so rules, nodes and snapshots treat it like any other file of the version. It follows the
 * upstream, because signatures are added and replaced without a sign in the list of versions.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { providersOf, type Repository } from '../../protocol/format/repository.js'
import { hasReviews } from '../../protocol/registry/rules/review.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { readEntry } from './entry.js'
import { descriptionPath } from './names.js'

const MOST_BYTES = 1024 * 1024

/** The entry of a version. That of the listing stands in for a description which cannot be had. Throws the reason if neither is there. */
export async function currentEntry(repository: Repository, record: VersionRecord): Promise<string> {
  const { package: name, version, meta, files } = record
  if (files.some((file) => 'digest' in file)) return meta
  const listed = readEntry(meta).mirrored
  if (listed && (await keepsListedEntries(repository, name))) return meta
  try {
    const file = await repository.file(descriptionPath(name, version))
    const described = file ? String(await collect((await repository.open(file)).read(), MOST_BYTES)) : meta
    if (!listed || !file) return described
    // Only the listing can announce another archive, since that is where it is compared with the cached one.
    const entry = readEntry(described)
    return entry.mirrored?.sha256 === listed.sha256 ? JSON.stringify({ ...entry, mirrored: listed }) : meta
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind === 'forbidden') throw error
    if (listed) return meta
    // The client would retry after a 502, and then fail on an empty entry in its own cache instead of printing this sentence.
    throw new RegistryError('unavailable', `${undescribed(record)}. ${error.message}`, { cause: error })
  }
}

export function undescribed({ package: name, version }: VersionRecord): string {
  return `The upstream lists ${name} ${version}, but has failed to describe it`
}

/** Reviewers and validators must get the archive first, and an upstream that is away must not delay the client. */
async function keepsListedEntries(repository: Repository, name: string): Promise<boolean> {
  if (repository.upstream?.freshness(name)?.stale) return true
  return (await providersOf(repository, name)).some(({ record }) => hasReviews(record) || record.snapshot)
}
