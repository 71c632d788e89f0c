/**
 * The repositories that somebody may see, for `cairn run`, which runs in the node's process and chooses among them before its command
 * starts. The pages of the REST list would take several times as long in a registry with thousands.
 */
import { formats } from '../../formats/index.js'
import type { RepositoryRecord } from '../../protocol/contract/records/repositories.js'
import type { MirroredSite } from '../../protocol/format/client-guide.js'
import { mirroredSiteOf } from '../../protocol/format/client-lines.js'
import type { Gate } from '../../protocol/registry/access/gate.js'
import type { Metadata } from '../../protocol/stores/metadata/metadata.js'
import type { NodeRemoval } from '../membership/removal.js'

/** The fields with an underscore are those of REST. */
export interface VisibleRepository extends Pick<RepositoryRecord, 'key' | 'format' | 'type' | 'members'> {
  isPublic: boolean
  /** This node may hold it. */
  isHeld: boolean
  snapshot_of: string | undefined
  mirrored_site: MirroredSite | undefined
}

interface VisibleRepositoryParts {
  state: Pick<Metadata, 'repositories'>
  gate: Gate
  holds: (record: RepositoryRecord) => boolean
  removal: Pick<NodeRemoval, 'refuse'>
}

/** In the order of their keys. Their members include those that the holder of the token may not see. Throws what the gate throws. */
export async function visibleRepositories(
  { state, gate, holds, removal }: VisibleRepositoryParts,
  token: string | undefined,
): Promise<VisibleRepository[]> {
  removal.refuse()
  const principal = token === undefined ? gate.anonymous : await gate.authenticate(`Bearer ${token}`, '127.0.0.1')
  return state
    .repositories()
    .filter((record) => gate.sees(principal, record))
    .map((record) => ({
      key: record.key,
      format: record.format,
      type: record.type,
      members: record.members,
      isPublic: record.public,
      isHeld: holds(record),
      snapshot_of: record.snapshot?.source.key,
      mirrored_site: mirroredSiteOf(record, formats),
    }))
}
