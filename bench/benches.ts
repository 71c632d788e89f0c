/** All benches, in the order in which they run. */

import type { Bench } from './bench.js'
import { advisories } from './rows/advisories.js'
import { apply } from './rows/apply.js'
import { backups } from './rows/backup.js'
import { budgets } from './rows/budgets.js'
import { buildCache } from './rows/build-cache.js'
import { catchUp } from './rows/catch-up.js'
import { churn } from './rows/churn.js'
import { company } from './rows/company.js'
import { conda } from './rows/conda.js'
import { engines } from './rows/engine.js'
import { fanout } from './rows/fanout.js'
import { fleetBytes, fleetTimes } from './rows/fleet.js'
import { guards } from './rows/guards.js'
import { imports } from './rows/import.js'
import { indexes } from './rows/index.js'
import { indexSetMemory, indexSets } from './rows/index-set.js'
import { installs } from './rows/install.js'
import { largeFile } from './rows/large-file.js'
import { rss } from './rows/memory.js'
import { meshSwarm } from './rows/mesh-swarm.js'
import { mirror } from './rows/mirror.js'
import { model, modelFanout } from './rows/model.js'
import { farOffice, moreOfficeClients, officeTunnel } from './rows/office.js'
import { offline } from './rows/offline.js'
import { packument } from './rows/packument.js'
import { patchBytes, patchMemory, patchTimes } from './rows/patches.js'
import { plugins } from './rows/plugins.js'
import { promotion } from './rows/promotion.js'
import { publishes } from './rows/publish.js'
import { repoSnapshot } from './rows/repo-snapshot.js'
import { sbom } from './rows/sbom.js'
import { simulation } from './rows/simulation.js'
import { startAndIdle } from './rows/start.js'
import { traces } from './rows/traces.js'
import { upstreams } from './rows/upstream.js'
import { whoUses } from './rows/who-uses.js'

/** One run of these is published as results.txt. */
export const regularBenches: readonly Bench[] = [
  packument,
  indexes,
  engines,
  traces,
  largeFile,
  rss,
  churn,
  publishes,
  plugins,
  advisories,
  guards,
  whoUses,
  sbom,
  apply,
  budgets,
  promotion,
  fanout,
  mirror,
  model,
  modelFanout,
  startAndIdle,
  upstreams,
  farOffice,
  repoSnapshot,
  meshSwarm,
  catchUp,
]

/** Together these take hours, so they are published one by one, in long-results.txt. */
const longBenches: readonly Bench[] = [
  company,
  moreOfficeClients,
  officeTunnel,
  installs,
  indexSets,
  indexSetMemory,
  conda,
  backups,
  imports,
  offline,
  fleetBytes,
  fleetTimes,
  patchBytes,
  patchTimes,
  patchMemory,
  buildCache,
  simulation,
]

export const benches: readonly Bench[] = [...regularBenches, ...longBenches]
