/**
 * PUT of one file of a revision. The client sends the archives first, then conanfile.py or conaninfo.txt, and conanmanifest.txt last: only
 * then does the revision exist. Before each file it asks with X-Checksum-Deploy whether the bytes are here already.
 */

import type { StoredBlob } from '../../protocol/contract/records/files.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { checkDigests, digestsOf, fileDigests } from '../../protocol/http/digests.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import { bounded } from '../../protocol/runtime/bounded.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { FILE_LIMIT, inspected } from './archive.js'
import { complete } from './complete.js'
import { fileWithDigests } from './known-file.js'
import { MANIFEST, MANIFEST_LIMIT } from './manifest.js'
import { putMetadata } from './metadata.js'
import { isMetadata } from './path.js'
import { checkRevision, type RecipeParams, type Revision, textOf, versionOf } from './reference.js'
import { compareWithPublished } from './repeated.js'
import { requireRecipe } from './revisions.js'
import { stage } from './staged.js'

type FileCall = RouteCall<RecipeParams & { id?: string; revision?: string; path: string }>

const HASHES = ['md5', 'sha1'] as const

export async function putFile(call: FileCall): Promise<Reply> {
  const { request, repository, params } = call
  const target = call.target()
  const revision = checkRevision(params)
  const { path: file } = params
  const expected = fileDigests(request.headers)
  if (revision.binary) await requireRecipe(repository, revision.reference, revision.recipe)
  const isPublished = (await repository.version(textOf(revision.reference), versionOf(revision))) !== undefined
  const isFinal = isPublished && !isMetadata(file) && !target.record.redeploy

  if (/^true$/i.test(request.headers.get('x-checksum-deploy') ?? '')) {
    // The manifest is always sent, because it completes the revision.
    const known = file === MANIFEST ? undefined : await fileWithDigests(repository, revision.reference, expected)
    if (!known || (await target.hasLost(known)))
      throw new RegistryError('missing', 'These bytes are not here; send them')
    if (!isFinal) await keep(call, revision, known, isPublished)
    return empty(201)
  }
  if (isFinal) return compareWithPublished(call, revision, file, expected)
  if (file === MANIFEST) {
    const bytes = await collect(bounded(request.body, MANIFEST_LIMIT, request.signal))
    await complete(call, revision, bytes, expected)
    return empty(201)
  }
  const { length, signal, body } = request
  const options = { hashes: HASHES, limit: FILE_LIMIT, signal, ...(length === undefined ? {} : { length }) }
  const stored = await target.receive(inspected(file, body), options)
  checkDigests(expected, digestsOf(stored))
  await keep(call, revision, stored, isPublished)
  return empty(201)
}

async function keep(call: FileCall, revision: Revision, stored: StoredBlob, isPublished: boolean): Promise<void> {
  const { path: file } = call.params
  if (isPublished && isMetadata(file)) await putMetadata(call, revision, file, stored)
  else await stage(call, revision, file, stored)
}
