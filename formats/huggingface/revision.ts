/** Finds the commit that a client means by a model and a revision. */

import type { VersionRecord } from '../../protocol/contract/records/packages.js'
import { ageHeaders } from '../../protocol/format/age-headers.js'
import { providersOf, type Repository } from '../../protocol/format/repository.js'
import { ignoreRefusal } from '../../protocol/registry/catalogue/view.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { EMPTY_COMMIT, emptyBranchesOf } from './empty-branches.js'
import { type CommitEntry, emptyEntry, entryOf } from './entry.js'
import { noModel, noRevision } from './failure.js'
import { isGated, requireSharing } from './gated.js'
import { blobsOf, commitPath, isCommit, isRevision, MAIN, type ModelCall, shortRef, spellingIn } from './name.js'
import { spelledReference } from './upstream.js'

export interface ModelCommit {
  /** The model's recorded name. */
  name: string
  id: string
  entry: CommitEntry
}

/** Follows a model that the upstream has renamed, so that rights and rules cannot be evaded by its old name. `headers` are for the reply. */
export async function requireCommit(
  call: ModelCall,
  revision = MAIN,
): Promise<ModelCommit & { headers: Record<string, string> }> {
  const { repository } = call
  let commit = await commitOf(repository, spellingIn(call.params), revision)
  if (isRenamed(commit)) {
    call.requireAccess('read', commit.entry.name.toLowerCase())
    commit = await commitOf(repository, commit.entry.name, revision)
  }
  if (isRenamed(commit)) throw new RegistryError('upstream', `The upstream has renamed ${commit.name} once more`)
  if (commit.id !== EMPTY_COMMIT) call.noteUse(commitPath(commit.name, commit.id))
  const freshness = repository.upstream?.freshness(commit.name, revision)
  const headers = { 'x-repo-commit': commit.id, 'cache-control': 'private, no-cache' }
  return { ...commit, headers: { ...headers, ...(freshness?.stale && ageHeaders(freshness)) } }
}

export function isRenamed({ name, entry }: ModelCommit): boolean {
  return entry.name.toLowerCase() !== name
}

/** Throws `missing`, and `forbidden` for a commit that may not be used. */
export async function commitOf(repository: Repository, spelled: string, written: string): Promise<ModelCommit> {
  const name = spelled.toLowerCase()
  const revision = shortRef(written)
  if (!isRevision(revision)) throw noRevision(name, revision)
  let record = await recordOf(repository, name, revision)
  if (!record && spelled !== name) {
    await repository.version(name, spelledReference(spelled, revision))
    record = await recordOf(repository, name, revision)
  }
  if (!record) return unrecorded(repository, name, revision)
  const entry = entryOf(record)
  // The setting may have been switched off since the commit was mirrored.
  for (const member of isGated(entry.info) ? await providersOf(repository, name) : [])
    if (member.record.type === 'remote') requireSharing(member.record, name)
  return { name, id: record.version, entry }
}

export async function recordOf(
  repository: Repository,
  name: string,
  revision: string,
): Promise<VersionRecord | undefined> {
  const id = isCommit(revision) ? revision : await repository.tag(name, revision)
  return id === undefined ? undefined : repository.version(name, id)
}

/**
 * The commit that readers get for a revision, which write routes do not see by themselves. undefined: readers get none. A client that may
 * not read gets the recorded commit, or its refusal.
 */
export function servedCommit(call: ModelCall, name: string, revision: string): Promise<VersionRecord | undefined> {
  const served = call.elsewhere(call.repository.key, name)
  return served ? recordOf(served, name, revision).catch(ignoreRefusal) : recordOf(call.repository, name, revision)
}

async function unrecorded(repository: Repository, name: string, revision: string): Promise<ModelCommit> {
  const model = await repository.package(name)
  const empty = model && { name, id: EMPTY_COMMIT, entry: emptyEntry(name, model.modified) }
  const isEmptyBranch = empty && (await emptyBranchesOf(repository, name)).includes(revision)
  if (isEmptyBranch && (await repository.tag(name, revision)) === undefined) return empty
  // If all commits are refused, reading them throws the reason.
  for await (const _ of repository.versions(name))
    throw noRevision(name, revision, revision === MAIN ? Object.keys(await repository.tags(name)).map(shortRef) : [])
  const isEmpty = empty && (await repository.version(blobsOf(name), EMPTY_COMMIT))
  if (isEmpty && (revision === MAIN || revision === EMPTY_COMMIT)) return empty
  const isKnown = isEmpty || (model && Object.keys(await repository.tags(name)).length > 0)
  throw isKnown ? noRevision(name, revision) : noModel(name, repository.key)
}
