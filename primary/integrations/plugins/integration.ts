/**
 * Delivers events to a plugin, in order. The log serves as the outbox: the plugin's position advances only past events that it has handled,
 * and an event is retried until it is handled. After a crash, the events of one page of the log may be delivered again.
 */
import type { Position } from '../../../protocol/contract/records/changes.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import type { RegistryEvent } from '../../events/event.js'
import type { Follower } from '../../events/follower.js'
import type { LogReader } from '../../events/log-reader.js'
import { retryMs } from '../../events/work-loop.js'
import { BACKGROUND_MS, type InstalledPlugin, sees } from './plugin.js'
import type { PluginTable } from './plugin-table.js'
import { PluginRunner, type RunnerParts, type RunReport } from './runner.js'
import type { FindVersion } from './stored-version.js'

export interface IntegrationParts extends RunnerParts {
  table: Pick<PluginTable, 'position' | 'advance'>
  logReader: Pick<LogReader, 'head' | 'follow'>
  findVersion: FindVersion
  onError: (error: unknown) => void
  nowMs: () => number
}

const GATHER_MS = 200

export class Integration {
  readonly #plugin: InstalledPlugin
  readonly #parts: IntegrationParts
  readonly #report: RunReport
  readonly #runner: PluginRunner
  /** Events after the position that need not be repeated when a later one fails. */
  readonly #handled = new Set<string>()
  #follower: Follower | undefined
  #position: Position | undefined
  #attempts = 0
  #dueMs = 0

  constructor(plugin: InstalledPlugin, parts: IntegrationParts, report: RunReport) {
    this.#plugin = plugin
    this.#parts = parts
    this.#report = report
    this.#runner = new PluginRunner(plugin, parts, { mostThreads: 1 })
  }

  start(): void {
    const { logReader, onError } = this.#parts
    this.#follower = logReader.follow({ name: 'plugins', gatherMs: GATHER_MS, run: (one) => this.#run(one), onError })
    this.#follower.runNow()
  }

  async close(): Promise<void> {
    const closed = this.#follower?.close()
    this.#runner.close()
    await closed
  }

  /** Returns after how many milliseconds an event that failed is due again. */
  async #run(follower: Follower): Promise<number | undefined> {
    const { table, logReader, nowMs } = this.#parts
    const { name } = this.#plugin
    if (this.#dueMs > nowMs()) return this.#dueMs - nowMs()
    this.#position ??= (await table.position(name)) ?? logReader.head
    for await (const page of follower.pages(this.#position)) {
      for (const event of (await page.events()).filter((one) => this.#wants(one))) {
        if (!(await this.#handle(event))) {
          // Another instance of the plugin, such as its update, begins with the change that this event belongs to.
          await table.advance(name, { epoch: page.end.epoch, number: Number(event.id.split('.')[1]) - 1 })
          const waitMs = retryMs(this.#attempts++)
          this.#dueMs = nowMs() + waitMs
          return waitMs
        }
        this.#attempts = 0
        this.#handled.add(event.id)
      }
      await table.advance(name, page.end)
      this.#position = page.end
      this.#handled.clear()
    }
    return undefined
  }

  #wants({ id, type, repository, data }: RegistryEvent): boolean {
    const { events, versionsOnly } = this.#plugin.manifest
    const isWanted = events.includes(type) && !(versionsOnly && data.part === true)
    return isWanted && repository !== undefined && sees(this.#plugin, repository.key) && !this.#handled.has(id)
  }

  async #handle({ id, type, time, subject, repository, data }: RegistryEvent): Promise<boolean> {
    const files = async () =>
      repository && typeof data.package === 'string' && typeof data.version === 'string'
        ? this.#parts.findVersion(repository.key, data.package, data.version)
        : undefined
    const outcome = await this.#runner.run(
      'onEvent',
      { input: { id, type, time, subject, data }, files },
      deadline(BACKGROUND_MS),
    )
    if (this.#follower?.isOpen) this.#report('onEvent', `${type} of ${subject}`, outcome)
    return 'value' in outcome
  }
}
