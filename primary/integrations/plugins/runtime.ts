/** The plugins that are enabled, and what is handed to them. */

import type { DownloadCount } from '../../../protocol/process/observe/tally.js'
import type { Validator } from '../../packages/admission/validator.js'
import type { EnabledPlugin, PluginFailure } from './enabled-plugin.js'
import type { ShownOnPage } from './page-facts.js'
import { type InstalledPlugin, sees } from './plugin.js'
import type { PluginFact } from './runner.js'
import type { ValidatorRuns } from './validator.js'

export interface PluginRuntimeParts {
  enable: (plugin: InstalledPlugin) => Promise<EnabledPlugin>
  setValidators: (validators: readonly Validator[]) => void
}

const STRICT = { whenBroken: 'hold', onlyReports: false } as const
const DISABLED = { verdict: 'hold', reason: 'The plugin was disabled during the check' } as const

export class PluginRuntime {
  readonly #parts: PluginRuntimeParts
  readonly #enabled = new Map<string, EnabledPlugin>()
  /** The counts of each repository, by its scope. */
  readonly #runs = new Map<string, ValidatorRuns>()

  constructor(parts: PluginRuntimeParts) {
    this.#parts = parts
  }

  /** Replaces the plugin that runs under this name; undefined removes it. No version can slip through during the switch. */
  async put(name: string, plugin: InstalledPlugin | undefined): Promise<void> {
    const next = plugin?.isEnabled ? await this.#start(plugin) : undefined
    const before = this.#enabled.get(name)
    if (next) this.#enabled.set(name, next)
    else this.#enabled.delete(name)
    if (before?.validator || next?.validator) this.#parts.setValidators(this.#validators())
    // The predecessor may still be handling an event.
    await before?.close()
    next?.integration?.start()
  }

  /** Validators stay registered. A version that arrives afterwards is treated as if they had failed. */
  async close(): Promise<void> {
    await Promise.all([...this.#enabled.values()].map((one) => one.close()))
  }

  count(counts: readonly DownloadCount[]): void {
    for (const { downloads } of this.#enabled.values()) downloads?.add(counts)
  }

  get addsFacts(): boolean {
    return [...this.#enabled.values()].some(({ page }) => page)
  }

  /** `facts` is undefined if the plugin has not answered yet. */
  factsOf(version: ShownOnPage): Promise<{ plugin: string; facts: PluginFact[] | undefined }[]> {
    const asked = this.#sorted().filter(({ plugin, page }) => page && sees(plugin, version.repository))
    return Promise.all(asked.map(async ({ plugin, page }) => ({ plugin: plugin.name, facts: await page?.of(version) })))
  }

  failureOf(name: string): PluginFailure | undefined {
    return this.#enabled.get(name)?.failure
  }

  /** Since the start of this process. */
  runsIn(scope: string): ValidatorRuns {
    return this.#runs.get(scope) ?? { judged: 0, unexamined: 0 }
  }

  get failing(): number {
    return [...this.#enabled.values()].filter(({ failure }) => failure).length
  }

  async #start(plugin: InstalledPlugin): Promise<EnabledPlugin> {
    const enabled = await this.#parts.enable(plugin)
    await enabled.start()
    return enabled
  }

  #countRun(scope: string, outcome: keyof ValidatorRuns): void {
    const runs = this.runsIn(scope)
    this.#runs.set(scope, { ...runs, [outcome]: runs[outcome] + 1 })
  }

  #sorted(): EnabledPlugin[] {
    return [...this.#enabled.values()].sort((a, b) => (a.plugin.name < b.plugin.name ? -1 : 1))
  }

  #validators(): Validator[] {
    return this.#sorted()
      .filter(({ validator }) => validator)
      .map(({ plugin }) => ({
        name: plugin.name,
        mustAgree: plugin.whenBroken !== 'pass' && !plugin.onlyReports,
        onlyReports: plugin.onlyReports === true,
        readsFacts: plugin.manifest.upstreamFacts === true,
        appliesTo: ({ key }) => sees(plugin, key),
        // A request may hold on to this object while the plugin is replaced or disabled.
        validate: async (candidate) => {
          const count = (outcome: keyof ValidatorRuns) => this.#countRun(candidate.repository.scope, outcome)
          return (
            (await this.#enabled.get(plugin.name)?.validator?.validate(candidate, undefined, count)) ?? {
              verdict: 'pass',
            }
          )
        },
        validateStrictly: async (candidate) =>
          (await this.#enabled.get(plugin.name)?.validator?.validate(candidate, STRICT)) ?? DISABLED,
      }))
  }
}
