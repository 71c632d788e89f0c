/** Shares the primary's memory of builds with its nodes (wire/builds.ts), so that one office's build teaches all others. */

import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import { decodePaths, encodePaths } from '../../protocol/contract/wire/builds.js'
import { empty, type Reply } from '../../protocol/http/reply.js'
import type { HttpRequest } from '../../protocol/http/request.js'
import type { BuildMemory } from '../../protocol/registry/ahead/past-builds.js'
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { ScopeFilter } from './blobs.js'

export interface FleetBuildsParts {
  memory: BuildMemory
  /** The repository itself, or the members of a virtual one. */
  membersOf: (record: RepositoryRecord) => RepositoryRecord[]
}

/** The paths of a virtual repository name packages of all its members, so the node must be allowed to hold them all. */
export async function answerBuilds(
  { memory, membersOf }: FleetBuildsParts,
  record: RepositoryRecord | undefined,
  request: HttpRequest,
  sees: ScopeFilter,
): Promise<Reply> {
  if (!record || ![record, ...membersOf(record)].every(({ scope }) => sees(scope)))
    throw new RegistryError('forbidden', 'There is no such repository, or this node may not hold all of it')
  const paths = await decodePaths(request.body)
  if (request.method === 'PUT') {
    await memory.learn(record.scope, paths)
    return empty()
  }
  const body = await encodePaths(await memory.recall(record.scope, paths))
  return { status: 200, headers: { 'content-type': 'application/octet-stream' }, body }
}
