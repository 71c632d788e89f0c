/**
 * Asks a plugin for the facts that it adds to the page of a version. Answers are kept for a while, failures too. A page waits only briefly;
 * a slower answer is shown on the next visit.
 */
import { abortable } from '../../../protocol/runtime/abortable.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { lru } from '../../../protocol/runtime/lru.js'
import type { InstalledPlugin } from './plugin.js'
import { type PluginFact, PluginRunner, type RunnerParts, type RunReport, subjectOf } from './runner.js'
import type { FindVersion } from './stored-version.js'

/** A version in a local or remote repository. */
export interface ShownOnPage {
  repository: string
  package: string
  version: string
  /** Changes when the version is published again. */
  stamp: string
}

export interface PageFactsParts extends RunnerParts {
  findVersion: FindVersion
  onError: (error: unknown) => void
  nowMs: () => number
}

const THREADS = 2
const RUN_MS = 10_000
const PAGE_WAITS_MS = 300
const KEPT_MS = 60_000
const KEPT_VERSIONS = 500
/** Visitors cannot queue more runs than this. */
const MOST_RUNNING = 16

export class PageFacts {
  readonly #manifest: InstalledPlugin['manifest']
  readonly #parts: PageFactsParts
  readonly #report: RunReport
  readonly #runner: PluginRunner
  readonly #answers = lru<PluginFact[]>(KEPT_VERSIONS, KEPT_MS)
  readonly #running = new Map<string, Promise<PluginFact[]>>()
  /** No page waits for a plugin whose last run failed. */
  #isFailing = false
  #isOpen = true

  constructor(plugin: InstalledPlugin, parts: PageFactsParts, report: RunReport) {
    this.#manifest = plugin.manifest
    this.#parts = parts
    this.#report = report
    this.#runner = new PluginRunner(plugin, parts, { mostThreads: THREADS, staysReady: true, nowMs: parts.nowMs })
  }

  start(): Promise<void> {
    return this.#runner.start()
  }

  close(): void {
    this.#isOpen = false
    this.#runner.close()
  }

  /** undefined: the answer is not there yet. */
  async of(version: ShownOnPage): Promise<PluginFact[] | undefined> {
    const key = JSON.stringify(version)
    const known = this.#answers.get(key)
    if (known || this.#running.size >= MOST_RUNNING) return known
    const answer = this.#running.get(key) ?? this.#remember(key, version)
    this.#running.set(key, answer)
    return this.#isFailing ? undefined : abortable(answer, deadline(PAGE_WAITS_MS)).catch(() => undefined)
  }

  async #remember(key: string, version: ShownOnPage): Promise<PluginFact[]> {
    const facts = await this.#ask(version).catch((error: unknown) => {
      this.#parts.onError(error)
      return []
    })
    this.#answers.set(key, facts)
    this.#running.delete(key)
    return facts
  }

  async #ask({ repository, package: name, version }: ShownOnPage): Promise<PluginFact[]> {
    const stored = await this.#parts.findVersion(repository, name, version)
    if (!stored) return []
    const outcome = await this.#runner.facts(subjectOf(stored, this.#manifest), deadline(RUN_MS))
    this.#isFailing = 'failure' in outcome
    if (this.#isOpen) this.#report('facts', `${name} ${stored.version} in ${repository}`, outcome)
    return 'value' in outcome ? outcome.value : []
  }
}
