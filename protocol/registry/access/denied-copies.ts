/**
 * Some formats store one file of a package under two paths, as Helm does for its two kinds of clients. A deny on either path covers both.
 * Only a principal who is denied a part of that very package pays for the search.
 */

import type { RecordedFile } from '../../contract/records/files.js'
import type { FileRecord } from '../../contract/records/packages.js'
import type { Principal } from '../../contract/records/principal.js'
import type { RepositoryRecord } from '../../contract/records/repositories.js'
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

/** The folder with all copies of a file. */
export function folderOfCopies({ grammar, parts }: Format, file: CopiedFile): string {
  return folderOfPackage(grammar, parts?.packageOf(file.package) ?? file.package)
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
  const { areCopies } = format
  if (!areCopies) return undefined
  const name = format.parts?.packageOf(file.package) ?? file.package
  for (const holder of virtual?.members.map((member) => member.record) ?? [record]) {
    const denied = [...new Set([through, record, holder])].flatMap((one) => gate.deniedPaths(principal, 'read', one))
    if (holder.type !== 'local' || !touches(denied, folderOfCopies(format, file))) continue
    // The records are read as they are, because the principal's own view may leave the denied ones out.
    for (const recorded of format.parts?.namesOf(name) ?? [name])
      for await (const { files } of metadata.versions(holder.scope, recorded)) {
        if (pace.isDue) await pace.rest()
        const copy = files.find((one) => 'digest' in one && areCopies(one, file) && touches(denied, one.path))
        if (copy) return copy.path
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
