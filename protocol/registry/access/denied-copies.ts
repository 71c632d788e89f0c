/**
 * Some formats store one file of a package under two paths, as Helm does for its two kinds of clients. A deny on either path covers both.
 * Only a principal who is denied a part of that very package pays for the search. Likewise, a deny on the file of a download site covers the
 * paths that the site redirects to it.
 */

import type { RecordedFile } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
import { siteOf } from '../../format/download-site.js'
import type { Format } from '../../format/format.js'
import type { Repository } from '../../format/repository.js'
import { pace } from '../../runtime/reading/pace.js'
import type { Metadata } from '../../stores/metadata/metadata.js'
import { folderOfPackage, touches } from './denied-files.js'
import type { Gate } from './gate.js'
import { hidesLoosePart } from './loose-parts.js'

export interface CopyParts {
  gate: Gate
  metadata: Pick<Metadata, 'versions'>
}

type FileHolder = Pick<Repository, 'record' | 'virtual'>
type CopiedFile = RecordedFile & Pick<FileRecord, 'package'>

export function mayHaveCopies({ areCopies, upstream }: Format): boolean {
  return areCopies !== undefined || upstream?.site !== undefined
}

/** The path that covers a file of the holder and all its copies. */
export function pathOfCopies(format: Format, holder: RepositoryRecord, file: CopiedFile): string {
  if (siteOf(holder, format.upstream)?.isDescribed) return ''
  const name = format.parts?.packageOf(file.package) ?? file.package
  return format.areCopies ? folderOfPackage(format.grammar, name) : file.path
}

/** Whether a file that is arriving may turn out to be a denied one, so that the principal must wait for its record. */
export function mayBeDeniedCopy(
  gate: Gate,
  format: Format,
  principal: Principal,
  { record, virtual }: FileHolder,
): boolean {
  if (!format.upstream?.site) return false
  const records = [record, ...(virtual?.members.map((member) => member.record) ?? [])]
  const hasOriginals = records.some((one) => siteOf(one, format.upstream)?.isDescribed)
  return hasOriginals && records.some((one) => gate.deniedPaths(principal, 'read', one).length > 0)
}

/** The path of a copy of the file that the principal is denied; undefined: there is none. `through`: a further repository whose denies count. */
export async function deniedCopyOf(
  { gate, metadata }: CopyParts,
  format: Format,
  principal: Principal,
  { record, virtual }: FileHolder,
  file: CopiedFile,
  through: RepositoryRecord = record,
): Promise<string | undefined> {
  if (!mayHaveCopies(format)) return undefined
  const name = format.parts?.packageOf(file.package) ?? file.package
  for (const holder of virtual?.members.map((member) => member.record) ?? [record]) {
    const denied = [...new Set([through, record, holder])].flatMap((one) => gate.deniedPaths(principal, 'read', one))
    if (denied.length === 0 || !touches(denied, pathOfCopies(format, holder, file))) continue
    const site = siteOf(holder, format.upstream)
    if (!site && !(format.areCopies && holder.type === 'local')) continue
    // The records are read as they are, because the principal's own view may leave the denied ones out.
    for (const recorded of format.parts?.namesOf(name) ?? [name])
      for await (const { files, meta } of metadata.versions(holder.scope, recorded)) {
        if (pace.isDue) await pace.rest()
        const copy = files
          .filter((one) => 'digest' in one && (site ? one.digest === file.digest : format.areCopies?.(one, file)))
          .flatMap((one) => (site ? (site.originalPath(meta) ?? []) : one.path))
          .find((path) => touches(denied, path))
        if (copy !== undefined) return copy
      }
  }
  return undefined
}

/** Whether the principal does not get the bytes of a file although the gate allows its path. */
export async function withholdsBytes(
  parts: CopyParts & { formats: readonly Format[] },
  principal: Principal,
  repository: Repository,
  file: FileRecord,
  through?: RepositoryRecord,
): Promise<boolean> {
  const format = parts.formats.find(({ name }) => name === repository.record.format)
  const copy = format && (await deniedCopyOf(parts, format, principal, repository, file, through))
  return copy !== undefined || hidesLoosePart(parts, principal, repository, file)
}
