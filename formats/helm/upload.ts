/**
 * Uploads without OCI: POST /api/charts and /api/prov, as ChartMuseum and its clients do it, and PUT /{name}-{version}.tgz. They store the
 * blobs and the manifest that `helm push` would. The name of a chart is inside its archive, so the handlers check access once they have read
 * it.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { FileRecord } from '../../protocol/contract/records/packages.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { hasLostFiles } from '../../protocol/registry/kinds/lost-files.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { digestOf } from '../oci/digest.js'
import { parseManifest } from '../oci/manifest.js'
import { blobPath } from '../oci/name.js'
import { recordBlob } from '../oci/record-blob.js'
import { readForm } from '../text/form.js'
import { ChartReader, type ReadChart, readChart } from './archive.js'
import { configOf, MANIFEST, manifestOf } from './artifact.js'
import { readProvenanceText } from './chart.reader.js'
import { archivePath, PROVENANCE_SUFFIX, provenancePath } from './name.js'
import { checkProvenance, PROVENANCE_LIMIT, type Provenance } from './provenance.js'
import { publishChart, refuseOtherBytes } from './store.js'
import { tagOf } from './version.js'

/** In bytes. Helm does not install charts that unpack to more than 100 MiB. */
const ARCHIVE_LIMIT = 100 * 1024 * 1024
const FORM = { parts: 20, header: 8192, fields: 64 * 1024 }

interface Archive extends ReadChart {
  stored: StoredBlob
}

export async function postChart(call: RouteCall<unknown>): Promise<Reply> {
  refuseStrangers(call)
  const { archive, provenance } = isForm(call) ? await readUpload(call) : { archive: await receiveArchive(call) }
  if (!archive) throw new RegistryError('invalid', 'The form has no file in its field "chart"')
  await store(call, archive, provenance)
  return saved()
}

export async function postProvenance(call: RouteCall<unknown>): Promise<Reply> {
  refuseStrangers(call)
  const { provenance } = isForm(call)
    ? await readUpload(call)
    : { provenance: await readProvenanceFile(call.request.body) }
  if (!provenance) throw new RegistryError('invalid', 'The form has no file in its field "prov"')
  await addProvenance(call, provenance)
  return saved()
}

/** The address must name the chart, so that a script that mixes files up notices it. */
export async function putFile(call: RouteCall<{ file: string }>): Promise<Reply> {
  refuseStrangers(call)
  const { file } = call.params
  if (file.endsWith(PROVENANCE_SUFFIX)) {
    const bytes = await readProvenanceFile(call.request.body)
    checkName(file, `${fileName((await provenanceIn(call, bytes)).chart)}${PROVENANCE_SUFFIX}`)
    await addProvenance(call, bytes)
    return saved()
  }
  const archive = await receiveArchive(call)
  checkName(file, fileName(archive.metadata))
  await store(call, archive, undefined)
  return saved()
}

/** Clients of ChartMuseum take any other status for a failure, also when the chart was here already. */
function saved(): Reply {
  return json({ saved: true }, 201, { 'cache-control': 'no-store' })
}

/** A request without credentials is refused before its body is read, unless anybody may write to the whole repository. */
function refuseStrangers(call: RouteCall<unknown>): void {
  if (!call.principal.user) call.requireAccess('write', '')
}

function isForm({ request }: RouteCall<unknown>): boolean {
  return /^multipart\//i.test(request.headers.get('content-type') ?? '')
}

async function readUpload(call: RouteCall<unknown>): Promise<{ archive?: Archive; provenance?: Buffer }> {
  const found: { archive?: Archive; provenance?: Buffer } = {}
  await readForm(
    call.request,
    ['chart', 'prov'],
    async ({ name, body }) => {
      if (name === 'chart' ? found.archive : found.provenance)
        throw new RegistryError('invalid', `The form has more than one "${name}"`)
      if (name === 'chart') found.archive = await receiveArchive(call, body)
      else found.provenance = await readProvenanceFile(body)
    },
    FORM,
  )
  return found
}

