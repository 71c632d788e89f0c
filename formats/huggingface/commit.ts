/**
 * Makes a commit on a branch. Commits that arrive together are applied one after the other, so none loses the files of another. Changes
 * that leave the tree as it is make no commit, so a client may repeat its request.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import { waivable } from '../../protocol/format/imported-file.js'
import { errorOf } from '../../protocol/format/reason.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { receiveBytes, receiveFile, requireBlob } from './blobs.js'
import { aboutOf, CARD, infoIn, MOST_CARD_BYTES, splitCard } from './card.js'
import { applyChanges, type CommitDraft, receiveDraft } from './changes.js'
import { EMPTY_COMMIT } from './empty-branches.js'
import { blobId, blobIds, type CommitEntry, encodeEntry, entryOf, gitId, lfsFile, type TreeFile } from './entry.js'
import { type BranchHead, headOf, inheritsUnapproved } from './head.js'
import { blobsOf, checkFilePath, commitPath, type ModelCall, nameIn, revisionAndPath } from './name.js'
import type { ModelCommit } from './revision.js'

export async function postCommit(call: ModelCall<{ revision: string }>): Promise<Reply> {
  await headOf(call, call.params.revision)
  return commit(call, call.params.revision, await receiveDraft(call))
}

/** Commits one file, for curl and browsers. The hub has no such route. */
export async function putFile(call: ModelCall<{ file: string }>): Promise<Reply> {
  const { revision, path } = revisionAndPath(call.request, call.params.file)
  checkFilePath(path)
  await headOf(call, revision)
  const stored = await receiveFile(call)
  return commit(call, revision, { summary: `Upload ${path}`, changes: [lfsFile(path, stored.digest, stored.size)] })
}

/** '' if there is no file. Throws `too_large`. */
export async function textOf(call: ModelCall, file: TreeFile | undefined, mostBytes: number): Promise<string> {
  if (!file) return ''
  if (file.size > mostBytes) throw pastLimit(file.path, mostBytes, 'bytes')
  const bytes = await call.repository.open(await requireBlob(call, blobId(file), file.path))
  return (await collect(bytes.read(), mostBytes)).toString()
}

async function commit(call: ModelCall, branch: string, draft: CommitDraft): Promise<Reply> {
  const name = nameIn(call.params)
  let id = EMPTY_COMMIT
  await changePackage(call, name, async () => {
    const head = await headOf(call, branch)
    id = head.id
    if (!id.startsWith(draft.parentCommit?.toLowerCase() ?? ''))
      throw new RegistryError('precondition', `${branch} of ${name} is at ${id}, not at ${draft.parentCommit}`)
    const entry = await entryAfter(call, head, draft)
    if (!entry) return storeIfLost(call, head)
    const meta = encodeEntry(entry)
    id = gitId(meta)
    const files = [{ ...(await receiveBytes(call, Buffer.from(meta))), path: commitPath(name, id) }]
    const manifest = { package: name, version: id, files, meta, publishedAt: entry.date }
    refuseOverBlocked(call, head, manifest, entry)
    // The same changes to another branch at the same time, as in an import, give the same commit.
    if (await call.repository.version(name, id))
      return { steps: [{ kind: 'tag', package: name, tag: branch, version: id }] }
    const present = blobIds(entry).map((version) => ({ package: blobsOf(name), version }))
    // A reviewer cannot approve changes that the commit inherits without approving the parent that brought them.
    if (inheritsUnapproved(head, entry)) present.push({ package: name, version: head.id })
    return { steps: [{ kind: 'publish', manifest, tags: [branch] }], present }
  })
  return json({ success: true, commitOid: id, commitUrl: `${call.base}/${name}/commit/${id}` })
}

/**
 * A repeated upload or an import would bring the files of a blocked commit back under a new id. A commit that is blocked as well would
 * leave the branch without those files once the block is lifted.
 */
function refuseOverBlocked(call: ModelCall, { blocked }: BranchHead, next: Manifest, entry: CommitEntry): void {
  if (!blocked) return
  const refused = call.request.imported || hasSameFiles(entryOf(blocked), entry.files) ? blocked : next
  const refusal = call.repository.screen?.judge(refused)
  if (refusal) throw errorOf(refusal, refused)
}

function hasSameFiles({ files }: CommitEntry, others: readonly TreeFile[]): boolean {
  const ids = new Map(others.map(({ path, oid }) => [path, oid]))
  return ids.size === files.length && files.every(({ path, oid }) => ids.get(path) === oid)
}

async function storeIfLost(call: ModelCall, { name, id, entry }: ModelCommit): Promise<undefined> {
  const file = await call.repository.file(commitPath(name, id))
  if (file && (await call.target().hasLost(file))) await receiveBytes(call, Buffer.from(encodeEntry(entry)))
}

/** undefined: nothing changes. */
async function entryAfter(call: ModelCall, head: ModelCommit, draft: CommitDraft): Promise<CommitEntry | undefined> {
  const tree = await applyChanges(head.entry, draft, call.request.imported !== undefined)
  const files = [...tree.values()]
  if (hasSameFiles(head.entry, files)) return undefined
  const { yaml, readme } = splitCard(await textOf(call, tree.get(CARD), MOST_CARD_BYTES))
  const info = waivable(call.request, () => infoIn(yaml)) ?? {}
  const parent = head.id === EMPTY_COMMIT ? undefined : head.id
  const log = { title: draft.summary, message: draft.description ?? '', author: call.principal.name, parent }
  return { name: head.name, date: call.target().now(), info, ...aboutOf(info), readme, log, files }
}
