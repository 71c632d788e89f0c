/** The files of a revision: their list, and each of them. */

import { isAttachment } from '../../protocol/format/attachment.js'
import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import type { Reply } from '../../protocol/http/reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { isObject } from '../text/json.js'
import { jsonIndex, upstreamDocument } from './document.js'
import { isMetadata } from './path.js'
import {
  checkRevision,
  filePath,
  labelOf,
  type RecipeParams,
  type Revision,
  revisionFolder,
  textOf,
  versionOf,
} from './reference.js'
import { requireRecipe } from './revisions.js'

type RevisionParams = RecipeParams & { id?: string; revision?: string }

/** GET …/files. The client reads the names only. */
export async function readFiles(call: RouteCall<RevisionParams>): Promise<Reply> {
  const revision = checkRevision(call.params)
  const { reference, recipe } = revision
  await requireRecipe(call.repository, reference, recipe)
  const isHere = (await filesHere(call.repository, revision)).length > 0
  const told = isHere ? undefined : await call.send(`${revisionFolder(revision)}/files`)
  if (told) return told
  return jsonIndex(call, reference, `files ${versionOf(revision)}`, async () => {
    const names = await filesHere(call.repository, revision)
    if (names.length === 0) throw notFound(revision)
    return { files: Object.fromEntries(names.map((name) => [name, {}])) }
  })
}

/** GET …/files/{path} */
export async function readFile(call: RouteCall<RevisionParams & { path: string }>): Promise<Reply> {
  const revision = checkRevision(call.params)
  const { path } = call.params
  const reply = await call.send(filePath(revision, path), () =>
    isMetadata(path) ? { 'cache-control': 'no-cache' } : {},
  )
  if (!reply) throw new RegistryError('missing', `There is no ${path} in ${labelOf(revision)}`)
  return reply
}

/** The names of a revision's files, wherever it comes from. */
export async function fileNames(repository: Repository, revision: Revision): Promise<string[]> {
  const here = await filesHere(repository, revision)
  if (here.length > 0) return here
  const offered = await upstreamDocument(repository, `${revisionFolder(revision)}/files`)
  return isObject(offered?.files) ? Object.keys(offered.files) : []
}

/** An upstream's listing has revisions without files. */
async function filesHere(repository: Repository, revision: Revision): Promise<string[]> {
  const found = await repository.version(textOf(revision.reference), versionOf(revision))
  const start = filePath(revision, '').length
  return found?.files.filter((file) => !isAttachment(file)).map(({ path }) => path.slice(start)) ?? []
}

function notFound(revision: Revision): RegistryError {
  const what = revision.binary ? 'Binary package' : 'Recipe'
  return new RegistryError('missing', `${what} not found: '${labelOf(revision)}'`)
}
