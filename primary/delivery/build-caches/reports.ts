/** The newest report of each machine about its build caches. They are kept in memory, because nodes repeat theirs every minute. */

import { PRIMARY_MACHINE } from '../../../protocol/contract/records/build-cache.js'
import type { CacheReport } from '../../../protocol/contract/wire/build-cache-report.js'
import { matchesAny } from '../../../protocol/runtime/glob.js'
import type { Metadata } from '../../../protocol/stores/metadata/metadata.js'

export interface MachineCacheReport extends CacheReport {
  /** Id of the node, or `PRIMARY_MACHINE`. */
  machine: string
  name: string
  /** When the report arrived. */
  atMs: number
}

const SILENT_MS = 180_000
const MOST_NAMED_NODES = 10

export class CacheReports {
  readonly #metadata: Pick<Metadata, 'access' | 'accessAll'>
  readonly #own: () => CacheReport
  readonly #nowMs: () => number
  readonly #ofNodes = new Map<string, CacheReport & { atMs: number }>()

  constructor(metadata: Pick<Metadata, 'access' | 'accessAll'>, own: () => CacheReport, nowMs: () => number) {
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

  /** A sentence that names the nodes which may hold one of the caches, and have not reported lately; undefined if there are none. */
  silence(keys: readonly string[]): string | undefined {
    const silent = this.#metadata.accessAll('node').filter(({ id, revoked, ephemeral, repositories }) => {
      const isDue = !revoked && !ephemeral && keys.some((key) => matchesAny(repositories, key))
      return isDue && this.#nowMs() - (this.#ofNodes.get(id)?.atMs ?? 0) > SILENT_MS
    })
    if (silent.length === 0) return undefined
    const names = silent.slice(0, MOST_NAMED_NODES).map(({ name }) => name)
    const more = silent.length > names.length ? ` and ${silent.length - names.length} more` : ''
    return `There is no recent report about build caches from ${names.join(', ')}${more}`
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
