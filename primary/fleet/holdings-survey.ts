/** Asks all connected nodes which blobs they hold, for a report. Nodes that do not answer in time are counted as silent. */
import { randomUUID } from 'node:crypto'
import type { Digest } from '../../protocol/contract/records/files.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { HoldingsRequest } from '../../protocol/contract/wire/holdings.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

type NotifyNode = (asked: HoldingsRequest) => void

/** The answer of one node. */
export interface NodeHoldings {
  node: Pick<NodeRecord, 'id' | 'name'>
  site: string | undefined
  digests: ReadonlySet<Digest>
}

interface OpenSurvey {
  /** Answers by the node's peer id, since ephemeral nodes share a record. */
  told: Map<string, NodeHoldings>
  expected: number
  /** Hubs pass the question on, so the number of answers is unknown, and the survey lasts until the time is up. */
  open: boolean
  complete: () => void
}

/** Surveys that may run at a time. */
const AT_ONCE = 2

export class HoldingsSurvey {
  /** Connected nodes; true for a hub, which passes the question on to others. */
  readonly #nodes = new Map<NotifyNode, boolean>()
  readonly #open = new Map<string, OpenSurvey>()

  /** Adds a connected node. Returns the function that removes it. */
  listen(notify: NotifyNode, isHub = false): () => void {
    this.#nodes.set(notify, isHub)
    return () => this.#nodes.delete(notify)
  }

  /** Asks for the blobs whose digests begin with `bits` zero bits, or only for the named ones. Throws `throttled`. */
  async ask(bits: number, deadlineMs: number, digests?: Digest[]): Promise<{ told: NodeHoldings[]; silent: number }> {
    if (this.#open.size >= AT_ONCE)
      throw new RegistryError('throttled', 'Such reports are being made already', { retryAfter: 5 })
    const id = randomUUID()
    const expected = this.#nodes.size
    const told = new Map<string, NodeHoldings>()
    let timer: NodeJS.Timeout | undefined
    try {
      await new Promise<void>((resolve) => {
        const open = [...this.#nodes.values()].includes(true)
        this.#open.set(id, { told, expected, open, complete: resolve })
        timer = setTimeout(resolve, expected === 0 ? 0 : deadlineMs)
        for (const notify of this.#nodes.keys()) notify({ id, bits, ...(digests ? { digests } : {}) })
      })
    } finally {
      clearTimeout(timer)
      this.#open.delete(id)
    }
    return { told: [...told.values()], silent: Math.max(0, expected - told.size) }
  }

  /** Takes the answer of a node. False: its survey is over. */
  answer(id: string, key: string, told: NodeHoldings): boolean {
    const question = this.#open.get(id)
    if (!question) return false
    question.told.set(key, told)
    if (!question.open && question.told.size >= question.expected) question.complete()
    return true
  }
}
