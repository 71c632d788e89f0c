/**
 * Detects a node whose data was copied to a second machine, so that two processes claim to be the same node. Each start of a node has an
 * id. If an earlier id reports again after a later one, both run at the same time. A restart or a new address alone raises no alarm.
 */

interface NodeStart {
  id: string
  remote: string
  heardMs: number
}

/** A start that has been silent for this long has ended. */
const GONE_MS = 60_000
/** The maximum number of starts that are remembered for a node, so that a node that invents ids cannot exhaust the memory. */
const MOST_STARTS = 8

export class CloneDetector {
  /** Starts of each node, in the order of their first heartbeats. */
  readonly #starts = new Map<string, NodeStart[]>()
  readonly #doubled = new Set<string>()

  /** Takes note of a heartbeat. Returns a sentence for operators if the node runs twice. */
  observe(node: string, { id, remote, heardMs }: NodeStart): string | undefined {
    const known = (this.#starts.get(node) ?? []).filter((start) => heardMs - start.heardMs < GONE_MS)
    const at = known.findIndex((start) => start.id === id)
    if (at >= 0 && at < known.length - 1) this.#doubled.add(node)
    if (known.length < 2) this.#doubled.delete(node)
    const start = { id, remote, heardMs }
    const starts = at < 0 ? [...known, start].slice(-MOST_STARTS) : known.with(at, start)
    this.#starts.set(node, starts)
    if (!this.#doubled.has(node)) return undefined
    const places = [...new Set(starts.map((one) => one.remote))].join(' and ')
    return `This node runs twice, at ${places}: its data was copied. Remove it, which ends both, and let each machine join with a token of its own`
  }
}
