/**
 * Workers read the queued versions: small packages together (small-versions.ts), and the rest one at a time (reading-task.ts). An image
 * waits until its own repository has all its layers: a manifest can name any digest, also that of somebody else's layer.
 */
import { setTimeout } from 'node:timers/promises'
import type pg from 'pg'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Follower } from '../../events/follower.js'
import { WORKER_LOST } from '../../jobs/workers/session.js'
import type { Workers } from '../../jobs/workers/workers.js'
import { withAddedKeys } from '../who-uses/added-keys.js'
import { TOO_SLOW } from './layer-store.js'
import { type FollowVersionsParts, followVersions, PRIORITY } from './queueing.js'
import { noteRead, type QueuedVersion, readingTask } from './reading-task.js'
import { smallVersionsTask } from './small-versions.js'
import { EVICTED } from './version-inventory.js'

export interface InventoryQueueParts extends Omit<FollowVersionsParts, 'onQueued'> {
  workers: Pick<Workers, 'run' | 'prepare' | 'count'>
  /** Called with the keys of the packages that were added to the table. */
  onAdded: (keys: string[]) => void
}

const ENDS_WORKERS = 'Workers ended while they read this version, probably for lack of memory. It is tried again later'
const LAYER_IN_SCOPE = `from record where kind = 'file' and until is null and digest = layer and scope = image.scope`
const VERSIONS_AT_ONCE = 50
/** A version that has cost this many workers is put aside, since each loss also interrupts the other tasks of that worker. */
const MOST_LOSSES = 2
const MOST_FAILED = 1000
const MOST_RETRIED = 1000
/** After a package, the reader rests this many times as long as it has worked, so that publishes and downloads keep the processor. */
const REST = 3
const LONGEST_REST_MS = 1000

export class InventoryQueue {
  readonly follower: Follower
  readonly #parts: InventoryQueueParts
  readonly #turn = new SerialQueue()
  /** The tickets of versions whose bytes could not be reached. They are passed over until the others have had their turn. */
  readonly #failed = new Set<string>()
  /** How many workers were lost while they read a version, by its ticket. */
  readonly #losses = new Map<string, number>()
  #mayHaveWork = true

  constructor(parts: InventoryQueueParts) {
    this.#parts = parts
    this.follower = followVersions({ ...parts, onQueued: () => this.wake() })
  }

  wake(): void {
    this.#mayHaveWork = true
  }

  /** Reads all versions that can be read. Sends no query unless something was queued. */
  async read(): Promise<void> {
    try {
      await this.#turn.run(() => this.#readAll())
    } catch (error) {
      this.wake()
      throw error
    }
  }

  async #readAll(): Promise<void> {
    const { pool, workers, ending } = this.#parts
    if (!this.#mayHaveWork) return
    this.#mayHaveWork = false
    const failures: unknown[] = []
    for (;;) {
      const { rows } = await pool.query<QueuedVersion>(
        `select scope, package, version, details, priority, ticket from unread_image as image
         where problem is null and ticket <> all($2)
           and not exists (select from unnest(layers) as layer where not exists (select ${LAYER_IN_SCOPE}))
         order by priority, ticket limit $1`,
        [VERSIONS_AT_ONCE * workers.count, [...this.#failed]],
      )
      const done = await this.#readSmall(rows).catch((error: unknown) => {
        failures.push(error)
        return new Set<string>()
      })
      const waiting = rows.filter(({ ticket }) => !done.has(ticket)).values()
      const readWaiting = async (): Promise<void> => {
        for (const version of waiting) {
          if (ending.aborted) return
          const began = performance.now()
          await this.#read(version).catch((error: unknown) => {
            failures.push(error)
            this.#failed.add(version.ticket)
          })
          if (version.priority !== PRIORITY.image) await this.#rest(began)
        }
      }
      await Promise.all(Array.from({ length: workers.count }, readWaiting))
      ending.throwIfAborted()
      if (rows.length === 0 || this.#failed.size >= MOST_FAILED) {
        this.#mayHaveWork ||= this.#failed.size > 0
        this.#failed.clear()
        break
      }
      if (failures.length >= VERSIONS_AT_ONCE) break
    }
    if (failures.length > 0) throw failures[0]
  }

  /** Returns the tickets of the versions that need no further reading. */
  async #readSmall(versions: readonly QueuedVersion[]): Promise<Set<string>> {
    const { workers, ending: signal } = this.#parts
    const published = versions
      .filter(({ priority, ticket }) => priority === PRIORITY.published && !this.#losses.has(ticket))
      .map(({ details: _, priority: __, ...version }) => version)
    if (published.length === 0) return new Set()
    await workers.prepare()
    const began = performance.now()
    const done = await workers.run(smallVersionsTask, published, { signal, answers: {} })
    await this.#rest(began)
    return new Set(done)
  }

  async #rest(workBeganMs: number): Promise<void> {
    const restMs = Math.min(LONGEST_REST_MS, REST * (performance.now() - workBeganMs))
    await setTimeout(restMs, undefined, { signal: this.#parts.ending }).catch(() => undefined)
  }

  async #read(version: QueuedVersion): Promise<void> {
    const { pool, workers, onAdded, ending: signal } = this.#parts
    const { ticket } = version
    // A worker that cannot even start is no fault of the version.
    await workers.prepare()
    const losses = this.#losses.get(ticket) ?? 0
    this.#losses.delete(ticket)
    try {
      await withAddedKeys(onAdded, (answers) => workers.run(readingTask, version, { signal, answers }))
    } catch (error) {
      if (!(error instanceof RegistryError && error.code === WORKER_LOST) || signal.aborted) throw error
      if (losses + 1 < MOST_LOSSES) this.#losses.set(ticket, losses + 1)
      else await noteRead(pool, version, { gaps: [{ kind: 'unread', reason: ENDS_WORKERS }] })
      throw error
    }
  }
}

/** Queues the versions again that missed a deadline, ended workers or whose bytes were evicted, the longest waiting first. Returns whether there were any. */
export async function retryUnread(pool: pg.Pool): Promise<boolean> {
  const { rowCount } = await pool.query(
    `update unread_image set problem = null, gaps = null, ticket = default
     where ctid = any(array(select ctid from unread_image where problem = any($1) order by ticket limit $2))`,
    [[TOO_SLOW, EVICTED, ENDS_WORKERS], MOST_RETRIED],
  )
  return rowCount !== 0
}
