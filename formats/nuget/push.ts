/**
 * PUT: `nuget push`. The package streams into the store, and is published after all checks have passed. Publishing the same bytes again
 * succeeds and changes nothing. A package of symbols (.snupkg) is added to the version that it belongs to.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import type { Package } from '../../protocol/contract/records/packages.js'
import { waivable } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { boundaryOf, type FormPart, readParts } from '../../protocol/http/multipart.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { hasLostFiles } from '../../protocol/registry/kinds/lost-files.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { findPart, type PackageArchive, readArchive } from './archive.js'
import { type PackageEntry, writeEntry } from './entry.js'
import { idOf, nuspecPath, packagePath, symbolsPath } from './name.js'
import { notesAfter, readNotes, writeNotes } from './notes.js'
import { invalidNuspec, NUSPEC_LIMIT } from './nuspec.js'
import { keyOf } from './version.js'

interface ReceivedPackage {
  stored: StoredBlob
  archive: PackageArchive
  /** The spelling in records. */
  id: string
  version: string
}

const FORM_LIMITS = { parts: 20, header: 8192 }
const PACKAGE_LIMIT = 64 * 1024 ** 3
/** In characters. Clients read the entries of all versions at once. */
const MAX_ENTRY = 256 * 1024
const SYMBOLS = 'symbolspackage'

export async function push(call: RouteCall<unknown>): Promise<Reply> {
  // The package names itself, so access to it is checked after it has arrived. A client without any right to publish is refused before.
  if (call.allowedPrefixes('write').length === 0) call.requireAccess('write', '')
  const target = call.target()
  const received = await receive(call, target)
  const { packageTypes } = received.archive.nuspec.entry
  const isSymbols = packageTypes.some(({ name }) => name.toLowerCase() === SYMBOLS)
  const isNew = await (isSymbols ? addSymbols(call, target, received) : publish(call, target, received))
  return empty(isNew ? 201 : 200)
}

/** The first part of the form is the package, whatever its name is. Later parts are ignored, as the protocol demands. */
async function receive(call: RouteCall<unknown>, target: PublishTarget): Promise<ReceivedPackage> {
  const { request } = call
  let received: ReceivedPackage | undefined
  for await (const part of readParts(request.body, boundaryOf(request.headers.get('content-type')), FORM_LIMITS))
    if (received) for await (const _ of part.body);
    else received = await receivePart(call, target, part)
  if (!received) throw new RegistryError('invalid', 'The form has no package', { code: 'invalid_form' })
  return received
}

async function receivePart(call: RouteCall<unknown>, target: PublishTarget, part: FormPart): Promise<ReceivedPackage> {
  const { signal } = call.request
  const stored = await target.receive(part.body, { hashes: ['sha512'], limit: PACKAGE_LIMIT, signal })
  const archive = await readArchive(await call.repository.open({ path: 'package.nupkg', ...stored }), signal)
  const { id, version } = archive.nuspec.entry
  call.requireAccess('write', idOf(id))
  return { stored, archive, id: idOf(id), version: keyOf(version) ?? version }
}

async function publish(call: RouteCall<unknown>, target: PublishTarget, received: ReceivedPackage): Promise<boolean> {
  const { id, version, stored, archive } = received
  waivable(call.request, () => checkNamedFiles(archive))
  if (writeEntry(archive.nuspec.entry).length > MAX_ENTRY)
    throw invalidNuspec(`has texts of more than ${MAX_ENTRY} characters`)
  const path = packagePath(id, version)
  const isRepeated = await isRecorded(call, target, { path, ...stored })
  if (isRepeated && !(await hasLostFiles(target, await call.repository.version(id, version)))) return false
  const { document } = archive
  const options = { limit: NUSPEC_LIMIT, length: document.length, signal: call.request.signal }
  const files = [
    { path, ...stored },
    { path: nuspecPath(id, version), ...(await target.receive(singleChunk(document), options)) },
  ]
  const position = await changePackage(call, id, async ({ package: known }) =>
    (await isRecorded(call, target, { path, ...stored }))
      ? undefined
      : { steps: stepsFor({ id, version, files, entry: archive.nuspec.entry, known, publishedAt: target.now() }) },
  )
  return position !== undefined
}

interface Publication {
  id: string
  version: string
  files: RecordedFile[]
  entry: PackageEntry
  known: Package | undefined
  publishedAt: string
}

function stepsFor({ id, version, files, entry, known, publishedAt }: Publication): Step[] {
  const notes = notesAfter(known && readNotes(known), entry)
  return [
    { kind: 'publish', manifest: { package: id, version, files, meta: writeEntry(entry), publishedAt } },
    { kind: 'amend', package: id, version: null, meta: writeNotes(notes) },
  ]
}

async function addSymbols(
  call: RouteCall<unknown>,
  target: PublishTarget,
  { id, version, stored }: ReceivedPackage,
): Promise<boolean> {
  const file = { path: symbolsPath(id, version), ...stored }
  const position = await changePackage(call, id, async () => {
    if (!(await call.repository.version(id, version)))
      throw new RegistryError(
        'missing',
        `There is no version ${version} of ${id} here: publish the package before its symbols`,
        { code: 'version_missing' },
      )
    if (await isRecorded(call, target, file)) return undefined
    return { steps: [{ kind: 'add', package: id, version, files: [file] }] }
  })
  return position !== undefined
}

/** Throws `conflict` when other bytes have the path. Clients check the status for --skip-duplicate. */
async function isRecorded(
  { repository }: RouteCall<unknown>,
  target: PublishTarget,
  file: RecordedFile,
): Promise<boolean> {
  const present = await repository.file(file.path)
  if (!present || present.digest === file.digest) return present !== undefined
  if (target.record.redeploy) return false
  throw new RegistryError(
    'conflict',
    `${file.path.slice(file.path.lastIndexOf('/') + 1)} is here already, with other bytes; push them as another version`,
    { code: 'version_taken' },
  )
}

/** The files that the nuspec refers to must be in the package. */
function checkNamedFiles({ entries, nuspec: { files } }: PackageArchive): void {
  for (const [what, path] of Object.entries(files))
    if (path !== undefined && !findPart(entries, path))
      throw invalidNuspec(`names the ${what} ${path.slice(0, 200)}, which is not in the package`)
}
