/** Puts together what a node needs for patches. */
import { join } from 'node:path'
import type { ArrivingAsk } from '../../protocol/contract/wire/arriving.js'
import { LEAST_PATCHED_BYTES } from '../../protocol/contract/wire/patch.js'
import { errorFields, type Logger } from '../../protocol/process/observe/log.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import { KeptPatches } from '../../protocol/stores/deltas/kept-patches.js'
import type { Neighbours } from '../mesh/neighbours.js'
import { bytesPerSecond } from '../mesh/rate-limiter.js'
import type { Replica } from '../replica/replica.js'
import { baseCandidates, likelyBases } from './candidates.js'
import { LineSpeed } from './line-speed.js'
import { PatchSupply, type PatchSupplyParts } from './patch-supply.js'
import { Patching, type PatchingParts } from './patching.js'

export interface NodePatches {
  supply: PatchSupply
  patching: Patching
  /** Describes the line if an upstream's file should be recorded first: for a patch, or to share it in the site. */
  thinLine: (scope: string, path: string) => Promise<Pick<ArrivingAsk, 'rate' | 'least'> | undefined>
}

export interface NodePatchesParts extends Omit<PatchSupplyParts, 'kept'>, Pick<PatchingParts, 'isCached' | 'open'> {
  mesh: Neighbours
  replica: Replica
  log: Logger
  life: Lifetime
}

/** The room for a hub's patches, as a share of its cache. */
const KEPT_SHARE = 0.05
/** Without a base, waiting for the record only helps neighbours that ask late, so the upstream must be so many times as fast. */
const SHARING_FACTOR = 2

export function openPatches(
  { data, hub, cacheBytes, downloadRate, patches }: NodeSettings,
  parts: NodePatchesParts,
): NodePatches {
  const { mesh, replica, log, life } = parts
  const kept = hub ? new KeptPatches(join(data, 'patches'), cacheBytes * KEPT_SHARE) : undefined
  life.onClose(async () => kept?.close())
  const supply = new PatchSupply({ ...parts, kept })
  const line = new LineSpeed(() => downloadRate && bytesPerSecond(downloadRate, Date.now()), patientClock.now)
  const patching = new Patching({
    ...parts,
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
    const hasBase = bases.some(({ digest }) => parts.isCached(digest))
    return hasBase ? { rate: thin.rate, least: Math.max(LEAST_PATCHED_BYTES, thin.patchedBytes) } : undefined
  }
  return { supply, patching, thinLine }
}
