/** Opens what a node keeps on its disk: the cache of files, the publishes that wait for the primary, and the replica. */
import { join } from 'node:path'
import type { Logger } from '../../protocol/process/observe/log.js'
import type { NodeSettings } from '../../protocol/process/settings.js'
import type { Lifetime } from '../../protocol/runtime/lifetime.js'
import { waitingRoom } from '../../protocol/runtime/reading/waiting-room.js'
import { Cache } from '../../protocol/stores/cache/cache.js'
import { damageSentence } from '../../protocol/stores/packs/damage.js'
import { Pending } from '../lease/pending.js'
import type { PrimaryLink } from '../link/link.js'
import type { NodeIdentity } from '../membership/identity.js'
import { BorrowedRows } from './borrowed-rows.js'
import type { SystemClock } from './knowledge.js'
import { Replica } from './replica.js'

export interface NodeStoresParts {
  self: NodeIdentity
  link: PrimaryLink
  clock: SystemClock | undefined
  alarm: (sentence: string) => void
  log: Logger
  life: Lifetime
}

export interface NodeStores {
  cache: Cache
  pending: Pending
  borrowed: BorrowedRows
  replica: Replica
}

export async function openStores(settings: NodeSettings, parts: NodeStoresParts): Promise<NodeStores> {
  const { self, link, clock, alarm, log, life } = parts
  // The cache is opened first: if the disk is full, it makes room for the others.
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

  const pending = await Pending.open(join(settings.data, 'pending'))
  life.onClose(() => pending.close())

  const borrowed = new BorrowedRows({ fleet: self.fleet, link, replica: () => replica })
  const replica: Replica = await Replica.open({
    dir: join(settings.data, 'replica'),
    fleet: self.fleet,
    publicKey: Buffer.from(self.logKey, 'base64url'),
    onAlarm: alarm,
    ...(clock ? { clock } : {}),
    wrapRows: (rows) => pending.over(rows),
    borrowed,
  })
  life.onClose(() => replica.close())
  return { cache, pending, borrowed, replica }
}
