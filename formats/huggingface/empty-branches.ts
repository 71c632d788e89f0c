/**
 * Branches that were created before their model had a commit. A tag needs a version, so their names are noted on the blob that stands for the
 * empty commit, and go with it. The first commit on such a branch records it like any other.
 */

import type { Repository } from '../../protocol/format/repository.js'
import type { RouteCall } from '../../protocol/format/route.js'
import { changePackage } from '../../protocol/registry/kinds/change-package.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { fieldsIn } from '../text/facts.js'
import { stringsIn } from '../text/json.js'
import { blobsOf } from './name.js'

/** Clients expect a new model to have a commit on `main`. This one has no files and is no version: an empty blob under its id stands for it. */
export const EMPTY_COMMIT = '0'.repeat(40)

const MOST_BRANCHES = 100

/** The result may name branches that have got a commit since. */
export async function emptyBranchesOf(repository: Repository, name: string): Promise<string[]> {
  // Only a model that was created here can have any, and an upstream must not be asked for them.
  const local = repository.virtual?.narrowed(({ type }) => type === 'local') ?? repository
  const blob = local.record.type === 'remote' ? undefined : await local.version(blobsOf(name), EMPTY_COMMIT)
  return stringsIn(fieldsIn(blob?.meta ?? '').branches)
}

/** Returns false if nothing had to be changed. */
export async function noteEmptyBranch(
  call: RouteCall<unknown>,
  name: string,
  branch: string,
  exists: boolean,
): Promise<boolean> {
  const position = await changePackage(call, blobsOf(name), async () => {
    const before = await emptyBranchesOf(call.repository, name)
    if (before.includes(branch) === exists) return undefined
    const branches = exists ? [...before, branch] : before.filter((one) => one !== branch)
    if (branches.length > MOST_BRANCHES) throw pastLimit('A model without commits', MOST_BRANCHES, 'branches')
    const meta = JSON.stringify({ branches })
    return { steps: [{ kind: 'amend', package: blobsOf(name), version: EMPTY_COMMIT, meta }] }
  })
  return position !== undefined
}
