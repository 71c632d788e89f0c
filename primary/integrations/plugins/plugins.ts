/** Installs, configures and removes plugins. Only the active primary has them running; the next one reads them from the database. */
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { SerialQueue } from '../../../protocol/runtime/turn.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'
import { DEFAULT_CHOICES, type InstalledPlugin, type PluginChoices, type PluginCode } from './plugin.js'
import type { PluginTable } from './plugin-table.js'
import { keepsSecrets } from './reach.js'
import type { PluginRuntime } from './runtime.js'
import { changedValues, missingSettings } from './settings.js'

export interface PluginsParts {
  table: Pick<PluginTable, 'all' | 'save' | 'remove'>
  runtime: Pick<PluginRuntime, 'put' | 'close'>
  metadata: Pick<Metadata, 'head' | 'repository'>
  /** Called when the verdicts of a plugin may have changed. */
  judgeAgain: (name: string) => Promise<void>
  nowMs: () => number
}

/** Fields that are undefined are left unchanged. */
export type PluginChanges = { [K in keyof PluginChoices]?: PluginChoices[K] | undefined } & {
  isEnabled?: boolean | undefined
  /** Secrets are among them. null removes a value. */
  settings?: Readonly<Record<string, unknown>> | undefined
}

const MOST_PLUGINS = 20

export class Plugins {
  readonly #parts: PluginsParts
  readonly #installed = new Map<string, InstalledPlugin>()
  readonly #turn = new SerialQueue()

  constructor(parts: PluginsParts) {
    this.#parts = parts
  }

  /** Must be done before the primary listens, so that no version gets past a validator. */
  async start(): Promise<void> {
    const all = await this.#parts.table.all()
    for (const plugin of all) this.#installed.set(plugin.name, plugin)
    await Promise.all(all.map((plugin) => this.#parts.runtime.put(plugin.name, plugin)))
  }

  close(): Promise<void> {
    return this.#turn.run(() => this.#parts.runtime.close())
  }

  list(): InstalledPlugin[] {
    return [...this.#installed.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  find(name: string): InstalledPlugin | undefined {
    return this.#installed.get(name)
  }

  /** Throws `missing`. */
  get(name: string): InstalledPlugin {
    const plugin = this.find(name)
    if (plugin) return plugin
    throw new RegistryError('missing', `There is no plugin ${name}`)
  }

  /** The plugin is disabled, unless the changes say otherwise. */
  install(code: PluginCode, changes: PluginChanges): Promise<InstalledPlugin> {
    return this.#turn.run(async () => {
      const { name } = code.manifest
      if (this.find(name))
        throw new RegistryError('conflict', `The plugin ${name} is installed already; update it instead`)
      if (this.#installed.size >= MOST_PLUGINS)
        throw new RegistryError('conflict', `There are ${MOST_PLUGINS} plugins already`)
      const fresh = { name, isEnabled: false, settings: {}, secrets: {}, installedAt: this.#now() }
      return this.#save({ ...fresh, ...DEFAULT_CHOICES, ...code }, changes)
    })
  }

  /** Replaces the code, and keeps the settings, the store, the log and the position among the events. */
  update(name: string, code: PluginCode, changes: PluginChanges): Promise<InstalledPlugin> {
    return this.#turn.run(async () => {
      const before = this.get(name)
      if (code.manifest.name !== name)
        throw new RegistryError('invalid', `This is the plugin ${code.manifest.name}, not ${name}`)
      // A text setting whose type becomes `url` is dropped, because it would allow a server that nobody has agreed to.
      const settings = Object.entries(before.settings).filter(
        ([setting]) => before.manifest.settings[setting]?.type === code.manifest.settings[setting]?.type,
      )
      return this.#save(
        { ...before, ...code, settings: Object.fromEntries(settings), installedAt: this.#now() },
        changes,
      )
    })
  }

  /** Also makes an integration try a failed event again at once. */
  configure(name: string, changes: PluginChanges): Promise<InstalledPlugin> {
    return this.#turn.run(async () => this.#save(this.get(name), changes))
  }

  remove(name: string): Promise<void> {
    return this.#turn.run(async () => {
      this.get(name)
      await this.#parts.table.remove(name)
      this.#installed.delete(name)
      await this.#parts.runtime.put(name, undefined)
      await this.#parts.judgeAgain(name)
    })
  }

  async #save(before: InstalledPlugin, changes: PluginChanges): Promise<InstalledPlugin> {
    const { table, runtime, metadata } = this.#parts
    const declared = before.manifest.settings
    for (const key of changes.repositories ?? []) if (!before.repositories.includes(key)) this.#checkRepository(key)
    const values = changedValues(declared, before, changes.settings ?? {})
    const installed = this.find(before.name)
    const hasMoved = installed !== undefined && !keepsSecrets(installed, { ...before, ...values })
    const plugin: InstalledPlugin = {
      ...before,
      ...(hasMoved ? changedValues(declared, { ...before, secrets: {} }, changes.settings ?? {}) : values),
      isEnabled: changes.isEnabled ?? before.isEnabled,
      repositories: changes.repositories ?? before.repositories,
      deadlineMs: changes.deadlineMs ?? before.deadlineMs,
      whenBroken: changes.whenBroken ?? before.whenBroken,
      onlyReports: changes.onlyReports ?? before.onlyReports ?? false,
    }
    const missing = missingSettings(declared, plugin)
    if (plugin.isEnabled && missing.length > 0) {
      const why = missing.some((name) => name in values.secrets)
        ? '. Enter its secrets again, since its servers change'
        : ''
      throw new RegistryError('invalid', `${plugin.name} cannot run without the settings: ${missing.join(', ')}${why}`)
    }
    await table.save(plugin, metadata.head)
    this.#installed.set(plugin.name, plugin)
    await runtime.put(plugin.name, plugin)
    await this.#parts.judgeAgain(plugin.name)
    return plugin
  }

  /** A mistake here would leave a repository unchecked, and nobody would notice. */
  #checkRepository(key: string): void {
    if (key.includes('*')) return
    const type = this.#parts.metadata.repository(key)?.type
    if (type === undefined) throw new RegistryError('invalid', `There is no repository ${key}`)
    if (type === 'virtual')
      throw new RegistryError('invalid', `${key} is virtual; name its members, which hold the versions`)
  }

  #now(): string {
    return new Date(this.#parts.nowMs()).toISOString()
  }
}
