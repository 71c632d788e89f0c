/**
 * Records an upload. A version consists of several files, and each is visible at once: the first file publishes the version, and the others
 * are added to it.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { VersionFacts } from '../../protocol/format/facts.js'
import { waivableReading } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { encodeFacts } from '../text/facts.js'
import { type FileNote, readEntry, writeEntry } from './entry.js'
import type { PythonDistribution } from './filename.js'
import { refuseOtherSpelling } from './spellings.js'

export interface Publication {
  distribution: PythonDistribution
  /** The distribution first, then the files that belong to it. */
  files: RecordedFile[]
  note: Omit<FileNote, 'uploaded'>
  about: VersionFacts
}

/** Returns false when the same bytes were already published. Throws `conflict` when other bytes were. */
export async function publish(
  call: RouteCall<unknown>,
  target: PublishTarget,
  publication: Publication,
): Promise<boolean> {
  const { name, version } = publication.distribution
  const position = await changePackage(call, name, async () => {
    if (await isPublished(call, target, publication)) return undefined
    const known = await call.repository.version(name, version)
    if (!known) await waivableReading(call.request, refuseOtherSpelling(call, publication.distribution))
    return { steps: stepsFor(publication, known, target.now()) }
  })
  return position !== undefined
}

/** twine --skip-existing checks the status code; other clients look for the words "File already exists". */
export function fileExists(path: string): RegistryError {
  return new RegistryError(
    'conflict',
    `File already exists: ${path.slice(path.lastIndexOf('/') + 1)}, with other bytes; publish them under another version`,
    { code: 'path_taken' },
  )
}

async function isPublished(
  { repository }: RouteCall<unknown>,
  target: PublishTarget,
  { files }: Publication,
): Promise<boolean> {
  const [file] = files
  const present = file && (await repository.file(file.path))
  if (!present) return false
  if (present.digest === file.digest) return true
  if (target.record.redeploy) return false
  throw fileExists(present.path)
}

function stepsFor(
  { distribution, files, note, about }: Publication,
  known: VersionRecord | undefined,
  now: string,
): Step[] {
  const { name, version, file } = distribution
  const before = known ? readEntry(known.meta) : { files: {} }
  const notes = { ...before.files, [file]: { uploaded: now, ...note } }
  const meta = writeEntry({ ...before, files: notes, ...encodeFacts(about) })
  if (!known) {
    const manifest = { package: name, version, files, meta, publishedAt: now }
    return [{ kind: 'publish', manifest }]
  }
  return [
    { kind: 'add', package: name, version, files },
    { kind: 'amend', package: name, version, meta },
  ]
}
