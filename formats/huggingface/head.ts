/**
 * Chooses the commit that the next one on a branch builds on. A commit inherits the files of its parent, so the parent is never one that
 * an administrator has refused. A branch that has no other commit starts again without files.
 */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import type { Repository } from '../../protocol/format/repository.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { hasReviews } from '../../protocol/registry/rules/review.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { withholds } from '../../protocol/stores/metadata/review-mark.js'
import { CommitFiles } from './commit-files.js'
import { EMPTY_COMMIT, emptyBranchesOf } from './empty-branches.js'
import { type CommitEntry, emptyEntry, entryOf } from './entry.js'
import { noRevision } from './failure.js'
import { checkNewRef, isTrue, MAIN, type ModelCall, writableName } from './name.js'
import { gitTagsOf } from './notes.js'
import { type ModelCommit, servedCommit } from './revision.js'

export interface BranchHead extends ModelCommit {
  /** The entry that readers get. It is another one while the head is quarantined. */
  approved: CommitEntry | undefined
  /** The newest commit of the branch, if a rule blocks it. */
  blocked: VersionRecord | undefined
}

/** Throws if the branch takes no commit. */
export async function headOf(call: ModelCall, branch: string): Promise<BranchHead> {
  const { repository, request } = call
  call.target()
  const name = writableName(call)
  if (isTrue(new URLSearchParams(request.query).get('create_pr')))
    throw new RegistryError('invalid', 'Cairn has no pull requests. Commit to a branch instead')
  const model = await repository.package(name)
  const { tagged, waiting } = await commitsOn(repository, name, checkNewRef(branch))
  if (tagged && gitTagsOf(model).includes(branch))
    throw new RegistryError('invalid', `${branch} is a tag of ${name}. Commit to a branch instead`)
  const isUnknown = !tagged && !waiting && branch !== MAIN && model?.versions && !request.imported
  if (isUnknown && !(await emptyBranchesOf(repository, name)).includes(branch)) throw noRevision(name, branch)
  const served = tagged && (await servedCommit(call, name, branch))
  const allowed = withholds(served?.review) ? undefined : served
  const head = waiting && waiting.first > (allowed?.first ?? 0) ? waiting : allowed
  const entry = head ? entryOf(head) : emptyEntry(name, '')
  const blocked = tagged && repository.screen?.judge(tagged) ? tagged : undefined
  return { name, id: head?.version ?? EMPTY_COMMIT, entry, approved: allowed && entryOf(allowed), blocked }
}

/** Whether a commit that touches these paths keeps a new, changed or deleted file of the head that no reviewer has approved. */
export async function inheritsUnapproved(
  { approved, entry }: BranchHead,
  touched: ReadonlySet<string>,
): Promise<boolean> {
  return (await entry.files.differencesFrom(approved?.files ?? new CommitFiles())).some((path) => !touched.has(path))
}

/** `tagged`: the commit that the branch is recorded with, even if it is refused. `waiting`: its newest one that can still be approved. */
export async function commitsOn(
  repository: Repository,
  name: string,
  branch: string,
): Promise<{ tagged: VersionRecord | undefined; waiting?: VersionRecord | undefined }> {
  const id = await repository.tag(name, branch)
  let tagged = id === undefined ? undefined : await repository.version(name, id).catch(ignoreRefusal)
  if (tagged?.version === id && !hasReviews(repository.record)) return { tagged }
  let waiting: VersionRecord | undefined
  const acceptable = new Set<string>()
  // The blobs of each approved commit that is now blocked, by its id and by the ids of the unapproved commits that follow it.
  const blockedBlobs = new Map<string | undefined, Set<string>>()
  for await (const one of repository.versions(name)) {
    const { state, needs = [], tags = [] } = one.review ?? {}
    if (one.version === id) tagged = one
    const refusal = repository.screen?.judge(one)
    const blobs = withholds(one.review)
      ? blockedBlobs.size > 0 && blockedBlobs.get(entryOf(one).log?.parent)
      : refusal && new Set(entryOf(one).files.blobIds())
    if (blobs) blockedBlobs.set(one.version, blobs)
    if (
      blobs &&
      entryOf(one)
        .files.blobIds()
        .some((blob) => blobs.has(blob))
    )
      continue
    if (state === 'rejected' || refusal || !needs.every((parent) => acceptable.has(parent))) continue
    acceptable.add(one.version)
    if (state === 'held' && (one.version === id || tags.includes(branch))) waiting = one
  }
  return { tagged, waiting }
}
