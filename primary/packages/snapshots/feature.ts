/** Snapshots: frozen copies of repositories. The code that takes one is loaded when it is first needed. */

import { formats } from '../../../formats/index.js'
import type { KnownAdvisories } from '../../../protocol/registry/advisories/known.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { OpenRepositories } from '../repositories/open.js'
import { snapshotBlobs } from './kept-blobs.js'
import { snapshotEndpoints } from './snapshots.endpoints.js'
import type { TakeSnapshot } from './take.js'

interface SnapshotsFeatureParts extends ProcessParts, Pick<OpenRepositories, 'repositories' | 'registry' | 'indexer'> {
  storage: PrimaryStorage
  knownAdvisories: KnownAdvisories
}

function open({ storage, repositories, registry, indexer, knownAdvisories: advisories, now }: SnapshotsFeatureParts) {
  const { pool, state: metadata, blobs } = storage
  const taking = { pool, metadata, blobs, formats, repositories, registry, indexer, advisories, now }
  const takeSnapshot: TakeSnapshot = async (...asked) => (await import('./take.js')).takeSnapshot(taking, ...asked)
  return { takeSnapshot }
}

export const snapshotsFeature = feature({
  open,
  endpoints: [snapshotEndpoints],
  state: { blobs: snapshotBlobs },
})
