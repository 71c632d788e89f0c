/** How a node's remote repositories read from the primary: listings, drafts, and files that are arriving. */

import { unlessLate } from '../../protocol/registry/kinds/checks.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import type { NodeAccessParts } from '../access/feature.js'
import type { NodeBlobs } from '../cache/blobs.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import type { MeshParts } from '../mesh/feature.js'
import type { NodePatches } from '../patches/feature.js'
import type { Replica } from '../replica/replica.js'
import { LinkDrafts } from './drafts.js'
import { LinkListings } from './listings.js'
import { LinkOrigin, type LinkOriginParts } from './origin.js'
import { SiteArrivals } from './site-arrivals.js'
import { UnrecordedFiles } from './unrecorded-files.js'

interface OriginNeeds extends NodeProcessParts, LinkParts, NodeAccessParts, MeshParts {
  replica: Replica
  blobs: NodeBlobs
  patches: NodePatches
}

export interface PrimaryOrigin {
  origin: LinkOrigin
  listings: LinkListings
  drafts: LinkDrafts
  site: SiteArrivals
}

const RECORD_AGAIN_MS = 60_000

export const originFeature = nodeFeature({ open: async (parts: OriginNeeds) => ({ origin: await openOrigin(parts) }) })

async function openOrigin(parts: OriginNeeds): Promise<PrimaryOrigin> {
  const { settings, link, replica, blobs, patches, relayed, life } = parts
  const reached: LinkOriginParts['reached'] = (position, timeoutMs) => replica.reached(position, timeoutMs)
  const fromPrimary = (bytes: number) => {
    relayed.fromPrimary += bytes
  }
  const fromUpstream = (bytes: number) => {
    relayed.fromUpstreams += bytes
  }
  const site = siteArrivals(parts)
  const listings = new LinkListings({ link, metadata: replica.state, blobs, reached, onArrived: fromPrimary })
  const isShared = async (scope: string, path: string) =>
    site.neighbours(scope).length > 0 || (await patches.thinLine(scope, path)) !== undefined
  const drafts = new LinkDrafts({ link, blobs, isShared, onArrived: fromUpstream })
  const unrecorded = new UnrecordedFiles(settings.data, link)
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

function siteArrivals({ mesh, limits, replica, gate, holds, covers, isStale, later }: OriginNeeds): SiteArrivals {
  return new SiteArrivals({
    mesh,
    limits,
    covers: ({ repositories }, scope) => covers(repositories, scope) && !isStale(scope),
    open: (scope) => {
      const record = replica.state.scope(scope)
      return record?.type === 'remote' && holds(record)
        ? later('registry').repository(record, gate.anonymous)
        : undefined
    },
  })
}
