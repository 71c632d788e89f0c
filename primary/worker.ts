/** Runs a worker: answers the primary's pulse, and does the tasks that the features list (jobs/workers/README.md). */

import { formats } from '../formats/index.js'
import { FLEET, type Position } from '../protocol/contract/records/changes.js'
import { Gate } from '../protocol/registry/access/gate.js'
import { KnownAdvisories } from '../protocol/registry/advisories/known.js'
import { AdvisoryLists } from '../protocol/registry/advisories/lists.js'
import { Registry } from '../protocol/registry/serving/registry.js'
import { collect } from '../protocol/runtime/chunks.js'
import { RegistryError } from '../protocol/runtime/errors.js'
import { failpoint } from '../protocol/runtime/failpoint.js'
import { giveWayTo } from '../protocol/runtime/giving-way.js'
import { Lifetime } from '../protocol/runtime/lifetime.js'
import { openPool } from './database/postgres/pool.js'
import { DECLARED, FEATURES } from './features.js'
import { type Remote, remote, WorkerChannel } from './jobs/workers/channel.js'
import type { StartWorker, WorkerSetup } from './jobs/workers/child.js'
import type { PrimaryAsks } from './jobs/workers/feature.js'
import { type FollowingState, followState } from './jobs/workers/following-state.js'
import { linePair, type WorkerLine } from './jobs/workers/line.js'
import { PrimaryBlobs } from './jobs/workers/store-calls.js'
import type { PrimaryPulse, TaskOrder, WorkerParts } from './jobs/workers/task.js'
import { workerAdmission } from './jobs/workers/worker-table.js'
import { openForWorker } from './packages/repositories/for-worker.js'
import { readingBucket } from './storage/content/reading-bucket.js'

type OpenedWorker = WorkerParts & Pick<FollowingState, 'reach'>

const CONNECTIONS = 6
/** A worker renders nothing and repeats no reply. */
const NO_MEMORY = { indexes: 1024, replies: 1024 }

/** Resolves when the line has ended. `onPulse` is called with the primary's rate of requests. */
export async function runWorker(line: WorkerLine, setup: WorkerSetup, onPulse = giveWayTo): Promise<void> {
  const tasks = new Map(FEATURES.tasks().map((task) => [task.name, task]))
  const life = new Lifetime(() => undefined)
  const channel = new WorkerChannel(line, (call, [input], signal) =>
    call === 'run' ? run(input as TaskOrder, signal) : answer(call, input as PrimaryPulse),
  )
  const primary = remote<PrimaryAsks>((name, input) => channel.call(name, input))
  let clockOffsetMs = 0
  let running = 0
  let opening: Promise<OpenedWorker> | undefined

  function hear({ nowMs, requestsPerSecond }: PrimaryPulse): void {
    clockOffsetMs = nowMs - performance.now()
    onPulse(requestsPerSecond)
  }

  async function partsAt(head: Position): Promise<OpenedWorker> {
    opening ??= open(setup, head, { primary, life, nowMs: () => Math.round(performance.now() + clockOffsetMs) })
    const parts = await opening
    await parts.reach(head)
    return parts
  }

  async function answer(call: string, pulse: PrimaryPulse): Promise<number> {
    hear(pulse)
    if (call === 'prepare') await partsAt(pulse.head)
    // A long task should see changed rules soon. If the database is away, the task notices that by itself.
    else if (running > 0) partsAt(pulse.head).catch(() => undefined)
    return process.memoryUsage.rss()
  }

  async function run(order: TaskOrder, signal: AbortSignal): Promise<unknown> {
    const task = tasks.get(order.task)
    if (!task) throw new Error(`No feature lists the task ${order.task}`)
    hear(order.pulse)
    running++
    try {
      const parts = await partsAt(order.pulse.head)
      await parts.lists.refresh()
      const ask = async (name: string, input: unknown[]): Promise<unknown> => {
        const answered = await channel.call('ask', [order.run, name, input])
        if (name === 'commit') failpoint('task-proposal-answered')
        return answered
      }
      signal.throwIfAborted()
      failpoint('task-begun')
      const result = await task.run(order.input as never, { ...parts, signal, primary: remote(ask) as never })
      failpoint('task-done')
      return result
    } finally {
      running--
    }
  }

  channel.close(new RegistryError('unavailable', `The worker ${await line.ended}`))
  await opening?.catch(() => undefined)
  await life.close()
}

/** A worker within the primary's own process, for a primary that runs only as long as a command or a test. */
export const workerInProcess: StartWorker = (setup) => {
  const [near, far] = linePair()
  const running = runWorker(far, setup, () => undefined).catch(() => undefined)
  return { ...near, ended: running.then(() => near.ended) }
}

async function open(
  { id, databaseUrl: url, folder, storage }: WorkerSetup,
  head: Position,
  { primary, life, nowMs }: { primary: Remote<PrimaryAsks>; life: Lifetime; nowMs: () => number },
): Promise<OpenedWorker> {
  const { ending } = life
  const warn: WorkerParts['warn'] = (fields, message) => void primary.warn(fields, message).catch(() => undefined)
  const admission = workerAdmission(id, storage === undefined)
  const pool = openPool({ url, connections: CONNECTIONS, admission, signal: ending, onLost: () => undefined })
  life.onClose(() => pool.end())
  const { metadata, reach } = await followState(pool, head, primary.untilHas)
  const ofPrimary = new PrimaryBlobs(primary)
  const blobs = storage ? await readingBucket({ folder, storage, pool, ofPrimary, warn, life }) : ofPrimary
  metadata.snapshots.readFrom(blobs)
  const lists = new AdvisoryLists({
    metadata,
    read: async (_, { blob }) => collect((await blobs.open(blob, FLEET)).read(undefined, ending), blob.size),
    // The primary raises the alarm.
    onError: () => undefined,
    ending,
  })
  await lists.start()
  const gate = new Gate(metadata, { verify: refuse }, { nowMs, formats })
  const open = openForWorker({ metadata, blobs, nowMs })
  const registry = new Registry({
    metadata,
    formats,
    nowMs,
    access: gate,
    accounts: refuse,
    open,
    advisories: new KnownAdvisories({ lists, metadata, nowMs }, formats),
    memory: NO_MEMORY,
    onError: () => undefined,
  })
  return { pool, metadata, reach, blobs, declared: DECLARED, formats, lists, gate, registry, open, nowMs, warn }
}

function refuse(): never {
  throw new Error('A worker knows no accounts')
}
