/**
 * A primary and a node are each a list of features (primary/features.ts, node/features.ts). This is what both lists do: they open the
 * features in order, hand each one the parts of those before it, and collect what the features add to metrics, the doctor and `/ready`.
 *
 * Features share parts by name. `open` names the parts that it needs in the type of its parameter, and returns the parts that it provides.
 * Each of the two lists has a method `add`, whose type refuses a feature that needs a part that no earlier feature provides.
 */

import type { DoctorChecks } from '../doctor/examine.js'
import type { Metrics } from '../observe/metrics.js'

/** `Visit` describes a request to the doctor. `Running` are the parts that exist only when the ports answer. */
export interface FeatureEntry<Needs, Own, Visit, Running = unknown> {
  /** Creates the feature's parts, starts its periodic work, and tells `life` how to close them. No client is answered yet. */
  open?: (parts: Needs) => Own | Promise<Own>
  /** Runs when the ports answer. */
  start?: (parts: NoInfer<Needs & Own & Running>) => void | Promise<void>
  observe?: (parts: NoInfer<Needs & Own>, metrics: Metrics) => void
  checks?: (parts: NoInfer<Needs & Own>, visit: Visit) => DoctorChecks
  /** A sentence for `/ready` about something that is broken although clients are still served. */
  impairment?: (parts: NoInfer<Needs & Own>) => string | undefined | Promise<string | undefined>
}

/**
 * `Given`: the parts that `open` begins with. `Parts`: those, and the parts of all features in the list. `Hooks`: what an entry of this
 * list can have besides the members of `FeatureEntry`.
 */
export abstract class FeatureList<Given extends object, Parts extends Given, Hooks, Visit, Running = unknown> {
  protected readonly entries: readonly (FeatureEntry<unknown, unknown, Visit> & Hooks)[]

  /** `add` has checked the types of each entry against the parts before it. */
  constructor(entries: readonly object[] = []) {
    this.entries = entries as typeof this.entries
  }

  /** Opens the features in the order of the list. After each one, `onOpened` gets all parts that exist so far. */
  async open(given: Given, onOpened?: (parts: Partial<Parts>) => void): Promise<Parts> {
    let parts = given
    for (const { open } of this.entries) {
      const own = (await open?.(parts)) ?? {}
      const taken = Object.keys(own).find((name) => name in parts)
      if (taken !== undefined) throw new Error(`Two features provide the part "${taken}"`)
      parts = { ...parts, ...own }
      onOpened?.(parts as Parts)
    }
    return parts as Parts
  }

  async start(parts: Parts & Running): Promise<void> {
    for (const { start } of this.entries) await start?.(parts)
  }

  observe(parts: Parts, metrics: Metrics): void {
    for (const { observe } of this.entries) observe?.(parts, metrics)
  }

  checks(parts: Parts, visit: Visit): DoctorChecks {
    return this.merged(({ checks }) => checks?.(parts, visit))
  }

  /** undefined: nothing is impaired. */
  async impairments(parts: Parts): Promise<string | undefined> {
    const sentences = await Promise.all(this.entries.map(async ({ impairment }) => impairment?.(parts)))
    return sentences.filter(Boolean).join('. ') || undefined
  }

  /** Joins the tables that the entries give into one, in the order of the list. */
  protected merged<Value>(
    tableOf: (entry: (typeof this.entries)[number]) => Record<string, Value> | undefined,
  ): Record<string, Value> {
    return Object.fromEntries(this.entries.flatMap((entry) => Object.entries(tableOf(entry) ?? {})))
  }
}
