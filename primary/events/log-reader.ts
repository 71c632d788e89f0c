/**
 * The one way to follow the log at a primary. A follower registers by name and runs by itself shortly after changes, so a slow or failing
 * one delays no other, and none delays a publish. The reader wakes it, retries it, hands it pages that are decoded once for all followers
 * (log-pages.ts), carries its position into a new epoch, and measures its lag.
 *
 * A position is stored with what it describes, so that a crash, a backup and a restore treat both alike. Followers with derived tables
 * (`project`) share the table `log_position`, and rebuild when their row is missing or outdated. Followers with effects outside (`follow`)
 * must never replay, so each keeps its position with its receiver: the webhook, the plugin, the backlog of messages, the audit trail.
 *
 * Listeners of `MetadataState.onChange` are no followers; protocol/README.md says when to use which.
 */
import type pg from 'pg'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { MetricSample } from '../../protocol/process/observe/metrics.js'
import { Follower, type FollowerPlan } from './follower.js'
import { LogPages, type LogPagesParts } from './log-pages.js'
import { type Projection, projectionPlan } from './projection.js'

export interface LogReaderParts extends LogPagesParts {
  pool: pg.Pool
  /** Called for each failed run of a follower that has no `onError` of its own. */
  onError: (error: unknown, follower: string) => void
}

export class LogReader {
  readonly #parts: LogReaderParts
  readonly #pages: LogPages
  readonly #followers = new Set<Follower>()

  constructor(parts: LogReaderParts) {
    this.#parts = parts
    this.#pages = new LogPages(parts)
  }

  get head(): Position {
    return this.#parts.metadata.head
  }

  /** Registers a follower that stores its position itself. Its first run is after `gatherMs`. */
  follow(plan: FollowerPlan): Follower {
    const follower = new Follower(plan, {
      pages: this.#pages,
      onError: plan.onError ?? ((error) => this.#parts.onError(error, plan.name)),
      onClose: () => this.#followers.delete(follower),
    })
    this.#followers.add(follower)
    follower.runSoon()
    return follower
  }

  /** Registers a follower that keeps derived tables. */
  project<Notes>(projection: Projection<Notes>): Follower {
    return this.follow(projectionPlan(projection, this.#parts))
  }

  /** To be called after changes. */
  wake(): void {
    for (const follower of this.#followers) follower.runSoon()
  }

  /** The changes that each follower has not taken in yet. The slowest one counts for followers with the same name. */
  lags(): MetricSample[] {
    const lags = new Map<string, number>()
    for (const { name, lag } of this.#followers) lags.set(name, Math.max(lags.get(name) ?? 0, lag))
    return [...lags].map(([follower, value]) => ({ labels: { follower }, value }))
  }

  /** Resolves when each follower has had a run since the last change. Rejects if one fails. */
  async idle(): Promise<void> {
    await Promise.all([...this.#followers].map((follower) => follower.catchUp()))
  }

  async close(): Promise<void> {
    await Promise.all([...this.#followers].map((follower) => follower.close()))
  }
}