async function receiveArchive(call: RouteCall<unknown>, part?: AsyncIterable<Uint8Array>): Promise<Archive> {
  const { body, length, signal } = call.request
  const reader = new ChartReader((name) => call.requireAccess('write', name), clientOf(call.request, call.principal))
  // Whether a repository accepts charts is told to those who may publish this one.
  if (!call.repository.target) for await (const _ of reader.watch(part ?? body));
  const options = { limit: ARCHIVE_LIMIT, signal, ...(part || length === undefined ? {} : { length }) }
  const stored = await call.target().receive(reader.watch(part ?? body), options)
  return { ...reader.chart, stored }
}

function readProvenanceFile(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
  return collect(body, PROVENANCE_LIMIT)
}

function provenanceIn({ request, principal }: RouteCall<unknown>, bytes: Buffer): Promise<Provenance> {
  return readProvenanceText(bytes, undefined, clientOf(request, principal))
}

async function addProvenance(call: RouteCall<unknown>, bytes: Buffer): Promise<void> {
  const { chart } = await provenanceIn(call, bytes)
  call.requireAccess('write', chart.name)
  call.target()
  const { repository } = call
  const file = await repository.file(archivePath(chart))
  if (!file)
    throw new RegistryError('missing', `There is no ${chart.name} ${chart.version} here; upload the chart first`)
  await store(call, { ...(await readChart(await repository.open(file))), stored: file }, bytes)
}

/** A chart that is uploaded again without its provenance file keeps the one that it has. */
async function store(call: RouteCall<unknown>, archive: Archive, signed: Buffer | undefined): Promise<void> {
  const { metadata, stored } = archive
  const { repository, request } = call
  if (signed) checkProvenance(await provenanceIn(call, signed), metadata, stored)
  const before = await repository.file(archivePath(metadata))
  refuseOtherBytes(call.target().record, metadata, before, stored)
  const isHere = before?.digest === stored.digest
  const receive = (bytes: Buffer) =>
    call.target().receive(singleChunk(bytes), { limit: bytes.length, length: bytes.length, signal: request.signal })
  const provenance = signed && (await receive(signed))
  const recorded = isHere ? await repository.file(provenancePath(metadata)) : undefined
  const isRepeated = isHere && (!provenance || provenance.digest === recorded?.digest)
  if (isRepeated && !(await hasLostParts(call, before, metadata))) return
  const config = await receive(configOf(metadata))
  const bytes = manifestOf(archive, { config, archive: stored, provenance: provenance ?? recorded })
  if (isRepeated) return void (await receive(bytes))
  const { name } = metadata
  for (const blob of [stored, config, ...(provenance ? [provenance] : [])])
    await recordBlob(call, { name, digest: `sha256:${blob.digest}`, stored: blob })
  const document = parseManifest(bytes, MANIFEST)
  const manifest = { name, digest: digestOf(bytes), bytes, document, tags: [tagOf(metadata.version)] }
  await publishChart(call, { metadata, archive: stored, provenance, manifest })
}

/** Whether the content store lacks the manifest or the configuration by which OCI clients get a chart. */
async function hasLostParts(
  call: RouteCall<unknown>,
  { package: name, version }: FileRecord,
  metadata: Archive['metadata'],
): Promise<boolean> {
  const { repository } = call
  const config = await repository.file(blobPath(name, digestOf(configOf(metadata))))
  const { files = [] } = (await repository.version(name, version)) ?? {}
  return hasLostFiles(call.target(), { files: config ? [config, ...files] : files })
}

function checkName(file: string, expected: string): void {
  if (file !== expected)
    throw new RegistryError('invalid', `The file is ${expected} by its contents, but its address ends with ${file}`)
}

function fileName(chart: { name: string; version: string }): string {
  return `${chart.name}-${chart.version}.tgz`
}
