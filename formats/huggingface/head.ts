/**
 * Chooses the commit that the next one on a branch builds on. A commit inherits the files of its parent, so the parent is never one that
 * an administrator has refused. A branch that has no other commit starts again without files.
 */
import { ignoreRefusal } from '../../protocol/catalogue/view.js'
import { RegistryError } from '../../protocol/errors.js'
import type { VersionRecord } from '../../protocol/records/packages.js'
import type { Repository } from '../../protocol/repository.js'
import { hasReviews, withholds } from '../../protocol/rules/review.js'
import { entryOf, type TreeFile } from './entry.js'
import { noRevision } from './failure.js'
import { checkNewRef, MAIN, type ModelCall, writableName } from './name.js'
import { gitTagsOf } from './notes.js'
import { EMPTY_COMMIT, type ModelCommit, servedCommit } from './revision.js'

export interface BranchHead extends ModelCommit {
  /** The files that readers do not get yet, because the commit is quarantined. */
  unapproved: TreeFile[]
  /** The newest commit of the branch, if a rule blocks it. */
  blocked: VersionRecord | undefined
}

/** Throws if the branch takes no commit. */
export async function headOf(call: ModelCall, branch: string): Promise<BranchHead> {
  const { repository, request } = call
  call.target()
  const name = writableName(call)
  if (/^(?:1|true)$/i.test(new URLSearchParams(request.query).get('create_pr') ?? ''))
    throw new RegistryError('invalid', 'Cairn has no pull requests. Commit to a branch instead')
  const model = await repository.package(name)
  const { tagged, waiting } = await commitsOn(repository, name, checkNewRef(branch))
  if (tagged && gitTagsOf(model).includes(branch))
    throw new RegistryError('invalid', `${branch} is a tag of ${name}. Commit to a branch instead`)
  if (!tagged && !waiting && branch !== MAIN && model?.versions && !request.imported) throw noRevision(name, branch)
  const served = tagged && (await servedCommit(call, name, branch))
  const allowed = withholds(served?.review) ? undefined : served
  const head = waiting && waiting.first > (allowed?.first ?? 0) ? waiting : allowed
  const entry = head ? entryOf(head) : { name, date: '', info: {}, files: [] }
  const approved = new Map(allowed && entryOf(allowed).files.map(({ path, oid }) => [path, oid]))
  const unapproved = entry.files.filter(({ path, oid }) => approved.get(path) !== oid)
  const blocked = tagged && repository.judge?.(tagged) ? tagged : undefined
  return { name, id: head?.version ?? EMPTY_COMMIT, entry, unapproved, blocked }
}

/** `tagged`: the commit that the branch is recorded with, even if it is refused. `waiting`: its newest one that can still be approved. */
async function commitsOn(
  repository: Repository,
  name: string,
  branch: string,
): Promise<{ tagged: VersionRecord | undefined; waiting?: VersionRecord | undefined }> {
  const id = await repository.tag(name, branch)
  let tagged = id === undefined ? undefined : await repository.version(name, id).catch(ignoreRefusal)
  if (tagged?.version === id && !hasReviews(repository.record)) return { tagged }
  let waiting: VersionRecord | undefined
  const acceptable = new Set<string>()
  for await (const one of repository.versions(name)) {
    const { state, needs = [], tags = [] } = one.review ?? {}
    if (one.version === id) tagged = one
    if (state === 'rejected' || repository.judge?.(one) || !needs.every((parent) => acceptable.has(parent))) continue
    acceptable.add(one.version)
    if (state === 'held' && (one.version === id || tags.includes(branch))) waiting = one
  }
  return { tagged, waiting }
}
