/**
 * Hands a plugin the download counts that the primary writes every few seconds anyway, those of nodes included. Like all statistics, they
 * wait in memory, and a crash loses what is waiting.
 */

import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { type DownloadCount, DownloadTally } from '../../../protocol/process/observe/tally.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { retryMs, WorkLoop } from '../../events/work-loop.js'
import { BACKGROUND_MS, type InstalledPlugin, sees } from './plugin.js'
import { PluginRunner, type RunnerParts, type RunReport } from './runner.js'

export interface DownloadCountsParts extends RunnerParts {
  metadata: Pick<Metadata, 'scope' | 'file'>
  /** The local and remote repositories behind a repository, in order. */
  membersOf: (repository: RepositoryRecord) => RepositoryRecord[]
  onError: (error: unknown) => void
  nowMs: () => number
}

const MOST_WAITING = 50_000
/** The size of a batch. A plugin may read and write its store once for each count in it. */
const AT_ONCE = 100

export class DownloadCounts {
  readonly #plugin: InstalledPlugin
  readonly #parts: DownloadCountsParts
  readonly #report: RunReport
  readonly #runner: PluginRunner
  readonly #loop: WorkLoop
  readonly #waiting = new DownloadTally(MOST_WAITING)
  /** Taken from `#waiting`, and not yet handled. */
  #batch: DownloadCount[] = []
  #attempts = 0
  #dueMs = 0

  constructor(plugin: InstalledPlugin, parts: DownloadCountsParts, report: RunReport) {
    this.#plugin = plugin
    this.#parts = parts
    this.#report = report
    this.#runner = new PluginRunner(plugin, parts, { mostThreads: 1 })
    this.#loop = new WorkLoop(() => this.#handOver(), parts.onError)
  }

  add(counts: readonly DownloadCount[]): void {
    for (const { scope, path, count } of counts) if (count > 0) this.#waiting.add(scope, path, count)
    this.#loop.wake()
  }

  async close(): Promise<void> {
    const closed = this.#loop.close()
    this.#runner.close()
    await closed
  }

  async #handOver(): Promise<number | undefined> {
    const { nowMs } = this.#parts
    while (this.#loop.isOpen) {
      if (this.#dueMs > nowMs()) return this.#dueMs - nowMs()
      if (this.#batch.length === 0) this.#batch = this.#waiting.take(AT_ONCE)
      if (this.#batch.length === 0) break
      if (await this.#handle(this.#batch)) {
        this.#batch = []
        this.#attempts = 0
      } else this.#dueMs = nowMs() + retryMs(this.#attempts++)
    }
    return undefined
  }

  async #handle(batch: readonly DownloadCount[]): Promise<boolean> {
    const counts: object[] = []
    for (const count of batch) counts.push(...(await this.#described(count)))
    if (counts.length === 0) return true
    const outcome = await this.#runner.run('onDownloads', { input: counts }, deadline(BACKGROUND_MS))
    if (this.#loop.isOpen) this.#report('onDownloads', 'downloads', outcome)
    return 'value' in outcome
  }

  /** A download from a virtual repository counts for the member that has the file. */
  async #described({ scope, path, count }: DownloadCount): Promise<object[]> {
    const { metadata, membersOf } = this.#parts
    const asked = metadata.scope(scope)
    const members = asked ? membersOf(asked) : []
    if (!members.some(({ key }) => sees(this.#plugin, key))) return []
    for (const { scope: own, key, format } of members) {
      const file = await metadata.file(own, path)
      if (!file) continue
      return sees(this.#plugin, key)
        ? [{ repository: key, format, package: file.package, version: file.version, path, count }]
        : []
    }
    return []
  }
}
