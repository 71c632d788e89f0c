/** Finds the versions that the files of a transfer belong to, with their parts and signatures, and gives plain files their new paths. */

import { isIndexSet, keyText, type VersionRecord } from '../../../protocol/contract/records/packages.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import { noFile } from '../../../protocol/registry/access/visible-files.js'
import { recordedFiles } from '../../../protocol/registry/retention/retention.js'
import type { TransferRequest } from '../../../protocol/rest/shapes/transfer.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { isAdmitted } from '../../packages/admission/versions.js'
import { releasedVersion, sourceVersion } from './contents.js'
import type { ReleaseContext } from './context.js'
import type { FixedEntries } from './index-entries.js'
import type { RepositoryChange } from './package-change.js'
import type { StageRepository, TaggedRecord } from './stage-repository.js'

export interface TransferEnds {
  source: StageRepository
  target: StageRepository
}

export interface TransferredVersion {
  /** The version as the source has it. */
  record: VersionRecord
  /** The version, its parts and its signatures, as the source has them. */
  leaving: TaggedRecord[]
  /** The same, as the target gets them. */
  arriving: TaggedRecord[]
  /** The source's package before the version was read. */
  lock: RepositoryChange['locks'][number]
  problems: string[]
}

type TransferredFile = TransferRequest['files'][number]

const AS_THEY_ARE: FixedEntries = { asReleased: (_, record) => record, hasChanged: () => false }

/** Throws unless the principal may read all files where they are, and publish them where they go. */
export async function transferredVersions(
  context: ReleaseContext,
  ends: TransferEnds,
  { files, move }: TransferRequest,
  principal: Principal,
): Promise<TransferredVersion[]> {
  const { source, target } = ends
  for (const { path, to_path = path } of files) {
    context.rights.require(principal, 'read', source.record, [path])
    context.rights.require(principal, 'write', target.record, [to_path])
  }
  refuseOverlaps(ends, files)
  const versions = new Map<string, TransferredVersion>()
  let part: string | undefined
  for (const named of files) {
    const file = await source.recorded.file(named.path)
    if (!file) {
      if (!(move && (await wasMoved(context, ends, named)))) throw noFile(source.record.key, named.path)
    } else if (isAdmitted(source.format, file)) {
      const known = versions.get(keyText(file))
      versions.set(keyText(file), known ?? (await readVersion(ends, file, named)))
      // The target writes indexes of its own.
    } else if (!isIndexSet(file.package)) part = file.path
  }
  if (part !== undefined && versions.size === 0)
    throw new RegistryError(
      'invalid',
      `${part} is only a part of a version. Name the version's main file, and its parts come along`,
    )
  for (const { leaving, arriving } of versions.values()) {
    context.rights.require(principal, 'read', source.record, pathsIn(leaving))
    context.rights.require(principal, 'write', target.record, pathsIn(arriving))
  }
  return [...versions.values()]
}

export function pathsIn(records: readonly TaggedRecord[]): string[] {
  return records.flatMap(({ record }) => recordedFiles(record).map(({ path }) => path))
}

/** Only one of two files would arrive at a path, and a move would remove a file that has just arrived. */
function refuseOverlaps({ source, target }: TransferEnds, files: readonly TransferredFile[]): void {
  const taken = new Set(source.record.scope === target.record.scope ? files.map(({ path }) => path) : [])
  const named = new Set<string>()
  for (const { path, to_path = path } of files) {
    if (to_path !== path && !source.format.promotion?.checkPath)
      throw new RegistryError(
        'invalid',
        `Files of the format ${source.format.name} keep their paths, so ${path} cannot become ${to_path}`,
      )
    if (taken.has(to_path) || named.has(path))
      throw new RegistryError(
        'invalid',
        `${named.has(path) ? path : to_path} occurs twice among the sources and the targets`,
      )
    taken.add(to_path)
    named.add(path)
  }
}

/** Clients repeat requests, and move the files of one version one by one. */
async function wasMoved(
  { metadata }: ReleaseContext,
  { source, target }: TransferEnds,
  { path, to_path = path }: TransferredFile,
): Promise<boolean> {
  const removed = await metadata.removed(source.record.scope, path)
  return removed !== undefined && removed.digest === (await target.recorded.file(to_path))?.digest
}

async function readVersion(
  { source }: TransferEnds,
  key: { package: string; version: string },
  { path, to_path = path }: TransferredFile,
): Promise<TransferredVersion> {
  const lock = { package: key.package, last: (await source.recorded.package(key.package))?.last ?? 0 }
  const record = await source.version(key)
  if (!record) throw noFile(source.record.key, path)
  const { records, problems } = await sourceVersion(source, await releasedVersion(source, record), AS_THEY_ARE)
  if (to_path === path) return { record, leaving: records, arriving: records, lock, problems }
  source.format.promotion?.checkPath?.(to_path)
  if (pathsIn(records).length > 1)
    throw new RegistryError('invalid', `${path} has attached files, such as an SBOM, so it must keep its path`)
  const files = record.files.map((file) => ({ ...file, path: to_path }))
  const arriving = [{ record: { ...record, package: to_path, files }, tags: [] }]
  return { record, leaving: records, arriving, lock, problems }
}
