/** Puts together what a node needs for patches. */
import { join } from 'node:path'
import { formats } from '../../formats/index.js'
import { KeptPatches } from '../../protocol/deltas/kept-patches.js'
import { LEAST_PATCHED_BYTES, largeNeighbours, similarFiles } from '../../protocol/deltas/similar-files.js'
import { errorFields, type Logger } from '../../protocol/observe/log.js'
import type { StoredBlob } from '../../protocol/records/files.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { patientClock } from '../../protocol/runtime/patient-clock.js'
import type { NodeSettings } from '../../protocol/settings.js'
import type { ArrivingAsk } from '../../protocol/wire/arriving.js'
import type { Neighbours } from '../mesh/neighbours.js'
import { bytesPerSecond } from '../mesh/rate-limiter.js'
import type { Replica } from '../replica/replica.js'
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
    similar: (blob, scope) => similarBlobs(replica, blob, scope),
    clock: patientClock,
    onFailure: (error, { digest }) =>
      log.warn({ digest, ...errorFields(error) }, 'a patch failed; the rest of the blob is fetched whole'),
  })
  const thinLine: NodePatches['thinLine'] = async (scope, path) => {
    const { thin } = line
    if (!patches || replica.isBorrowing || !thin) return undefined
    if (mesh.members().some(({ peer }) => mesh.near(peer))) return { rate: thin.rate, least: LEAST_PATCHED_BYTES }
    const hasBase = (await largeNeighbours(replica.state, scope, path)).some(({ digest }) => parts.isCached(digest))
    return hasBase ? { rate: thin.rate, least: Math.max(LEAST_PATCHED_BYTES, thin.patchedBytes) } : undefined
  }
  return { supply, patching, thinLine }
}

/** A node that borrows its records would have to read them over the line. */
async function similarBlobs(
  replica: Replica,
  blob: StoredBlob & { path?: string },
  scope: string,
): Promise<StoredBlob[]> {
  if (replica.isBorrowing) return []
  const { state: metadata } = replica
  const path = blob.path ?? (await replica.holders(blob.digest)).find((holder) => holder.scope === scope)?.path
  const file = path === undefined ? undefined : await metadata.file(scope, path)
  const format = formats.find(({ name }) => name === metadata.scope(scope)?.format)
  return file?.digest === blob.digest ? similarFiles(file, { metadata, scope, format }) : []
}
