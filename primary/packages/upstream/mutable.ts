/** Whether the upstream may change the bytes under a path: the repository's setting or the format says so. */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import type { Format } from '../../../protocol/format/format.js'

export function isMutable(repository: RepositoryRecord, format: Format, path: string): boolean {
  return repository.redeploy || format.upstream?.mutable?.(path) === true
}
