/** Opens a node's repositories: hosted ones, in which it publishes leased names itself, and all others as remotes of the primary. */
import { archiveReader } from '../../formats/contents.js'
import { formats } from '../../formats/index.js'
import type { Absences } from '../../protocol/kinds/absences.js'
import { FileLicences } from '../../protocol/kinds/file-facts.js'
import { type HostedParts, HostedRepository } from '../../protocol/kinds/hosted.js'
import type { ListingCache } from '../../protocol/kinds/listings.js'
import { RecordedRepository } from '../../protocol/kinds/recorded.js'
import { RemoteRepository } from '../../protocol/kinds/remote.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import type { RegistryOptions } from '../../protocol/serving/registry.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { LinkDrafts } from '../link/drafts.js'
import type { PrimaryLink } from '../link/link.js'
import type { LinkListings } from '../link/listings.js'
import { LinkOrigin, type LinkOriginParts } from '../link/origin.js'
import type { NodePatches } from '../patches/open.js'
import type { Replica } from '../replica/replica.js'

/** Time for which a missing file is remembered. The primary remembers it for longer. */
const ABSENT_MS = 5_000
/** Longest wait for the primary, which answers sooner, if necessary with what it has cached. */
const PATIENCE_MS = 4_000

export interface NodeRepositoriesParts extends Pick<LinkOriginParts, 'site' | 'ending'> {
  replica: Replica
  link: PrimaryLink
  blobs: NodeBlobs
  hosted: HostedParts
  absences: Absences
  listings: ListingCache
  linkListings: LinkListings
  drafts: LinkDrafts
  onListingRead: (scope: string, name: string) => void
  /** Called with the number of bytes whenever some have arrived from an upstream. */
  onArrived: (bytes: number) => void
  patches: NodePatches
}

export function openRepositories({
  replica,
  link,
  blobs,
  hosted,
  absences,
  listings,
  linkListings,
  drafts,
  onListingRead,
  onArrived,
  patches,
  site,
  ending,
}: NodeRepositoriesParts): Pick<RegistryOptions, 'open' | 'buildIndexes'> {
  const { state } = replica
  const licences = new FileLicences(archiveReader())
  const origin = new LinkOrigin({
    link,
    listings: linkListings,
    drafts,
    reached: (position, timeoutMs) => replica.reached(position, timeoutMs),
    recorded: (scope, path, timeoutMs, digest) => replica.recorded(scope, path, timeoutMs, digest),
    open: (file, scope) => blobs.open(file, scope),
    take: (body, size, onWriting) => blobs.take(body, size, onWriting),
    received: (bytes) => {
      onArrived(bytes)
      return blobs.throttle(bytes)
    },
    onStoring: (scope, path, arrival) => blobs.arrivals.add(scope, path, arrival),
    thinLine: patches.thinLine,
    crossedLine: (bytes, sinceMs) => patches.patching.crossedLine(bytes, sinceMs),
    now: patientClock.now,
    site,
    ending,
  })
  const openListing = linkListings.open.bind(linkListings)
  const open: RegistryOptions['open'] = (record) => {
    const format = formats.find(({ name }) => name === record.format)
    const { upstream, grammar } = format ?? {}
    const readLicence = licences.ofPublished(format)
    if (record.type === 'local' && !record.snapshot)
      return new HostedRepository(record, state, { ...hosted, isCache: true, nameOf: grammar?.name, readLicence })
    if (record.type === 'local') return new RecordedRepository(record, state, blobs, grammar?.name, readLicence)
    if (record.type !== 'remote' || !upstream)
      return new RemoteRepository(record, state, blobs, undefined, grammar?.name)
    const times = { nowMs: Date.now, absentMs: ABSENT_MS, patienceMs: PATIENCE_MS }
    const parts = { origin, upstream, listings, openListing, absences, licences, onListingRead, ...times }
    return new RemoteRepository(record, state, blobs, { ...parts, drafts: drafts.claimed })
  }
  return {
    open,
    buildIndexes: async (record, set) => (await origin.check(record, set)).known,
  }
}
