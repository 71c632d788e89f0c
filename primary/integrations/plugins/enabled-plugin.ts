/** A running plugin. Each of its functions has its own threads, so that page views cannot delay a verdict. */
import { DownloadCounts, type DownloadCountsParts } from './download-counts.js'
import { Integration, type IntegrationParts } from './integration.js'
import type { PluginFunction } from './manifest.js'
import { PageFacts } from './page-facts.js'
import type { InstalledPlugin } from './plugin.js'
import type { RunReport } from './runner.js'
import { PluginValidator } from './validator.js'

export interface EnabledPluginParts extends IntegrationParts, DownloadCountsParts {
  /** `isNew`: the last run of this function did not fail. */
  onFailure: (sentence: string, isNew: boolean) => void
}

export interface PluginFailure {
  since: string
  sentence: string
}

export class EnabledPlugin {
  readonly plugin: InstalledPlugin
  readonly validator: PluginValidator | undefined
  readonly integration: Integration | undefined
  readonly downloads: DownloadCounts | undefined
  readonly page: PageFacts | undefined
  readonly #failures = new Map<PluginFunction, PluginFailure>()

  constructor(plugin: InstalledPlugin, parts: EnabledPluginParts) {
    const report: RunReport = (name, about, outcome) => {
      if ('value' in outcome) return void this.#failures.delete(name)
      const before = this.#failures.get(name)
      const sentence = `${name} failed for ${about.slice(0, 300).replace(/\p{Cc}/gu, ' ')}. ${outcome.failure}`
      this.#failures.set(name, { since: before?.since ?? new Date(parts.nowMs()).toISOString(), sentence })
      parts.onFailure(sentence, !before)
    }
    const has = (name: PluginFunction) => plugin.manifest.functions.includes(name)
    this.plugin = plugin
    this.validator = has('validate') ? new PluginValidator(plugin, parts, report) : undefined
    this.integration = has('onEvent') ? new Integration(plugin, parts, report) : undefined
    this.downloads = has('onDownloads') ? new DownloadCounts(plugin, parts, report) : undefined
    this.page = has('facts') ? new PageFacts(plugin, parts, report) : undefined
  }

  /** Set while the last run of one of its functions has failed. */
  get failure(): PluginFailure | undefined {
    return [...this.#failures.values()][0]
  }

  /** Loads the functions that requests wait for. */
  async start(): Promise<void> {
    await Promise.all([this.validator?.start(), this.page?.start()])
  }

  async close(): Promise<void> {
    this.page?.close()
    await Promise.all([this.validator?.close(), this.integration?.close(), this.downloads?.close()])
  }
}
