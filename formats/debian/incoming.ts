/**
 * Uploads by dput: PUT /incoming/{file} for each file of a package, and at last for its .changes file (deb-changes(5)). Until then the
 * files are unfinished uploads, which belong to their user and are cleaned up after a while.
 */

import { createHash } from 'node:crypto'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { clientOf } from '../../protocol/http/reading-client.js'
import { type Reply, text } from '../../protocol/http/reply.js'
import { accountKey } from '../../protocol/registry/access/ownership.js'
import { collect, singleChunk } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { signedText } from '../text/clear-signed.js'
import type { ListedFile } from './changes.js'
import { CHANGES_LIMIT, readChanges } from './changes.reader.js'
import { fileName } from './control.js'
import { DebReader } from './deb.js'
import { filePath } from './name.js'
import { type Publication, publish } from './publish.js'
import { readSource } from './source.js'

type IncomingCall = RouteCall<{ file: string }>

const FILE_LIMIT = 64 * 1024 ** 3

export async function receive(call: IncomingCall): Promise<Reply> {
  const { params, request } = call
  const target = call.target()
  if (params.file.endsWith('.changes')) return publishAll(call, await collect(request.body, CHANGES_LIMIT))
  const id = uploadId(call, params.file)
  await target.checkRoom(request.length ?? 0)
  await (await target.resume(id))?.abort()
  const upload = await target.begin(id)
  await upload.append(request.body, { limit: FILE_LIMIT, signal: request.signal })
  return text('Received. The .changes file publishes it\n', 201, { 'cache-control': 'no-store' })
}

/** Checks everything before it publishes anything. */
async function publishAll(call: IncomingCall, document: Uint8Array): Promise<Reply> {
  const files = await readChanges(document, undefined, clientOf(call.request, call.principal))
  for (const file of files) await checkReceived(call, file)
  const stored = new Map<string, StoredBlob>()
  for (const file of files) stored.set(file.name, await finish(call, file))
  const publications: Publication[] = []
  for (const file of files) {
    const blob = stored.get(file.name)
    if (!blob) continue
    if (/\.d?deb$/.test(file.name)) publications.push(await binary(call, file, blob))
    if (file.name.endsWith('.dsc')) publications.push(await readSource(call, file, stored))
  }
  for (const { package: name, version } of publications) call.requireAccess('write', filePath(name, version, ''))
  let isNew = false
  // A signed .changes file stays with each version, because it is the signature of its packages.
  const signed = signedText(document) && (await call.target().receive(singleChunk(document), { limit: CHANGES_LIMIT }))
  for (const publication of publications) isNew = (await publish(call, withChanges(publication, signed))) || isNew
  const names = publications.map(({ files: [first] }) => first?.path.replace(/^.*\//s, ''))
  return text(`${isNew ? 'Published' : 'Already published'}: ${names.join(', ')}\n`, isNew ? 201 : 200, {
    'cache-control': 'no-store',
  })
}

/** An upload may be signed again, so the file is named by its digest. */
function withChanges(publication: Publication, signed: StoredBlob | undefined): Publication {
  if (!signed) return publication
  const path = filePath(publication.package, publication.version, `${signed.digest.slice(0, 16)}.changes`)
  return { ...publication, files: [...publication.files, { ...signed, path }] }
}

async function checkReceived(call: IncomingCall, { name, size }: ListedFile): Promise<void> {
  const upload = await call.target().resume(uploadId(call, name))
  if (upload?.offset === size) return
  throw new RegistryError(
    'invalid',
    upload
      ? `${name} has ${upload.offset} bytes, and the .changes file says ${size}`
      : `${name} has to be sent before the .changes file`,
    { code: 'invalid_changes' },
  )
}

async function finish(call: IncomingCall, { name, sha256 }: ListedFile): Promise<StoredBlob> {
  const upload = await call.target().resume(uploadId(call, name))
  const blob = await upload?.commit({ hashes: ['md5'] })
  if (blob?.digest === sha256) return blob
  throw new RegistryError('invalid', `${name} does not have the SHA-256 that the .changes file says`, {
    code: 'invalid_changes',
  })
}

async function binary(call: IncomingCall, { places }: ListedFile, blob: StoredBlob): Promise<Publication> {
  const bytes = await call.repository.open({ path: '', ...blob })
  const reader = new DebReader(bytes.read(undefined, call.request.signal))
  try {
    const control = await reader.begin()
    for await (const _ of reader.content());
    const { package: name, version, text } = control
    return {
      package: name,
      version,
      files: [{ path: filePath(name, version, fileName(control)), ...blob }],
      text,
      places,
    }
  } finally {
    await reader.close()
  }
}

function uploadId({ repository, principal }: IncomingCall, file: string): string {
  return createHash('sha256')
    .update([repository.record.scope, accountKey(principal), 'incoming', file].join('\0'))
    .digest('hex')
}
