/**
 * POST / or /legacy/: uploads one wheel or source archive, as twine, uv, poetry, flit, hatch and pdm do. The file streams into the store
 * while it arrives, wherever it is in the form. It is published after all checks have passed.
 */

import type { RecordedFile, StoredBlob } from '../../protocol/contract/records/files.js'
import { waivable, waivableReading } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { FormPart } from '../../protocol/http/multipart.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { type Reply, text } from '../../protocol/http/reply.js'
import { hashed, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { type FormFields, readForm, single } from '../text/form.js'
import { quoted } from '../text/quoted.js'
import { parseAttestations } from './attestations.js'
import { readCoreMetadata } from './core-metadata.reader.js'
import { checkDigests, watchBlake2 } from './digests.js'
import { factsOfMetadata } from './facts.js'
import { type PythonDistribution, parseFilename } from './filename.js'
import { checkMetadata, METADATA_LIMIT, requiresPython } from './metadata.js'
import { metadataPath, normalName, provenancePath } from './name.js'
import { fileExists, publish } from './publish.js'
import { SourceInspection } from './sdist.js'
import { normalVersion } from './version.js'
import { readZipMetadata } from './wheel.js'

const LIMITS = { parts: 5000, header: 8192, fields: 16 * 1024 * 1024 }
const FILE_LIMIT = 64 * 1024 ** 3

export async function upload(call: RouteCall<unknown>): Promise<Reply> {
  // The form names the project, so access to it is checked later. A client without any right to publish is refused before the body is read,
  // and so is one without credentials, unless anybody may write to the upload's address.
  if (!call.principal.user || call.allowedPrefixes('write').length === 0) call.requireAccess('write', 'legacy/')
  const target = call.target()
  const files: Received[] = []
  const take = async (part: FormPart, before: FormFields): Promise<void> => {
    if (files.length > 0) throw invalid('A form carries exactly one file')
    files.push(await receive(call, target, part, before))
  }
  const fields = await readForm(call.request, 'content', take, LIMITS)
  checkAction(fields)
  const [file] = files
  if (!file) throw invalid('The form has no file in its field "content"')
  checkForm(fields, file.distribution)
  const blake2 = checkDigests(fields, file.stored, file.blake2)
  const reading = readCoreMetadata(file.metadata, undefined, clientOf(call.request, call.principal))
  const metadata = (await waivableReading(call.request, reading)) ?? { fields: new Map(), description: '' }
  waivable(call.request, () => checkMetadata(metadata, file.distribution))
  const needs = waivable(call.request, () => requiresPython(metadata))
  const isNew = await publish(call, target, {
    distribution: file.distribution,
    files: await withCompanionFiles(call, target, file, single(fields, 'attestations')),
    note: {
      ...(needs === undefined ? {} : { requiresPython: needs }),
      ...(blake2 === undefined ? {} : { blake2 }),
    },
    about: factsOfMetadata(metadata),
  })
  return text(isNew ? 'Published\n' : 'These bytes were here already\n', isNew ? 201 : 200, {
    'cache-control': 'no-store',
  })
}

interface Received {
  distribution: PythonDistribution
  stored: StoredBlob
  metadata: Buffer
  blake2: string | undefined
}

async function receive(
  call: RouteCall<unknown>,
  target: PublishTarget,
  part: FormPart,
  before: FormFields,
): Promise<Received> {
  checkAction(before)
  const distribution = parseFilename(part.filename ?? '')
  const { name, path } = distribution
  call.requireAccess('write', name)
  await refuseEarly(call, target, path, single(before, 'sha256_digest'))
  const { signal } = call.request
  const options = { hashes: ['md5'] as const, limit: FILE_LIMIT, signal }
  const hash = await watchBlake2(before)
  const body = hash ? hashed(part.body, hash) : part.body
  if (distribution.archive !== 'zip') {
    const inspection = new SourceInspection()
    const stored = await target.receive(inspection.watch(body, distribution.archive), options)
    const metadata = waivable(call.request, () => inspection.packageInfo()) ?? namingMetadata(distribution)
    return { distribution, stored, metadata, blake2: hash?.digest() }
  }
  const stored = await target.receive(body, options)
  const bytes = await call.repository.open({ path, ...stored })
  return {
    distribution,
    stored,
    metadata: await inZipTurn(bytes, clientOf(call.request, call.principal), () =>
      readZipMetadata(bytes, distribution, call.request),
    ),
    blake2: hash?.digest(),
  }
}

/** Stands in for the PKG-INFO that an old source archive lacks. */
function namingMetadata({ name, version }: PythonDistribution): Buffer {
  return Buffer.from(`Metadata-Version: 1.0\nName: ${name}\nVersion: ${version}\n`)
}

/** When the form announces other bytes than those that are published, the client need not send the whole file. */
async function refuseEarly(
  call: RouteCall<unknown>,
  target: PublishTarget,
  path: string,
  sha256: string | undefined,
): Promise<void> {
  if (target.record.redeploy || sha256 === undefined) return
  const present = await call.repository.file(path)
  if (present && present.digest !== sha256.toLowerCase()) throw fileExists(path)
}

/** Stores the metadata and the attestations, and returns them together with the file. */
async function withCompanionFiles(
  { principal, request }: RouteCall<unknown>,
  target: PublishTarget,
  { distribution, stored, metadata }: Received,
  attestations: string | undefined,
): Promise<RecordedFile[]> {
  const { path, file } = distribution
  const keep = async (beside: string, bytes: Buffer): Promise<RecordedFile> => {
    const options = { limit: Math.max(LIMITS.fields * 2, METADATA_LIMIT), length: bytes.length, signal: request.signal }
    return { path: beside, ...(await target.receive(singleChunk(bytes), options)) }
  }
  const held: RecordedFile[] = [{ path, ...stored }, await keep(metadataPath(path), metadata)]
  if (attestations === undefined || attestations === '') return held
  const document = waivable(request, () => parseAttestations(attestations, file, stored, principal.name))
  return document ? [...held, await keep(provenancePath(path), document)] : held
}

function checkAction(fields: FormFields): void {
  const action = single(fields, ':action')
  if (action !== undefined && action !== 'file_upload')
    throw invalid(`The :action ${quoted(action, 50)} is not offered here, only file_upload`)
  const version = single(fields, 'protocol_version')
  if (version !== undefined && version !== '1') throw invalid('The protocol_version must be 1')
}

/** The fields of the form must match the file name. */
function checkForm(fields: FormFields, { file, kind, name, version }: PythonDistribution): void {
  const said = { name: single(fields, 'name'), version: single(fields, 'version'), kind: single(fields, 'filetype') }
  if (said.name === undefined || normalName(said.name) !== name)
    throw invalid(`The form's name ${JSON.stringify(said.name?.slice(0, 100) ?? '')} is not that of ${file}`)
  if (said.version === undefined || normalVersion(said.version) !== version)
    throw invalid(`The form's version ${JSON.stringify(said.version?.slice(0, 100) ?? '')} is not that of ${file}`)
  if (said.kind !== undefined && said.kind !== kind)
    throw invalid(`The form's filetype is not ${kind}, as that of ${file}`)
}

function invalid(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_upload' })
}
