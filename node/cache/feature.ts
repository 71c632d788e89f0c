/** The cache of files on the disk, and the blobs that are read from it or fetched into it. */

import { join } from 'node:path'
import { checkDisk } from '../../protocol/process/doctor/machine.js'
import { NODE_DISK } from '../../protocol/process/doctor/node-health.js'
import { errorFields } from '../../protocol/process/observe/log.js'
import { waitingRoom } from '../../protocol/runtime/reading/waiting-room.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { damageSentence } from '../../protocol/stores/packs/damage.js'
import { Scrubber } from '../../protocol/stores/scrub.js'
import type { NodeAccessParts } from '../access/feature.js'
import { type NodeProcessParts, nodeFeature } from '../feature.js'
import type { LinkParts } from '../link/feature.js'
import type { MeshParts } from '../mesh/feature.js'
import type { NodePatches } from '../patches/feature.js'
import type { Replica } from '../replica/replica.js'
import { NodeBlobs } from './blobs.js'

export const cacheFeature = nodeFeature({
  open: async ({ settings, alarm, log, life }: NodeProcessParts) => {
    const cache = await Cache.open(join(settings.data, 'cache'), {
      limit: settings.cacheBytes,
      awaitsPins: true,
      onPinsBeyondLimit: (bytes) =>
        log.warn({ bytes }, 'pinned files exceed the limit of the cache; enlarge it, or let sync policies pin less'),
      reverifyMs: settings.reverifySeconds * 1000,
      onDamage: (damage) => log.warn({ damage }, 'a cached blob is damaged'),
      onPackDamage: (damage) => alarm(`${damageSentence(damage)}; files that the cache has lost are fetched again`),
    })
    life.onClose(() => cache.close())
    life.onClose(await waitingRoom.useFolder(join(settings.data, 'reading')))
    return { cache }
  },
  observe: ({ cache }, metrics) => {
    metrics.gauge('cairn_cache_used_bytes', 'Bytes that cached blobs take.', () => cache.used)
    metrics.gauge('cairn_cache_limit_bytes', 'Bytes that cached blobs may take.', () => cache.limit)
  },
  checks: ({ settings }) => ({ disk: () => checkDisk(settings.data, NODE_DISK) }),
  status: ({ cache }) => ({ cache: { used: cache.used, limit: cache.limit } }),
})

interface BlobsNeeds extends NodeProcessParts, LinkParts, MeshParts, NodeAccessParts {
  cache: Cache
  replica: Replica
  patches: NodePatches
}

export const blobsFeature = nodeFeature({
  open: (parts: BlobsNeeds) => {
    const { settings, cache, replica, mesh, limits, patches, entitled, holds, covers, tracing, log, life } = parts
    const blobs = new NodeBlobs({
      cache,
      mesh: tracing?.mesh(mesh) ?? mesh,
      primary: parts.primaryBytes,
      guessedPrimary: parts.guessedBytes,
      limits,
      entitled,
      rebuilder: settings.patches ? patches.patching : undefined,
      covers: (certificate, scope) => covers(certificate.repositories, scope),
    })
    life.onClose(() => blobs.close())
    replica.state.snapshots.readFrom(blobs, holds)
    const scrubber = new Scrubber({
      store: cache.disk,
      metadata: replica.state,
      holders: (digest) => replica.holders(digest),
      bytesPerSecond: settings.scrubRate,
      onDone: (done) => log.info({ ...done }, 'the cache was verified'),
      onError: (error) => log.warn(errorFields(error), 'the cache could not be verified to its end'),
    })
    if (settings.scrubRate > 0) scrubber.start()
    life.onClose(() => scrubber.close())
    return { blobs, scrubber }
  },
  observe: ({ scrubber }, metrics) =>
    metrics.gauge('cairn_scrubbed_bytes_total', 'Bytes of the disk that were read again.', () => scrubber.bytes),
})
