/** The loops over the entries of features, and the types that keep track of which parts the features provide. */

import type { Principal } from '../protocol/contract/records/principal.js'
import type { DoctorChecks } from '../protocol/process/doctor/examine.js'
import type { Metrics } from '../protocol/process/observe/metrics.js'
import type { PrimarySettings } from '../protocol/process/settings.js'
import type { DoctorVisit } from '../protocol/rest/api/doctor.js'
import type { ApiEndpoint } from '../protocol/rest/api/endpoint.js'
import type { GuardRow, InboxItem } from '../protocol/rest/shapes/protection.js'
import { DeclaredState } from './database/declared-state.js'
import type { EndpointMaker, Feature, FeatureConfiguration, ProtectionQuestion } from './feature.js'

/** The parts that any of the functions takes. */
type PartsOf<Maker> = [Maker] extends [(parts: infer Parts) => unknown] ? Parts : never

/** The endpoints that any of the functions makes. */
type EndpointsOf<Maker> = Maker extends (parts: never) => infer Made ? (Made extends (infer One)[] ? One : Made) : never

/** `Given`: the parts that `open` begins with. `Parts`: those, and the parts of all features in the list. */
export class FeatureList<Given extends object, Parts extends Given = Given, Maker = never> {
  /** `add` has checked the types of each entry against `Parts`. */
  readonly #entries: readonly Feature<unknown, unknown, (parts: unknown) => ApiEndpoint | ApiEndpoint[]>[]

  constructor(entries: readonly object[] = []) {
    this.#entries = entries
  }

  add<Own, More extends EndpointMaker = never>(
    entry: Feature<Parts, Own, More, NoInfer<Parts & Own>>,
  ): FeatureList<Given, Parts & Own, Maker | More> {
    return new FeatureList([...this.#entries, entry])
  }

  declaredState(): DeclaredState {
    return new DeclaredState(this.#entries.flatMap(({ state }) => state ?? []))
  }

  /** Opens the features in the order of the list. */
  async open(given: Given): Promise<Parts> {
    let parts = given
    for (const { open } of this.#entries) {
      const own = (await open?.(parts)) ?? {}
      const taken = Object.keys(own).find((name) => name in parts)
      if (taken !== undefined) throw new Error(`Two features provide the part "${taken}"`)
      parts = { ...parts, ...own }
    }
    return parts as Parts
  }

  async start(parts: Parts): Promise<void> {
    for (const { start } of this.#entries) await start?.(parts)
  }

  endpoints(parts: PartsOf<Maker>): EndpointsOf<Maker>[] {
    const made = this.#entries.flatMap(({ endpoints = [] }) => endpoints.flatMap((make) => make(parts)))
    return made as EndpointsOf<Maker>[]
  }

  configurations(): Promise<FeatureConfiguration<unknown>[]> {
    return Promise.all(this.#entries.flatMap(({ configuration }) => configuration?.() ?? []))
  }

  observe(parts: Parts, metrics: Metrics): void {
    for (const { observe } of this.#entries) observe?.(parts, metrics)
  }

  checks(parts: Parts, visit: DoctorVisit): DoctorChecks {
    return merged(this.#entries.map(({ checks }) => checks?.(parts, visit)))
  }

  checksWhenStopped(settings: PrimarySettings, root: string): DoctorChecks {
    return merged(this.#entries.map(({ checksWhenStopped }) => checksWhenStopped?.(settings, root)))
  }

  async guards(parts: Parts, question: ProtectionQuestion): Promise<GuardRow[]> {
    return (await Promise.all(this.#entries.map(async ({ guards }) => guards?.(parts, question) ?? []))).flat()
  }

  async inbox(parts: Parts, principal: Principal): Promise<InboxItem[]> {
    return (await Promise.all(this.#entries.map(async ({ inbox }) => inbox?.(parts, principal) ?? []))).flat()
  }

  /** undefined: nothing is impaired. */
  async impairments(parts: Parts): Promise<string | undefined> {
    const sentences = await Promise.all(this.#entries.map(async ({ impairment }) => impairment?.(parts)))
    return sentences.filter(Boolean).join('. ') || undefined
  }
}

function merged(tables: readonly (DoctorChecks | undefined)[]): DoctorChecks {
  return Object.fromEntries(tables.flatMap((checks) => Object.entries(checks ?? {})))
}
