/**
 * POST of a form with the archive in `file` and its checksum in `sha256`. The archive is checked while it is stored. Publishing the same
 * bytes again succeeds and changes nothing.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { reviewRefusal } from '../../protocol/registry/rules/review.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { withholds } from '../../protocol/stores/metadata/review-mark.js'
import { readForm, single } from '../text/form.js'
import { CollectionArchive } from './archive.js'
import { taskReply, withNotice } from './import-task.js'
import { archivePath } from './names.js'
import { decodedPart } from './part-encoding.js'

const MAX_ARCHIVE = 1024 ** 3
const FORM = { parts: 16, header: 8192, fields: 16 * 1024 }

export async function publish(call: RouteCall<unknown>): Promise<Reply> {
  if (call.allowedPrefixes('write').length === 0) call.requireAccess('write', '')
  const archive = new CollectionArchive()
  const stored = await receiveForm(call, archive)
  const { name, version, entry } = archive.describe()
  const path = archivePath(name, version)
  call.requireAccess('write', name)
  call.requireAccess('write', path)
  const target = call.target()
  let isRepeated = false
  await changePackage(call, name, async () => {
    const present = await call.repository.file(path)
    isRepeated = present?.digest === stored.digest
    if (isRepeated) return undefined
    if (present && !target.record.redeploy)
      throw new RegistryError(
        'conflict',
        `${name} ${version} is here already, with other bytes; raise the version in galaxy.yml and build again`,
        { code: 'version_taken' },
      )
    const meta = JSON.stringify(entry)
    const manifest = { package: name, version, files: [{ path, ...stored }], meta, publishedAt: target.now() }
    return { steps: [{ kind: 'publish', manifest }], isLocked: false }
  })
  const reply = taskReply(call.base, target.now())
  // The registry tells of a quarantine when a version is committed, which a repeated publish does not do.
  const review = isRepeated ? (await call.repository.version(name, version))?.review : undefined
  if (!withholds(review)) return reply
  return withNotice(reply, reviewRefusal(target.record.key, { package: name, version }, review).reason)
}

async function receiveForm(call: RouteCall<unknown>, archive: CollectionArchive): Promise<StoredBlob> {
  const target = call.target()
  const files: StoredBlob[] = []
  const fields = await readForm(
    call.request,
    'file',
    async ({ body }) => {
      if (files.length > 0) throw invalidForm('The form has several files; publish one collection at a time')
      const options = { hashes: [], limit: MAX_ARCHIVE, signal: call.request.signal }
      files.push(await target.receive(archive.watch(decodedPart(body)), options))
    },
    FORM,
  )
  const [stored] = files
  if (!stored) throw invalidForm('The form must have the archive of a collection as a file in the field "file"')
  const promised = single(fields, 'sha256')?.trim().toLowerCase()
  if (promised && promised !== stored.digest)
    throw invalidForm(
      `The field "sha256" does not match the archive that has arrived, whose SHA-256 is ${stored.digest}`,
    )
  return stored
}

function invalidForm(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'invalid_form' })
}
