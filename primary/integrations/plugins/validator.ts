/**
 * Asks a plugin about versions, within its deadline. If the plugin fails, the administrator's choice is the verdict. A plugin that only
 * reports lets every version pass, and its log says what it would have decided.
 */

import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { oneLine } from '../../packages/admission/panel.js'
import type { AdmissionCandidate, ValidatorVerdict } from '../../packages/admission/validator.js'
import type { InstalledPlugin } from './plugin.js'
import { PluginRunner, type RunnerParts, type RunReport, subjectOf } from './runner.js'

const THREADS = 4
const PASS: ValidatorVerdict = { verdict: 'pass' }
const WOULD = { refuse: 'Would refuse', hold: 'Would quarantine', wait: 'Would wait for more files of' }

/** How often validators came to a verdict, and how often a version passed because one of them was broken. */
export interface ValidatorRuns {
  judged: number
  unexamined: number
}

export class PluginValidator {
  readonly #plugin: InstalledPlugin
  readonly #runner: PluginRunner
  readonly #report: RunReport
  readonly #print: RunnerParts['print']
  readonly #running = new Set<Promise<unknown>>()

  constructor(plugin: InstalledPlugin, parts: RunnerParts & { nowMs: () => number }, report: RunReport) {
    this.#plugin = plugin
    this.#runner = new PluginRunner(plugin, parts, { mostThreads: THREADS, staysReady: true, nowMs: parts.nowMs })
    this.#report = report
    this.#print = parts.print
  }

  start(): Promise<void> {
    return this.#runner.start()
  }

  /** Waits for the runs in progress, so that a change of settings decides about no version. */
  async close(): Promise<void> {
    await Promise.all(this.#running)
    this.#runner.close()
  }

  async validate(
    candidate: AdmissionCandidate,
    { whenBroken, onlyReports }: Pick<InstalledPlugin, 'whenBroken' | 'onlyReports'> = this.#plugin,
    count?: (outcome: keyof ValidatorRuns) => void,
  ): Promise<ValidatorVerdict> {
    const { name, manifest, deadlineMs } = this.#plugin
    const run = this.#runner.validate(subjectOf(candidate, manifest), deadline(deadlineMs))
    this.#running.add(run)
    const outcome = await run
    this.#running.delete(run)
    const about = `${candidate.package} ${candidate.version} in ${candidate.repository.key}`
    if ('value' in outcome) {
      const { value } = outcome
      this.#report('validate', about, outcome)
      count?.('judged')
      if (!onlyReports) return value
      if (value.verdict !== 'pass') this.#print(`${WOULD[value.verdict]} ${oneLine(about)}: ${value.reason}`)
      return PASS
    }
    const passes = onlyReports || whenBroken === 'pass'
    this.#report('validate', passes ? `${about}, which passed unchecked` : about, outcome)
    if (passes) count?.('unexamined')
    if (passes) return PASS
    // The cause may name internal servers, so only the plugin's log has it.
    const reason = `The check could not be made. An administrator sees why with: cairn plugin logs ${name}`
    // The refusal of an upstream's version would be recorded, and outlast the failure.
    if (whenBroken === 'refuse' && candidate.isFromUpstream)
      throw new RegistryError('unavailable', `${name}: ${reason}`, { code: 'plugin_failed' })
    return { verdict: whenBroken, reason }
  }
}
