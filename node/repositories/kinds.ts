/** Opens a node's repositories: hosted ones, in which it publishes leased names itself, and all others as remotes of the primary. */
import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import { FileLicences } from '../../protocol/registry/kinds/file-facts.js'
import { type HostedParts, HostedRepository } from '../../protocol/registry/kinds/hosted.js'
import { RecordedRepository } from '../../protocol/registry/kinds/recorded.js'
import type { Absences } from '../../protocol/registry/kinds/remote/absences.js'
import type { ListingCache } from '../../protocol/registry/kinds/remote/listings.js'
import { RemoteRepository } from '../../protocol/registry/kinds/remote/remote.js'
import type { RegistryOptions } from '../../protocol/registry/serving/registry-options.js'
import { neverBack } from '../../protocol/runtime/clock.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { PrimaryOrigin } from '../origin/feature.js'
import type { Replica } from '../replica/replica.js'

/** Time for which a missing file is remembered. The primary remembers it for longer. */
const ABSENT_MS = 5_000
/** Longest wait for the primary, which answers sooner, if necessary with what it has cached. */
const PATIENCE_MS = 4_000

export interface NodeRepositoriesParts {
  replica: Replica
  primary: PrimaryOrigin
  blobs: NodeBlobs
  hosted: HostedParts
  absences: Absences
  listings: ListingCache
  onListingRead: (scope: string, name: string) => void
}

export function openRepositories(parts: NodeRepositoriesParts): Pick<RegistryOptions, 'open' | 'buildIndexes'> {
  const { replica, primary, blobs, hosted, absences, listings, onListingRead } = parts
  const { state } = replica
  const { origin, drafts } = primary
  const licences = new FileLicences(archiveReader())
  const openListing = primary.listings.open.bind(primary.listings)
  const open: RegistryOptions['open'] = (record) => {
    const format = formats.find(({ name }) => name === record.format)
    const { upstream, grammar } = format ?? {}
    const readLicence = licences.ofPublished(format)
    if (record.type === 'local' && !record.snapshot)
      return new HostedRepository(record, state, { ...hosted, isCache: true, nameOf: grammar?.name, readLicence })
    if (record.type === 'local') return new RecordedRepository(record, state, blobs, grammar?.name, readLicence)
    if (record.type !== 'remote' || !upstream)
      return new RemoteRepository(record, state, blobs, undefined, grammar?.name)
    const times = { nowMs: neverBack(), absentMs: ABSENT_MS, patienceMs: PATIENCE_MS }
    const remote = { origin, upstream, listings, openListing, absences, licences, onListingRead, ...times }
    return new RemoteRepository(record, state, blobs, { ...remote, drafts: drafts.claimed })
  }
  return {
    open,
    buildIndexes: async (record, set) => (await origin.check(record, set)).known,
  }
}
