/** Composes the parts through which a node's remote repositories read from the primary: listings, drafts, and files that are arriving. */
import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import type { NodeBlobs } from '../cache/blobs.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodePatches } from '../patches/open.js'
import type { Replica } from '../replica/replica.js'
import { LinkDrafts } from './drafts.js'
import { LinkListings } from './listings.js'
import { LinkOrigin, type LinkOriginParts } from './origin.js'
import { SiteArrivals, type SiteArrivalsParts } from './site-arrivals.js'
import { UnrecordedFiles } from './unrecorded-files.js'

export interface PrimaryOriginParts extends SiteArrivalsParts {
  link: PrimaryLink
  replica: Replica
  blobs: NodeBlobs
  patches: NodePatches
  /** Counts the bytes that reach the node past the mesh. */
  relayed: { fromPrimary: number; fromUpstreams: number }
  life: Lifetime
}

export interface PrimaryOrigin {
  origin: LinkOrigin
  listings: LinkListings
  drafts: LinkDrafts
  site: SiteArrivals
}

const RECORD_AGAIN_MS = 60_000

export async function openPrimaryOrigin(data: string, parts: PrimaryOriginParts): Promise<PrimaryOrigin> {
  const { link, replica, blobs, patches, relayed, life } = parts
  const reached: LinkOriginParts['reached'] = (position, timeoutMs) => replica.reached(position, timeoutMs)
  const fromPrimary = (bytes: number) => {
    relayed.fromPrimary += bytes
  }
  const fromUpstream = (bytes: number) => {
    relayed.fromUpstreams += bytes
  }
  const site = new SiteArrivals(parts)
  const listings = new LinkListings({ link, metadata: replica.state, blobs, reached, onArrived: fromPrimary })
  const isShared = async (scope: string, path: string) =>
    site.neighbours(scope).length > 0 || (await patches.thinLine(scope, path)) !== undefined
  const drafts = new LinkDrafts({ link, blobs, isShared, onArrived: fromUpstream })
  const unrecorded = new UnrecordedFiles(data, link)
  await unrecorded.load()
  // The regular attempt reports what fails here.
  link.onChange(() => void unrecorded.record().catch(() => undefined))
  life.regularly(() => unrecorded.record(), RECORD_AGAIN_MS, 'files that clients got from drafts were not recorded')
  life.following(() => drafts.settled())
  life.onClose(async () => void (await unlessLate(drafts.settled())))
  const origin = new LinkOrigin({
    link,
    listings,
    drafts,
    unrecorded,
    reached,
    recorded: (scope, path, timeoutMs, digest) => replica.recorded(scope, path, timeoutMs, digest),
    open: (file, scope) => blobs.open(file, scope),
    take: (body, size, onWriting) => blobs.take(body, size, onWriting),
    received: (bytes) => {
      fromUpstream(bytes)
      return blobs.throttle(bytes)
    },
    onReadable: (scope, path, arrival) => blobs.arrivals.add(scope, path, arrival),
    thinLine: patches.thinLine,
    crossedLine: (bytes, sinceMs) => patches.patching.crossedLine(bytes, sinceMs),
    now: patientClock.now,
    site,
    ending: life.ending,
  })
  return { origin, listings, drafts, site }
}
