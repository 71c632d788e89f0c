/** The blobs that may serve as the base of a patch, by this node's records. It has those of the repositories that it may hold, and no others. */
import { formats } from '../../formats/index.js'
import type { StoredBlob } from '../../protocol/contract/records/files.js'
import { distantFiles, largeNeighbours, similarFiles } from '../../protocol/registry/similar-files.js'
import type { Replica } from '../replica/replica.js'
import type { BaseCandidates } from './patching.js'

const MOST_OTHER_REPOSITORIES = 32

export async function baseCandidates(
  replica: Replica,
  blob: StoredBlob & { path?: string },
  scope: string,
): Promise<BaseCandidates> {
  const none = { similar: [], distant: [] }
  // A node that borrows its records would have to read them over the line.
  if (replica.isBorrowing) return none
  const { state: metadata } = replica
  const path = blob.path ?? (await replica.holders(blob.digest)).find((holder) => holder.scope === scope)?.path
  const file = path === undefined ? undefined : await metadata.file(scope, path)
  if (file?.digest !== blob.digest) return none
  const format = formats.find(({ name }) => name === metadata.scope(scope)?.format)
  const similar = await similarFiles(file, { metadata, scope, format })
  const distant = await distantFiles(file, { metadata, scope, others: otherScopes(replica, scope) })
  const known = new Set(similar.map(({ digest }) => digest))
  return {
    similar: similar.map((base) => ({ ...base, scope })),
    distant: distant.filter(({ digest }) => !known.has(digest)),
  }
}

/** A quick guess for an upstream's file that has no record yet. */
export async function likelyBases(replica: Replica, scope: string, path: string): Promise<StoredBlob[]> {
  const scopes = [scope, ...otherScopes(replica, scope)]
  const found = await Promise.all(scopes.map((one) => largeNeighbours(replica.state, one, path)))
  // A file that is about to be replaced is no base, since its record goes.
  return found.flatMap((files, at) => files.filter((file) => at > 0 || file.path !== path))
}

/** The other repositories of the format that have files of their own. */
function otherScopes({ state }: Replica, scope: string): string[] {
  const format = state.scope(scope)?.format
  return state
    .repositories()
    .filter((other) => other.format === format && other.type !== 'virtual' && !other.snapshot && other.scope !== scope)
    .slice(0, MOST_OTHER_REPOSITORIES)
    .map((other) => other.scope)
}
