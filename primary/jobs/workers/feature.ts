/** The worker processes, to which other features hand the work that nobody waits for. */

import { join } from 'node:path'
import type pg from 'pg'
import type { Format } from '../../../protocol/format/format.js'
import { orOk, warning } from '../../../protocol/process/doctor/examine.js'
import { errorFields } from '../../../protocol/process/observe/log.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { RequestRate } from '../../../protocol/runtime/giving-way.js'
import type { Blobs } from '../../../protocol/stores/blobs/store.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import type { PostgresLedger } from '../../database/postgres/ledger.js'
import { connectionUrlOf } from '../../database/postgres/pool.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { StartWorker } from './child.js'
import { storeAnswers } from './store-calls.js'
import { editionOf, WorkerTable } from './worker-table.js'
import { Workers } from './workers.js'

interface WorkersFeatureParts extends ProcessParts {
  pool: pg.Pool
  metadata: Pick<Metadata, 'head'>
  ledger: Pick<PostgresLedger, 'check'>
  blobs: Blobs & { readonly isInBucket: boolean }
  formats: readonly Format[]
  startWorker: StartWorker
}

/** What every task may ask of the primary. */
export type PrimaryAsks = ReturnType<typeof primaryAnswers>

const TEND_MS = 2_000
const PATIENCE_S = 60
/** How long tasks may go on after the primary begins to stop. */
const STOP_MS = 5_000
const LOST = 'Its work is repeated. If this goes on, look at the log of the primary, and at the memory of the machine'

function primaryAnswers({ blobs, metadata, ledger, log }: WorkersFeatureParts) {
  return {
    ...storeAnswers(blobs),
    untilHas: async (number: number): Promise<void> => {
      if (metadata.head.number < number) await ledger.check()
      if (metadata.head.number < number) throw new RegistryError('unavailable', 'The primary lacks the newest changes')
    },
    warn: (fields: Record<string, unknown>, message: string): void => log.warn(fields, message),
  }
}

async function open(parts: WorkersFeatureParts): Promise<{ workers: Workers }> {
  const { settings, pool, metadata, blobs, formats, version, startWorker, nowMs, log, life } = parts
  const requests = new RequestRate(performance.now())
  const workers = new Workers({
    table: new WorkerTable(pool),
    startWorker,
    setup: { databaseUrl: connectionUrlOf(pool), folder: join(settings.data, 'worker') },
    edition: editionOf(version, formats, connectionUrlOf(pool)),
    answers: primaryAnswers(parts),
    pulse: () => ({ head: metadata.head, nowMs: nowMs(), requestsPerSecond: requests.perSecond(performance.now()) }),
    patienceMs: (settings.workerPatienceSeconds ?? PATIENCE_S) * 1000,
    log,
  })
  life.onClose(() => workers.close())
  life.ending.addEventListener('abort', () => setTimeout(() => void workers.close(), STOP_MS).unref())
  life.regularly(() => workers.tend(blobs.isInBucket), TEND_MS, 'further workers were not looked for')
  await workers
    .fence()
    .catch((error: unknown) => log.warn(errorFields(error), 'earlier workers are not superseded yet'))
  return { workers }
}

export const workersFeature = feature({
  open,
  observe: ({ workers }, metrics) => {
    const sum = (of: 'tasks' | 'residentBytes') => workers.sessions.reduce((all, session) => all + session[of], 0)
    metrics.gauge('cairn_workers', 'Worker processes that run.', () => workers.sessions.length)
    metrics.gauge('cairn_further_workers', 'Workers on further machines that take tasks.', () => workers.further.length)
    metrics.gauge('cairn_worker_tasks', 'Tasks that workers are doing.', () => sum('tasks'))
    metrics.gauge('cairn_worker_resident_bytes', 'Memory of all workers together.', () => sum('residentBytes'))
    metrics.gauge('cairn_workers_lost_total', 'Workers that died, hung or ran out of memory.', () => workers.losses)
  },
  checks: ({ workers }) => ({
    workers: () =>
      orOk(
        [
          ...(workers.problem === undefined ? [] : [warning(workers.problem, LOST)]),
          ...workers.refused.map(({ name, edition }) =>
            warning(`The worker ${name} gets no work, because it is ${edition}`, `Run it as ${workers.edition}`),
          ),
        ],
        'No worker has failed since the last task that succeeded',
      ),
  }),
  state: { tables: { worker: { is: 'derived' }, worker_message: { is: 'derived' } } },
})
