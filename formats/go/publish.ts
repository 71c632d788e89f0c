/**
 * PUT /{module}/@v/{version}.zip: publishes a version. Go clients have no command for this. The body is an archive of the repository or a
 * module zip. It is stored and inspected, and then published as the module zip that the go command would create from the same files. The
 * .mod and .info files are derived from it.
 */

import type { Step } from '../../protocol/contract/records/changes.js'
import type { RecordedFile } from '../../protocol/contract/records/files.js'
import { waivableReading } from '../../protocol/format/imported-file.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { hasLostFiles } from '../../protocol/registry/kinds/lost-files.js'
import type { Bytes } from '../../protocol/runtime/bytes.js'
import { singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { PublishTarget } from '../../protocol/stores/publish-target.js'
import { copyEntries } from '../archive/zip-copy.js'
import { inZipTurn } from '../archive/zip-turns.js'
import { encodeFacts } from '../text/facts.js'
import { checkPublishable, type ModuleFile, parseModuleFile, pathOf } from './address.js'
import { type GoEntry, readEntry, writeEntry } from './entry.js'
import { factsOfGoMod } from './facts.js'
import type { GoMod } from './go-mod.js'
import { readGoMod } from './go-mod.reader.js'
import { type ModuleSource, readSource } from './source.js'
import { filesSum, goModSum, MODULE_LIMIT } from './sum.js'

type ModuleFileCall = RouteCall<{ module: string; file: string }>

export async function putZip(call: ModuleFileCall): Promise<Reply> {
  const target = call.target()
  const what = zipOf(call)
  checkPublishable(what)
  checkForm(call.request.headers)
  const sent = await receive(call, target, what)
  const present = target.record.redeploy ? undefined : await call.repository.version(what.module, what.version)
  // Older versions of Cairn stored archives unchanged, with a checksum that differs from the go command's.
  const isSame = present?.files.some((file) => 'digest' in file && file.digest === sent.digest)
  const isLost = await hasLostFiles(target, present)
  if (present && isSame && !isLost) return publishedReply(call, what, readEntry(present.meta), 200)
  const bytes = await call.repository.open(sent)
  return inZipTurn(bytes, clientOf(call.request, call.principal), async () => {
    const read = await readSource(bytes, what.module, `${what.module}@${what.version}/`, call.request.signal)
    const source = keptVerbatim(call, read)
    const entry = await entryOf(call, what, bytes, source)
    if (!present) return publish(call, target, what, { sent, bytes, source, entry })
    const published = readEntry(present.meta)
    if (!isSame && entry.sum !== published.sum)
      throw versionTaken(`${what.version} is published already, and a version never changes`)
    if (isLost) {
      await storeFiles(call, target, what, { sent, bytes, source })
      if (await hasLostFiles(target, present))
        throw versionTaken(
          `The zip of ${what.version} is lost, and this one has other bytes; send the one that was published`,
        )
    }
    return publishedReply(call, what, published, 200)
  })
}

/** `jf go-publish` appends this property to each path. */
function isFromJf({ request }: ModuleFileCall): boolean {
  return request.path.includes(';go.version=')
}

/** `jf` names the outputs of a build by their SHA-1. */
function hashesOf(call: ModuleFileCall): { hashes?: 'sha1'[] } {
  return isFromJf(call) ? { hashes: ['sha1'] } : {}
}

function versionTaken(sentence: string): RegistryError {
  return new RegistryError('conflict', sentence, { code: 'version_taken' })
}

/** The file that the path names. Throws `invalid` unless it is a zip file. */
export function zipOf({ params }: ModuleFileCall): ModuleFile {
  const what = parseModuleFile(params.module, params.file)
  if (!what)
    throw new RegistryError(
      'invalid',
      'The path is not {module}/@v/{version}.zip with "!" and a small letter for each capital one',
    )
  if (what.kind !== 'zip')
    throw new RegistryError(
      'invalid',
      `Only the .zip of a version is sent or removed; its .${what.kind} follows from it`,
    )
  return what
}

async function receive(
  call: ModuleFileCall,
  target: PublishTarget,
  { module, version }: ModuleFile,
): Promise<RecordedFile> {
  const { body, length, signal } = call.request
  const options = { limit: MODULE_LIMIT, signal, ...hashesOf(call), ...(length === undefined ? {} : { length }) }
  return { path: pathOf(module, version, 'zip'), ...(await target.receive(body, options)) }
}

/** A zip that another proxy has served stays as it is, because go.sum files have its checksum. */
function keptVerbatim({ request: { imported, query } }: ModuleFileCall, source: ModuleSource): ModuleSource {
  if (source.isModuleZip || !imported || !new URLSearchParams(query).has('verbatim')) return source
  imported.waive('The zip has files that the go command leaves out of a module today')
  return { ...source, files: source.entries, isModuleZip: true }
}

async function entryOf(
  call: ModuleFileCall,
  what: ModuleFile,
  bytes: Bytes,
  { files, goMod }: ModuleSource,
): Promise<GoEntry> {
  const parsed = (await waivableReading(call.request, checkGoMod(call, what, goMod))) ?? {
    module: what.module,
    retracted: [],
  }
  return {
    sum: await filesSum(bytes, files, call.request.signal),
    goModSum: goModSum(goMod ?? generatedGoMod(what)),
    hasGoMod: goMod !== undefined,
    retracted: parsed.retracted,
    ...encodeFacts(factsOfGoMod(parsed)),
  }
}

/** The go.mod that the go command generates for a module without one. */
function generatedGoMod({ module }: ModuleFile): Buffer {
  return Buffer.from(`module ${module}\n`)
}

interface Upload {
  sent: RecordedFile
  bytes: Bytes
  source: ModuleSource
  entry: GoEntry
}

/** Returns the zip and the go.mod as clients get them. */
async function storeFiles(
  call: ModuleFileCall,
  target: PublishTarget,
  what: ModuleFile,
  { sent, bytes, source }: Omit<Upload, 'entry'>,
): Promise<RecordedFile[]> {
  const { signal } = call.request
  const { module, version } = what
  const goMod = source.goMod ?? generatedGoMod(what)
  const options = { signal, ...hashesOf(call) }
  const zip = source.isModuleZip
    ? sent
    : {
        ...sent,
        ...(await target.receive(copyEntries(bytes, source.files, signal), { limit: MODULE_LIMIT, ...options })),
      }
  const mod: RecordedFile = {
    path: pathOf(module, version, 'mod'),
    ...(await target.receive(singleChunk(goMod), { limit: goMod.length, length: goMod.length, ...options })),
  }
  return [zip, mod]
}

async function publish(call: ModuleFileCall, target: PublishTarget, what: ModuleFile, upload: Upload): Promise<Reply> {
  const { entry } = upload
  const manifest = {
    package: what.module,
    version: what.version,
    files: await storeFiles(call, target, what, upload),
    meta: writeEntry(entry),
    publishedAt: target.now(),
  }
  const isNew = await commit(call, target, { kind: 'publish', manifest }, entry)
  return publishedReply(call, what, entry, isNew ? 201 : 200)
}

/** A fork that other modules use with `replace` keeps the go.mod of the original module. Publishing it requires ?replacement=true. */
async function checkGoMod(
  { request }: ModuleFileCall,
  { module, version }: ModuleFile,
  bytes: Buffer | undefined,
): Promise<GoMod> {
  if (!bytes) return { module, retracted: [] }
  if (version.endsWith('+incompatible'))
    throw new RegistryError(
      'invalid',
      'A module with a go.mod cannot be +incompatible: its path ends in its major version',
    )
  const goMod = await readGoMod(bytes, undefined, clientOf(request))
  if (goMod.module !== module && new URLSearchParams(request.query).get('replacement') !== 'true')
    throw new RegistryError(
      'invalid',
      `The go.mod is of ${goMod.module}, not of ${module}; add ?replacement=true if it is only used by replace`,
    )
  return goMod
}

/** Returns false when another client published the same module at the same time. Both succeed. */
async function commit(
  { repository, principal }: ModuleFileCall,
  target: PublishTarget,
  step: Step & { kind: 'publish' },
  { sum }: GoEntry,
): Promise<boolean> {
  try {
    await target.commit([step], principal)
    return true
  } catch (error) {
    if (!(error instanceof RegistryError) || error.kind !== 'conflict') throw error
    const now = await repository.version(step.manifest.package, step.manifest.version)
    if (!now || readEntry(now.meta).sum !== sum) throw error
    return false
  }
}

/** `jf` takes status 200 for a failure. */
function publishedReply(
  call: ModuleFileCall,
  { module, version }: ModuleFile,
  entry: GoEntry,
  status: 200 | 201,
): Reply {
  const { sum, goModSum: ofGoMod } = entry
  return json({ module, version, sum, go_mod_sum: ofGoMod }, isFromJf(call) ? 201 : status, {
    'cache-control': 'no-store',
    location: `${call.base}/${pathOf(module, version, 'zip')}`,
  })
}

function checkForm(headers: ReadonlyMap<string, string>): void {
  if (/^multipart\//i.test(headers.get('content-type') ?? ''))
    throw new RegistryError('invalid', 'Send the zip file itself as the body, not as a form')
  if ((headers.get('content-encoding') ?? 'identity').toLowerCase() !== 'identity')
    throw new RegistryError('invalid', 'Send the zip file without a Content-Encoding')
}
