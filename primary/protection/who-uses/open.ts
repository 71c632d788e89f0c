/** Starts the background work for who-uses: indexing the dependencies of versions, and warning about blocked versions. */

import { formats } from '../../../formats/index.js'
import type { Principal } from '../../../protocol/contract/records/principal.js'
import type { PrimarySettings } from '../../../protocol/process/settings.js'
import type { Gate } from '../../../protocol/registry/access/gate.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { OpenFleet } from '../../fleet/open.js'
import { sendMail } from '../../integrations/messages/mail.js'
import type { MailSetup } from '../../integrations/messages/mail-setup.js'
import { siteOf } from '../../integrations/messages/open.js'
import type { Workers } from '../../jobs/workers/workers.js'
import type { OpenRepositories } from '../../packages/repositories/open.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { Advisories } from '../advisories/advisories.js'
import type { Inventory } from '../inventory/inventory.js'
import type { BlockParts } from './blocks.js'
import { DependencyIndex } from './dependencies.js'
import { SavedLockFiles } from './lock-files.js'
import { type MalwareInUse, malwareInUse } from './malware-in-use.js'
import type { FindUsingBuilds, UseReportParts } from './report.js'
import { UsedNames } from './used-names.js'
import { UserWarnings, type WarningParts } from './warnings.js'

export type WhoUses = UseReportParts &
  BlockParts & {
    /** Lists the malware that was downloaded, or is in the organisation's own versions. */
    malwareInUse: (principal: Principal) => Promise<MalwareInUse>
  }

export interface WhoUsesParts
  extends Pick<OpenRepositories, 'registry' | 'downloads' | 'downloaders' | 'downloadWays'>,
    Pick<BlockParts, 'ruleBook'>,
    Pick<OpenFleet, 'holdings' | 'nodes'> {
  storage: PrimaryStorage
  workers: Workers
  gate: Gate
  advisories: Advisories
  inventory: Inventory
  findUsingBuilds: FindUsingBuilds
  mailSetup: Pick<MailSetup, 'server'>
  life: Lifetime
}

const FOLLOW_MS = 5_000

export function openWhoUses(settings: PrimarySettings, parts: WhoUsesParts): WhoUses {
  const { storage, gate, registry, ruleBook, downloads, downloadWays, holdings, nodes, inventory, life } = parts
  const { pool, state: metadata, ledger, logReader } = storage
  const { ending } = life
  const usedNames = new UsedNames(pool)
  // The first search tries again after a failure, and reports it.
  usedNames.read().catch(() => undefined)
  const onAdded = (keys: string[]): void => {
    usedNames.add(keys)
    warnings.markAdded(keys)
  }
  const lockFiles = new SavedLockFiles(pool, onAdded)
  const mail: WarningParts['mail'] = () => {
    const { server } = parts.mailSetup
    return server && ((to, message) => sendMail(server, { to, message, site: siteOf(settings) }, ending))
  }
  const { lists } = parts.advisories.known
  const warnings = new UserWarnings({ pool, metadata, gate, downloadWays, lockFiles, lists, formats, ledger, mail })

  const recorded = registry.recorded.bind(registry)
  const dependencies = new DependencyIndex({
    pool,
    logReader,
    workers: parts.workers,
    metadata,
    formats,
    recorded,
    onAdded,
    nowMs: Date.now,
    ending,
  })
  life.onClose(() => dependencies.follower.close())
  inventory.onAdded(onAdded)
  parts.downloaders.onWritten((counts) => warnings.markDownloaded(counts))
  life.regularly(() => warnings.notifyUsers(Date.now()), FOLLOW_MS, 'the users of a bad version were not told')
  const reporting: UseReportParts = {
    pool,
    metadata,
    gate,
    registry,
    formats,
    knownAdvisories: parts.advisories.known,
    dependencies,
    lockFiles,
    usedNames,
    downloads,
    downloadWays,
    holdings,
    nodes,
    findUsingBuilds: parts.findUsingBuilds,
    inventory,
  }
  return {
    ...reporting,
    ruleBook,
    malwareInUse: (principal) => malwareInUse({ ...reporting, warnings }, principal),
  }
}
