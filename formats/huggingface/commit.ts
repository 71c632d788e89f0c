/**
 * Makes a commit on a branch. Commits that arrive together are applied one after the other, so none loses the files of another. Changes
 * that leave the tree as it is make no commit, so a client may repeat its request.
 */

import type { Manifest } from '../../protocol/contract/records/packages.js'
import { waivable } from '../../protocol/format/imported-file.js'
import { errorOf } from '../../protocol/format/reason.js'
import { json, type Reply } from '../../protocol/http/reply.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { hasReviews } from '../../protocol/registry/rules/review.js'
import { collect } from '../../protocol/runtime/chunks.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { receiveBytes, receiveFile, requireBlob } from './blobs.js'
import { aboutOf, CARD, infoIn, MOST_CARD_BYTES, splitCard } from './card.js'
import { applyChanges, type CommitDraft, receiveDraft } from './changes.js'
import type { CommitFiles } from './commit-files.js'
import { EMPTY_COMMIT } from './empty-branches.js'
import { type CommitEntry, encodeEntry, entryOf } from './entry.js'
import { type BranchHead, headOf, inheritsUnapproved } from './head.js'
import { blobsOf, checkFilePath, commitPath, type ModelCall, nameIn, pagePath, revisionAndPath } from './name.js'
import type { ModelCommit } from './revision.js'
import { blobId, gitId, type TreeFile } from './tree-file.js'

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
  return commit(call, revision, {
    summary: `Upload ${path}`,
    changes: [{ path, size: stored.size, sha256: stored.digest }],
  })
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
    const { files: tree, touched } = await applyChanges(head.entry, draft, call.request.imported !== undefined)
    const changed = await tree.differencesFrom(head.entry.files)
    if (changed.length === 0) return storeIfLost(call, head)
    const entry = await entryWith(call, head, draft, tree)
    const meta = await encodeEntry(entry)
    id = gitId(meta)
    const files = [{ ...(await receiveBytes(call, Buffer.from(meta))), path: commitPath(name, id) }]
    const manifest = { package: name, version: id, files, meta, publishedAt: entry.date }
    await refuseOverBlocked(call, head, manifest, entry)
    // The same changes to another branch at the same time, as in an import, give the same commit.
    if (await call.repository.version(name, id))
      return { steps: [{ kind: 'tag', package: name, tag: branch, version: id }] }
    // The parent keeps the other blobs alive, but a review must know them all.
    const blobs = hasReviews(call.repository.record) ? tree.blobIds() : blobsAt(draft, new Set(changed))
    const present = [...new Set(blobs)].map((version) => ({ package: blobsOf(name), version }))
    // A reviewer cannot approve changes that the commit inherits without approving the parent that brought them.
    if (await inheritsUnapproved(head, touched)) present.push({ package: name, version: head.id })
    return { steps: [{ kind: 'publish', manifest, tags: [branch] }], present }
  })
  return json({ success: true, commitOid: id, commitUrl: `${call.base}/${pagePath(name)}/commit/${id}` })
}

function blobsAt({ changes }: CommitDraft, paths: ReadonlySet<string>): string[] {
  return changes.flatMap((change) => ('deleted' in change || !paths.has(change.path) ? [] : blobId(change)))
}

/**
 * A repeated upload or an import would bring the files of a blocked commit back under a new id. A commit that is blocked as well would
 * leave the branch without those files once the block is lifted.
 */
async function refuseOverBlocked(
  call: ModelCall,
  { blocked }: BranchHead,
  next: Manifest,
  entry: CommitEntry,
): Promise<void> {
  if (!blocked) return
  const isRepeated = (await entry.files.differencesFrom(entryOf(blocked).files)).length === 0
  const refused = call.request.imported || isRepeated ? blocked : next
  const refusal = call.repository.screen?.judge(refused)
  if (refusal) throw errorOf(refusal, refused)
}

async function storeIfLost(call: ModelCall, { name, id }: ModelCommit): Promise<undefined> {
  const file = await call.repository.file(commitPath(name, id))
  const lost = file && (await call.target().hasLost(file)) && (await call.repository.version(name, id))
  if (lost) await receiveBytes(call, Buffer.from(lost.meta))
}

async function entryWith(
  call: ModelCall,
  head: ModelCommit,
  draft: CommitDraft,
  files: CommitFiles,
): Promise<CommitEntry> {
  const { yaml, readme } = splitCard(await textOf(call, files.at(CARD), MOST_CARD_BYTES))
  const info = waivable(call.request, () => infoIn(yaml)) ?? {}
  const parent = head.id === EMPTY_COMMIT ? undefined : head.id
  const log = { title: draft.summary, message: draft.description ?? '', author: call.principal.name, parent }
  return { name: head.name, date: call.target().now(), info, ...aboutOf(info), readme, log, files }
}
