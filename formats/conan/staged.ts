/**
 * Files that wait for the manifest of their revision. They are recorded, so that they survive a restart, but nobody is offered them. Those
 * whose manifest does not come are removed after a day (upkeep.ts).
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { kindOf } from './archive.js'
import { EMPTY_ENTRY } from './entry.js'
import { type Revision, revisionFolder, uploadsOf, versionOf } from './reference.js'

/** In hexadecimal digits. */
const DIGEST_LENGTH = 64

type Writer = Pick<RouteCall<unknown>, 'repository' | 'principal' | 'target'>

/** Replaces a file of the same name, and an archive of the same kind, which an interrupted upload may have left. */
export async function stage(call: Writer, revision: Revision, file: string, stored: StoredBlob): Promise<void> {
  const [name, version] = [uploadsOf(revision.reference), versionOf(revision)]
  const path = `${uploadFolder(revision)}${stored.digest}/${file}`
  const { digest, size, root, hashes } = stored
  const files = [{ path, digest, size, root, hashes }]
  await changePackage(call, name, async () => {
    const before = await call.repository.version(name, version)
    if (!before) {
      const manifest = { package: name, version, files, meta: EMPTY_ENTRY, publishedAt: call.target().now() }
      return { steps: [{ kind: 'publish', manifest }] }
    }
    if (before.files.some((known) => known.path === path)) return undefined
    const replaced = filesIn(revision, before).filter((known) => isSameKind(known.name, file))
    const steps = replaced.map((known): Step => ({ kind: 'withdraw', package: name, version, path: known.file.path }))
    return { steps: [{ kind: 'add', package: name, version, files }, ...steps] }
  })
}

export interface StagedFile {
  /** Path inside the revision. */
  name: string
  file: RecordedFile
}

export async function stagedFiles(repository: Repository, revision: Revision): Promise<StagedFile[]> {
  const found = await repository.version(uploadsOf(revision.reference), versionOf(revision))
  return found ? filesIn(revision, found) : []
}

function filesIn(revision: Revision, { files }: VersionRecord): StagedFile[] {
  const start = uploadFolder(revision).length + DIGEST_LENGTH + 1
  return files.flatMap((file) => ('offered' in file ? [] : [{ name: file.path.slice(start), file }]))
}

export function isSameKind(one: string, other: string): boolean {
  return one === other || (kindOf(one) !== undefined && kindOf(one) === kindOf(other))
}

function uploadFolder(revision: Revision): string {
  return `${revisionFolder(revision)}/uploads/`
}
