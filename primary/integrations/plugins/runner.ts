/** Calls the functions of one plugin, and checks what they return. Every text that leaves here has passed the censor. */

import { z } from 'zod'
import { normalLicence } from '../../../protocol/runtime/licences/normal.js'
import type { AdmissionCandidate, ValidatorVerdict } from '../../packages/admission/validator.js'
import { censor } from './censor.js'
import { type GapListener, type HostParts, hostCalls, type VersionFiles } from './host.js'
import type { PluginFunction, PluginManifest } from './manifest.js'
import type { InstalledPlugin } from './plugin.js'
import { Sandbox, type SandboxOptions } from './sandbox/sandbox.js'
import type { RunOutcome } from './sandbox/thread.js'
import { isPlainUrl, missingSettings, withDefaults } from './settings.js'

export interface RunnerParts extends HostParts {
  /** Called with what the plugin prints. */
  print: (line: string) => void
}

/** Called after every run. `about`: what the function was called for. */
export type RunReport = (name: PluginFunction, about: string, outcome: RunOutcome) => void

/** What a run is about: the first argument of the function, and the files that it may read. */
export interface RunSubject {
  input: unknown
  files?: VersionFiles
  onGap?: GapListener
}

export interface PluginFact {
  label: string
  value: string
  url: string | null
}

const LINE_CHARACTERS = 1000
const REASON_CHARACTERS = 500
const MOST_FACTS = 20

const sentence = z.string().trim().min(1)
const verdictShape = z
  .union([z.strictObject({ refuse: sentence }), z.strictObject({ hold: sentence }), z.strictObject({ wait: sentence })])
  .optional()
const factsShape = z
  .array(
    z.strictObject({
      label: sentence,
      value: z.union([z.string(), z.number(), z.boolean()]),
      url: z.string().max(2048).refine(isPlainUrl).optional(),
    }),
  )
  .max(MOST_FACTS)
  .default([])

export class PluginRunner {
  readonly #plugin: InstalledPlugin
  readonly #parts: RunnerParts
  readonly #sandbox: Sandbox
  readonly #censor: ReturnType<typeof censor>

  constructor(plugin: InstalledPlugin, parts: RunnerParts, options: SandboxOptions) {
    this.#plugin = plugin
    this.#parts = parts
    this.#sandbox = new Sandbox(plugin.source, options)
    this.#censor = censor(plugin.secrets)
  }

  /** Optional: without it, the first run waits for a thread. */
  async start(): Promise<void> {
    await this.#sandbox.start()
  }

  close(): void {
    this.#sandbox.close()
  }

  async validate(version: RunSubject, late: AbortSignal): Promise<RunOutcome<ValidatorVerdict>> {
    const gaps = new Set<string>()
    const outcome = await this.run('validate', { ...version, onGap: (gap) => gaps.add(gap) }, late)
    if ('failure' in outcome) return outcome
    const { success, data } = verdictShape.safeParse(outcome.value)
    if (!success)
      return { failure: 'It returned something else than nothing, { refuse: "…" }, { hold: "…" } or { wait: "…" }' }
    if (!data) {
      const [gap] = gaps
      if (gap) this.#parts.print(this.#censor(`It let a version pass although ${gap}`, LINE_CHARACTERS))
      return { value: { verdict: 'pass' } }
    }
    const [verdict, reason] = verdictIn(data)
    return { value: { verdict, reason: this.#censor(reason, REASON_CHARACTERS) } }
  }

  async facts(version: RunSubject, late: AbortSignal): Promise<RunOutcome<PluginFact[]>> {
    const outcome = await this.run('facts', version, late)
    if ('failure' in outcome) return outcome
    // The length is checked first, because the schema would look at every item of a huge list.
    const isShort = !Array.isArray(outcome.value) || outcome.value.length <= MOST_FACTS
    const facts = isShort ? factsShape.safeParse(outcome.value).data : undefined
    if (!facts)
      return { failure: `It returned something else than a list of at most ${MOST_FACTS} { label, value, url? }` }
    return {
      value: facts.map(({ label, value, url }) => ({
        label: this.#censor(label, 60),
        value: this.#censor(String(value), REASON_CHARACTERS),
        url: url !== undefined && this.#censor(url, url.length) === url ? url : null,
      })),
    }
  }

  /** Never rejects. The value is not censored. */
  async run(name: PluginFunction, { input, files, onGap }: RunSubject, late: AbortSignal): Promise<RunOutcome> {
    const plugin = this.#plugin
    const declared = plugin.manifest.settings
    const missing = missingSettings(declared, plugin)
    if (missing.length > 0) return { failure: `It has no value for ${missing.join(', ')}` }
    const call = { name, input, settings: withDefaults(declared, plugin), secrets: plugin.secrets }
    const log = (line: string) => this.#parts.print(this.#censor(line, LINE_CHARACTERS))
    const outcome = await this.#sandbox.run(call, { log, answer: hostCalls(plugin, this.#parts, files, onGap) }, late)
    return 'failure' in outcome ? { failure: this.#censor(outcome.failure, REASON_CHARACTERS) } : outcome
  }
}

/** Adds `spdxLicence` if the licence is recognised. */
export function withSpdxLicence<Facts extends { licence?: string }>(facts: Facts): Facts & { spdxLicence?: string } {
  const spdxLicence = normalLicence(facts.licence)
  return spdxLicence === undefined ? facts : { ...facts, spdxLicence }
}

function verdictIn(returned: NonNullable<z.output<typeof verdictShape>>): ['refuse' | 'hold' | 'wait', string] {
  if ('refuse' in returned) return ['refuse', returned.refuse]
  return 'hold' in returned ? ['hold', returned.hold] : ['wait', returned.wait]
}

/**
 * The fields are listed explicitly, because they are part of the plugin API. A plugin gets the facts from an upstream's files only if it
 * asks for them, since they would change the verdicts of one that was written without them.
 */
export function subjectOf(candidate: AdmissionCandidate, { upstreamFacts }: PluginManifest): RunSubject {
  const { repository, format, package: name, version, tags, publisher } = candidate
  const { isFromUpstream, provenance, files } = candidate
  const { isComplete, facts: known } = upstreamFacts ? candidate : candidate.listed
  const facts = withSpdxLicence(known)
  const named = { repository: repository.key, format, package: name, version, tags, publisher }
  return { input: { ...named, isFromUpstream, isComplete, facts, provenance, files }, files: async () => candidate }
}
