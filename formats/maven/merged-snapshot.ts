/**
 * The metadata of a snapshot that several upstreams of a virtual repository have. It is merged as Maven merges that of several repositories:
 * each combination of classifier and extension gets its newest build.
 */

import type { Repository } from '../../protocol/format/repository.js'
import { isOutage } from '../../protocol/registry/kinds/checks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { metadataFolder, packageAt, snapshotAt } from './layout.js'
import { coordinates, element, type MetadataDocument, optional, renderDocument } from './metadata.js'
import { readSnapshotMetadata, type SnapshotFile, type SnapshotMetadata } from './snapshot-metadata.reader.js'

/** undefined: the path is that of no such metadata, the remote members are not merged, or fewer than two of them have the snapshot. */
export async function mergedSnapshot(repository: Repository, path: string): Promise<MetadataDocument | undefined> {
  const snapshot = repository.record.mergesUpstreams ? snapshotAt(metadataFolder(path) ?? '') : undefined
  const remote = repository.virtual?.members.filter(({ record }) => record.type === 'remote') ?? []
  // The virtual repository decides first whether upstreams may be asked about the name.
  if (!snapshot || remote.length < 2 || !(await repository.file(path))) return undefined
  const found = await Promise.all(remote.map((member) => metadataIn(member, path).catch(ignoreUnusable)))
  // The sort is stable, so the first member wins among equals.
  const all = found.filter((one) => one !== undefined).sort(newestFirst)
  const [newest] = all
  if (!newest || all.length < 2) return undefined
  // Maven prefers any row to the newest build, so older rows would hide a build whose upstream lists no files.
  const files = newest.files.length === 0 ? [] : all.flatMap((one) => one.files).sort(newestFirst)
  const rows = new Map<string, string>()
  for (const file of files) {
    const kind = `${file.classifier}:${file.extension}`
    if (!rows.has(kind)) rows.set(kind, rowOf(file))
  }
  const versioning = [
    `<snapshot>${optional('timestamp', newest.timestamp)}${optional('buildNumber', newest.buildNumber)}</snapshot>`,
    optional('lastUpdated', newest.updated || undefined),
    rows.size === 0 ? '' : `<snapshotVersions>${[...rows.values()].join('')}</snapshotVersions>`,
  ].join('')
  const name = coordinates(packageAt(snapshot.folder))
  const modified =
    all
      .map(({ fetchedAt }) => fetchedAt)
      .sort()
      .at(-1) ?? newest.fetchedAt
  return renderDocument([name, element('version', snapshot.base), `<versioning>${versioning}</versioning>`], {
    modified,
  })
}

async function metadataIn(
  member: Repository,
  path: string,
): Promise<(SnapshotMetadata & { fetchedAt: string }) | undefined> {
  const file = await member.file(path)
  if (!file) return undefined
  const metadata = await readSnapshotMetadata((await member.open(file)).read(), undefined, { client: 'upstreams' })
  return { ...metadata, fetchedAt: file.publishedAt }
}

/** A member that fails, or whose rules refuse the snapshot, is left out as it would be without merging. */
function ignoreUnusable(error: unknown): undefined {
  const isRefused = error instanceof RegistryError && ['forbidden', 'invalid', 'too_large'].includes(error.kind)
  if (!isRefused && !isOutage(error)) throw error
}

function newestFirst(a: { updated: string }, b: { updated: string }): number {
  return a.updated > b.updated ? -1 : Number(a.updated < b.updated)
}

function rowOf({ classifier, extension, value, updated }: SnapshotFile): string {
  const kind = `${optional('classifier', classifier || undefined)}${element('extension', extension)}`
  return `<snapshotVersion>${kind}${element('value', value)}${element('updated', updated)}</snapshotVersion>`
}
