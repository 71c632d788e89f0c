/** The inventory of what is inside images and packages, and the background work that reads them. */

import type { Format } from '../../../protocol/format/format.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { AdvisoryLists } from '../../../protocol/registry/advisories/lists.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { Workers } from '../../jobs/workers/workers.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { Inventory } from './inventory.js'
import { LayerStore } from './layer-store.js'
import { retryUnread } from './queue.js'
import { queueingTask } from './queueing.js'
import { readingTask } from './reading-task.js'
import { smallVersionsTask } from './small-versions.js'

interface InventoryFeatureParts extends ProcessParts, Pick<OpenRepositories, 'registry'> {
  storage: PrimaryStorage
  workers: Workers
  gate: Gate
  formats: readonly Format[]
  knownAdvisories: { lists: AdvisoryLists }
}

const FOLLOW_MS = 5_000
const RETRY_MS = 3_600_000
const FORGET_MS = 6 * 3_600_000

function openInventory(parts: InventoryFeatureParts): Inventory {
  const { settings, storage, gate, registry, life, formats } = parts
  const { pool, state: metadata, logReader } = storage
  const { ending } = life
  const layers = new LayerStore({ pool, formats, ending })
  const inventory = new Inventory({
    pool,
    metadata,
    logReader,
    workers: parts.workers,
    gate,
    formats,
    layers,
    ending,
    lists: parts.knownAdvisories.lists,
    recorded: (record) => registry.recorded(record),
    isOn: settings.readImages !== false,
  })
  const { queue } = inventory
  life.onClose(() => queue.follower.close())
  const read = (): Promise<void> =>
    queue.read().catch((error: unknown) => {
      if (!ending.aborted) throw error
    })
  if (inventory.isOn) life.regularly(read, FOLLOW_MS, 'the contents of images and packages were not read')
  const retry = async (): Promise<unknown> => (await retryUnread(pool)) && queue.wake()
  life.regularly(retry, RETRY_MS, 'slow and evicted versions were not queued again')
  const forget = (): Promise<void> => layers.forgetRemoved(metadata.repositories().map(({ scope }) => scope))
  life.regularly(forget, FORGET_MS, 'the contents of removed layers were not forgotten')
  return inventory
}

export const inventoryFeature = feature({
  open: (parts: InventoryFeatureParts) => ({ inventory: openInventory(parts) }),
  tasks: [queueingTask, smallVersionsTask, readingTask],
  state: { tables: { unread_image: { is: 'derived' }, layer_contents: { is: 'derived' } } },
})
