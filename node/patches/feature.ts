/** Patches, from which blobs are rebuilt where the line is thin. A hub also keeps them for its region. */

import { join } from 'node:path'
import type { ArrivingAsk } from '../../protocol/contract/wire/arriving.js'
import { LEAST_PATCHED_BYTES } from '../../protocol/contract/wire/patch.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import type { Cache } from '../../protocol/stores/cache/cache.js'
import { KeptPatches } from '../../protocol/stores/deltas/kept-patches.js'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { PrimaryLink } from '../link/link.js'
import type { MeshParts } from '../mesh/feature.js'
import { bytesPerSecond } from '../mesh/rate-limiter.js'
import type { Replica } from '../replica/replica.js'
import { baseCandidates, likelyBases } from './candidates.js'
import { LineSpeed } from './line-speed.js'
import { PatchSupply } from './patch-supply.js'
import { Patching } from './patching.js'

export interface NodePatches {
  supply: PatchSupply
  patching: Patching
  /** Describes the line if an upstream's file should be recorded first: for a patch, or to share it in the site. */
  thinLine: (scope: string, path: string) => Promise<Pick<ArrivingAsk, 'rate' | 'least'> | undefined>
}

interface PatchesNeeds extends NodeProcessParts, NodeAccessParts, MeshParts {
  link: PrimaryLink
  cache: Cache
  replica: Replica
}

/** The room for a hub's patches, as a share of its cache. */
const KEPT_SHARE = 0.05
/** Without a base, waiting for the record only helps neighbours that ask late, so the upstream must be so many times as fast. */
const SHARING_FACTOR = 2

export const patchesFeature = nodeFeature({
  open: (parts: PatchesNeeds) => ({ patches: openPatches(parts) }),
  observe: ({ patches }, metrics) => {
    const { counts } = patches.patching
    metrics.gauge('cairn_patch_rebuilt_bytes_total', 'Bytes of blobs that patches gave.', () => counts.rebuiltBytes)
    metrics.gauge('cairn_patch_received_bytes_total', 'Bytes of those patches.', () => counts.patchBytes)
    metrics.gauge('cairn_patch_failures_total', 'Patches that were wrong or broke off.', () => counts.failures)
  },
})

function openPatches(parts: PatchesNeeds): NodePatches {
  const { settings, link, cache, replica, mesh, limits, entitled, log, life, later } = parts
  const { data, hub, cacheBytes, downloadRate, patches } = settings
  const kept = hub ? new KeptPatches(join(data, 'patches'), cacheBytes * KEPT_SHARE) : undefined
  life.onClose(async () => kept?.close())
  const supply = new PatchSupply({ link, mesh, limits, entitled, kept })
  const line = new LineSpeed(() => downloadRate && bytesPerSecond(downloadRate, Date.now()), patientClock.now)
  const patching = new Patching({
    isCached: (digest) => cache.has(digest),
    open: (blob, scope) => later('blobs').open(blob, scope),
    supply,
    line,
    candidates: (blob, scope) => baseCandidates(replica, blob, scope),
    clock: patientClock,
    onFailure: (error, { digest }) =>
      log.warn({ digest, ...errorFields(error) }, 'a patch failed; the rest of the blob is fetched whole'),
  })
  const thinLine: NodePatches['thinLine'] = async (scope, path) => {
    const { thin } = line
    if (!patches || replica.isBorrowing || !thin) return undefined
    const bases = await likelyBases(replica, scope, path)
    if (mesh.members().some(({ peer }) => mesh.near(peer)))
      return { rate: thin.rate * (bases.length > 0 ? 1 : SHARING_FACTOR), least: LEAST_PATCHED_BYTES }
    const hasBase = bases.some(({ digest }) => cache.has(digest))
    return hasBase ? { rate: thin.rate, least: Math.max(LEAST_PATCHED_BYTES, thin.patchedBytes) } : undefined
  }
  return { supply, patching, thinLine }
}
