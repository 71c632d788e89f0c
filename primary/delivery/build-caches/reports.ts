/** The newest report of each machine about its build caches. They are kept in memory, because nodes repeat theirs every minute. */

import { PRIMARY_MACHINE } from '../../../protocol/contract/records/build-cache.js'
import type { CacheReport } from '../../../protocol/contract/wire/build-cache-report.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface MachineCacheReport extends CacheReport {
  /** Id of the node, or `PRIMARY_MACHINE`. */
  machine: string
  name: string
  /** When the report arrived. */
  atMs: number
}

export class CacheReports {
  readonly #metadata: Pick<Metadata, 'access'>
  readonly #own: () => CacheReport
  readonly #nowMs: () => number
  readonly #ofNodes = new Map<string, CacheReport & { atMs: number }>()

  constructor(metadata: Pick<Metadata, 'access'>, own: () => CacheReport, nowMs: () => number) {
    this.#metadata = metadata
    this.#own = own
    this.#nowMs = nowMs
  }

  /** The number of nodes that have reported. */
  get nodes(): number {
    return this.#ofNodes.size
  }

  hear(node: string, report: CacheReport): void {
    this.#ofNodes.set(node, { ...report, atMs: this.#nowMs() })
  }

  /** The primary's own report comes first. Nodes that were removed are left out. */
  all(): MachineCacheReport[] {
    const nodes = [...this.#ofNodes].flatMap(([machine, report]) => {
      const node = this.#metadata.access('node', machine)
      return node && !node.revoked ? [{ ...report, machine, name: node.name }] : []
    })
    return [{ ...this.#own(), machine: PRIMARY_MACHINE, name: PRIMARY_MACHINE, atMs: this.#nowMs() }, ...nodes]
  }
}
