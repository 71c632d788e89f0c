/**
 * When files were last downloaded, as far as the primary knows. A download through a virtual repository counts for its members, and also
 * for former ones, since a node that was cut off may still have served them. Such a node cannot report its downloads, so until it does,
 * everything that it may serve counts as used. A rescue or restore loses downloads, so everything counts as used at that moment. The same
 * holds for a repository with more downloads than could be counted.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type pg from 'pg'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { UNCOUNTED_PATHS } from '../../../protocol/process/observe/tally.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import { lastLossMs } from '../../database/log/last-loss.js'
import { type DownloadWay, type DownloadWays, STILL_OPEN } from '../repositories/download-ways.js'
import type { Downloads } from '../repositories/downloads.js'

/** A node whose downloads count as uses. */
export interface CountingNode {
  name: string
  state: string
  /** The node that has taken its place. */
  replacedBy: string | undefined
  repositories: string[]
  /** Time of the last heartbeat, ISO 8601. */
  heardAt: string | undefined
  heartbeat: { hasMoreDownloads?: boolean | undefined } | undefined
}

export interface UsesParts {
  pool: Pick<pg.Pool, 'query'>
  downloadWays: DownloadWays
  downloads: Pick<Downloads, 'flush'>
  nodes: () => Promise<CountingNode[]>
  nowMs: () => number
}

export interface SilentNode {
  name: string
  /** ISO 8601. undefined: the node has never reported. */
  since: string | undefined
}

const BATCH = 5000
const NODES_KEPT_MS = 1000
const REPORTS_POLL_MS = 500
/** The migration that came with the counts. */
const FIRST_WITH_MANIFESTS = '0020_retention.sql'

export class Uses {
  readonly #parts: UsesParts
  #lastLook: { scope: string; atMs: number; isSilent: boolean } | undefined

  constructor(parts: UsesParts) {
    this.#parts = parts
  }

  /** Nodes whose downloads from a repository are not known. Removed and replaced nodes do not count. */
  async silentNodes(record: RepositoryRecord): Promise<SilentNode[]> {
    const silent = (await this.#serving(record))
      .filter(({ state, replacedBy, heartbeat }) =>
        state === 'offline' ? replacedBy === undefined : state === 'online' && heartbeat?.hasMoreDownloads === true,
      )
      .map(({ name, heardAt }) => ({ name, since: heardAt }))
    this.#lastLook = { scope: record.scope, atMs: this.#parts.nowMs(), isSilent: silent.length > 0 }
    return silent
  }

  /**
   * Resolves when each node that may serve the repository has reported since `sinceMs`, or counts as cut off. A node that has just lost its
   * line still counts as online for a while, although it may hold downloads that the primary does not know.
   */
  async awaitReports(record: RepositoryRecord, sinceMs: number, signal: AbortSignal): Promise<void> {
    const isAwaited = ({ state, heardAt = '' }: CountingNode): boolean =>
      state === 'online' && Date.parse(heardAt) < sinceMs
    while ((await this.#serving(record)).some(isAwaited)) await delay(REPORTS_POLL_MS, undefined, { signal })
  }

  async #serving(record: RepositoryRecord): Promise<CountingNode[]> {
    const keys = (await this.#ways(record)).filter(({ untilMs }) => untilMs === STILL_OPEN).map(({ key }) => key)
    return (await this.#parts.nodes()).filter(({ repositories }) => keys.some((key) => matchesAny(repositories, key)))
  }

  /** A run over a large repository takes long enough for a node to be cut off meanwhile. */
  async #hasSilentNode(record: RepositoryRecord): Promise<boolean> {
    const last = this.#lastLook
    if (last?.scope === record.scope && this.#parts.nowMs() - last.atMs < NODES_KEPT_MS) return last.isSilent
    return (await this.silentNodes(record)).length > 0
  }

  /** The last downloads, in milliseconds since 1970, by path. Paths that nobody has downloaded are left out. */
  async lastDownloads(record: RepositoryRecord, paths: readonly string[]): Promise<Map<string, number>> {
    if (await this.#hasSilentNode(record)) return new Map(paths.map((path) => [path, this.#parts.nowMs()]))
    await this.#parts.downloads.flush()
    const scopes = (await this.#ways(record)).map(({ scope }) => scope)
    const found = await this.#lastCounted(scopes, [UNCOUNTED_PATHS, ...paths])
    const lossMs = Math.max((await lastLossMs(this.#parts.pool)) ?? 0, found.get(UNCOUNTED_PATHS) ?? 0)
    found.delete(UNCOUNTED_PATHS)
    if (lossMs > 0) for (const path of paths) found.set(path, Math.max(found.get(path) ?? 0, lossMs))
    return found
  }

  async #lastCounted(scopes: readonly string[], paths: readonly string[]): Promise<Map<string, number>> {
    const found = new Map<string, number>()
    for (let i = 0; i < paths.length; i += BATCH) {
      const { rows } = await this.#parts.pool.query<{ path: string; last: Date }>({
        name: 'last_downloads',
        text: `select p as path, max(last_at) as last from unnest($1::text[]) as scopes(s) cross join unnest($2::text[]) as paths(p)
               cross join lateral (
                 select last_at from download where scope = s and path = p order by day desc limit 1) as newest group by p`,
        values: [scopes, paths.slice(i, i + BATCH)],
      })
      for (const { path, last } of rows) found.set(path, last.getTime())
    }
    return found
  }

  /**
   * When this database was first used by a version that counts requests for the manifests of images, in milliseconds since 1970. What was
   * used before is not known.
   */
  async manifestsCountedSince(): Promise<number> {
    const { rows } = await this.#parts.pool.query<{ at: Date }>('select at from migration where name = $1', [
      FIRST_WITH_MANIFESTS,
    ])
    return rows[0]?.at.getTime() ?? 0
  }

  async #ways(record: RepositoryRecord): Promise<DownloadWay[]> {
    const waysTo = await this.#parts.downloadWays.read()
    return waysTo(record)
  }
}
