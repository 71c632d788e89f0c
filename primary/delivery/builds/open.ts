/** Opens the build records: their table, which is pruned regularly, and the ledger that links publishes to them. */
import { formats } from '../../../formats/index.js'
import { errorFields, type Logger } from '../../../protocol/process/observe/log.js'
import type { Lifetime } from '../../../protocol/runtime/lifetime.js'
import type { Ledger } from '../../../protocol/stores/metadata/ledger.js'
import type { PrimaryStorage } from '../../storage/open.js'
import { BuildTable } from './build-table.js'
import { linkingPublishes } from './publishes.js'

export interface OpenBuilds {
  table: BuildTable
  /** The ledger for publishes. */
  ledger: Ledger
}

const PRUNE_MS = 6 * 3_600_000

export function openBuilds({ pool, state, ledger, clock }: PrimaryStorage, log: Logger, life: Lifetime): OpenBuilds {
  const table = new BuildTable(pool, clock.nowMs)
  life.regularly(
    clock.whenSure(() => table.prune()),
    PRUNE_MS,
    'old build records were not removed',
  )
  const onError = (error: unknown) => log.warn(errorFields(error), 'a publish was not linked to its build')
  return { table, ledger: linkingPublishes({ metadata: state, formats, ledger, table, onError }) }
}
