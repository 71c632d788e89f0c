/** GET and HEAD /{name}/resolve/{revision}/{path}. Clients give HEAD ten seconds, so it is answered from the commit, and fetches nothing. */

import { membersOf } from '../../protocol/format/repository.js'
import type { Reply } from '../../protocol/http/reply.js'
import { unread } from '../../protocol/registry/serving/file-reply.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { quoted } from '../text/quoted.js'
import { canRunCode } from './code-warning.js'
import { entryOf } from './entry.js'
import { errorReply, noEntry, withWarning } from './failure.js'
import { isGated, notGranted, requireSharing } from './gated.js'
import { blobPath, type ModelCall, nameIn, revisionAndPath } from './name.js'
import { type ModelCommit, requireCommit } from './revision.js'
import { blobId, type TreeFile, UNKNOWN_ID } from './tree-file.js'

export async function resolve(call: ModelCall<{ file: string }>): Promise<Reply> {
  const { revision, path } = revisionAndPath(call.request, call.params.file)
  const commit = await requireCommit(call, revision)
  const file = commit.entry.files.at(path)
  if (!file) return withHeaders(errorReply(noEntry(commit.name, path), 404), commit.headers)
  if (file.oid === UNKNOWN_ID)
    throw new RegistryError('upstream', `The upstream lists ${quoted(path)} without a usable hash and size`)
  const etag = `"${blobId(file)}"`
  const linked = file.sha256 && { 'x-linked-etag': etag, 'x-linked-size': String(file.size) }
  // This makes a copy, which is never repeated. The blob's own reply would be, even after the branch has moved.
  const reply = withHeaders(await blobReply(call, commit, file), { ...commit.headers, etag, ...linked })
  const warning = `${path} of ${commit.name} has a type that can run code when it is loaded`
  return canRunCode(path) ? withWarning(reply, 'code', warning) : reply
}

/** Sends a blob or the entry of a commit by its recorded path, which the console links to. */
export async function getStored(call: ModelCall<{ stored: string }>): Promise<Reply> {
  const { repository, request, params } = call
  const name = nameIn(params)
  const path = `${name}/-/${params.stored}`
  for (const member of membersOf(repository))
    for await (const commit of member.record.type === 'remote' ? member.versions(name) : [])
      if (isGated(entryOf(commit).info)) requireSharing(member.record, name)
  // A publisher's HEAD may see withheld parts, which only the clients of images need. The reader's view throws the refusal.
  if (request.method === 'HEAD' && repository.record.type === 'local')
    await call.elsewhere(repository.key, path)?.file(path)
  const reply = await call.send(path)
  if (reply) return reply
  throw new RegistryError('missing', `There is no ${path} in ${repository.key}`)
}

async function blobReply(call: ModelCall, { name, entry }: ModelCommit, file: TreeFile): Promise<Reply> {
  if (call.request.method === 'HEAD')
    return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body: unread(file.size) }
  const reply = await call.send(blobPath(name, blobId(file)))
  if (reply) return { ...reply, isDateWeak: true }
  if (isGated(entry.info)) throw notGranted(name)
  throw new RegistryError('missing', `${name} lists ${file.path}, but its bytes are neither here nor at an upstream`)
}

function withHeaders(reply: Reply, headers: Record<string, string>): Reply {
  return { ...reply, headers: { ...reply.headers, ...headers } }
}
