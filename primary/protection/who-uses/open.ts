/** Starts the background work for who-uses: indexing the dependencies of versions and images, and warning about blocked versions. */

import { ecosystemsOf } from '../../../formats/ecosystems.js'
import { formats } from '../../../formats/index.js'
import type { Gate } from '../../../protocol/access/gate.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { PrimarySettings } from '../../../protocol/settings.js'
import type { OpenFleet } from '../../fleet/open.js'
import { sendMail } from '../../integrations/messages/mail.js'
import { mailServerOf, siteOf } from '../../integrations/messages/open.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { UpstreamClientOptions } from '../../packages/upstream/client.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { Advisories } from '../advisories/advisories.js'
import type { BlockParts } from './blocks.js'
import { DependencyIndex } from './dependencies.js'
import { readImages, retrySlowImages } from './images.js'
import { LayerStore } from './layer-store.js'
import { SavedLockFiles } from './lock-files.js'
import type { FindUsingBuilds, UseReportParts } from './report.js'
import { UserWarnings, type WarningParts } from './warnings.js'

export type WhoUses = UseReportParts &
  Pick<BlockParts, 'repositories'> & {
    layers: LayerStore
    /** Reads new versions and images now, instead of within the next seconds. */
    catchUp: () => Promise<void>
  }

export interface WhoUsesParts
  extends Pick<OpenRepositories, 'repositories' | 'registry' | 'downloads'>,
    Pick<OpenFleet, 'holdings' | 'nodes'> {
  storage: PrimaryStorage
  gate: Gate
  advisories: Advisories
  findUsingBuilds: FindUsingBuilds
  outside: UpstreamClientOptions
  life: Lifetime
}

const FOLLOW_MS = 5_000
const RETRY_MS = 3_600_000
const FORGET_MS = 6 * 3_600_000

export function openWhoUses(settings: PrimarySettings, parts: WhoUsesParts): WhoUses {
  const { storage, gate, registry, repositories, downloads, holdings, nodes, life } = parts
  const { pool, state: metadata, ledger, blobs, logReader } = storage
  const { ending } = life
  const onAdded = (keys: string[]) => warnings.markAdded(keys)
  const lockFiles = new SavedLockFiles(pool, onAdded)
  const server = mailServerOf(settings, parts.outside)
  const mail: WarningParts['mail'] =
    server && ((to, message) => sendMail(server, { to, message, site: siteOf(settings) }, ending))
  const { lists } = parts.advisories.known
  const warnings = new UserWarnings({ pool, metadata, gate, registry, lockFiles, lists, formats, ledger, mail })

  const recorded = registry.recorded.bind(registry)
  let mayHaveImages = true
  const onLayers = () => {
    mayHaveImages = true
  }
  const dependencies = new DependencyIndex({ pool, logReader, metadata, formats, recorded, onAdded, onLayers, ending })
  life.onClose(() => dependencies.follower.close())
  const ecosystems = ecosystemsOf(formats)
  const layers = new LayerStore({ pool, formats: ecosystems, ending })
  const turn = new SerialQueue()
  const read = () =>
    turn.run(async () => {
      if (!mayHaveImages) return
      mayHaveImages = false
      await readImages({ pool, blobs, layers, formats: ecosystems, onAdded, ending }).catch((error: unknown) => {
        onLayers()
        throw error
      })
    })
  const catchUp = async () => {
    await dependencies.catchUp()
    if (settings.readImages !== false) await read()
  }
  const unlessEnding = (task: () => Promise<unknown>) => () =>
    task().catch((error: unknown) => {
      if (!ending.aborted) throw error
    })
  if (settings.readImages !== false) life.regularly(unlessEnding(read), FOLLOW_MS, 'the layers of images were not read')
  life.regularly(
    async () => (await retrySlowImages(pool)) && onLayers(),
    RETRY_MS,
    'slow images were not put back in line',
  )
  life.regularly(() => warnings.notifyUsers(Date.now()), FOLLOW_MS, 'the users of a bad version were not told')
  life.regularly(() => layers.forgetRemoved(), FORGET_MS, 'the contents of removed layers were not forgotten')
  return {
    pool,
    metadata,
    gate,
    registry,
    repositories,
    dependencies,
    lockFiles,
    downloads,
    holdings,
    nodes,
    findUsingBuilds: parts.findUsingBuilds,
    layers,
    catchUp,
  }
}
