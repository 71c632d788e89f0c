/**
 * Collects cosignatures on checkpoints from the nodes that are witnesses. One checkpoint is proposed at a time, for long enough that each
 * witness hears of it with one heartbeat and answers with the next. No request waits for the witnesses.
 */
import { isWitnessed, witnessOf } from '../../protocol/contract/log/cosignature.js'
import type { LogKeys } from '../../protocol/contract/log/keys.js'
import type { NodeRecord } from '../../protocol/contract/records/fleet.js'
import type { Signer } from '../database/log/signer.js'

export interface WitnessesOptions {
  signer: Pick<Signer, 'latest'>
  /** Public keys of the log. */
  keys: LogKeys
  nowMs: () => number
}

interface Proposal {
  number: number
  note: string
  atMs: number
  /** The key of the log that signed the checkpoint. */
  key: Uint8Array
  /** Signature lines by node id. */
  lines: Map<string, string>
}

/** Three heartbeats. */
const PROPOSED_MS = 15_000
/** Keeps the size of a cosigned note bounded. */
const MAX_LINES = 12

export class Witnesses {
  readonly #options: WitnessesOptions
  #proposal: Proposal | undefined
  #cosigned: Proposal | undefined

  constructor(options: WitnessesOptions) {
    this.#options = options
  }

  /** The checkpoint for a node to cosign. undefined: the node is no witness. */
  proposal(node: NodeRecord): string | undefined {
    if (!node.witness) return undefined
    const { signer, keys, nowMs } = this.#options
    const { newest: key } = keys
    const isOver = !this.#proposal || this.#proposal.key !== key || nowMs() - this.#proposal.atMs >= PROPOSED_MS
    if (isOver && !keys.verify(signer.latest.note).isPast) {
      // The last proposal is newer than the cosigned one, even if fewer witnesses have signed it.
      if (this.#proposal?.lines.size) this.#cosigned = this.#proposal
      const { checkpoint, note } = signer.latest
      this.#proposal = { number: checkpoint.number, note, atMs: nowMs(), key, lines: new Map() }
    }
    return this.#proposal?.note
  }

  /** Takes the signature line of a node. It counts for the current proposal only. */
  receive(node: NodeRecord, line: string): void {
    const proposal = this.#proposal
    if (!node.witness || !proposal || proposal.lines.has(node.id) || proposal.lines.size >= MAX_LINES) return
    if (!/^— \S+ \S+\n$/.test(line) || !isWitnessed(proposal.note + line, witnessOf(node))) return
    proposal.lines.set(node.id, line)
    if (proposal.lines.size >= (this.#cosigned?.lines.size ?? 0)) this.#cosigned = proposal
  }

  /** The newest checkpoint that was cosigned, with the witnesses' lines. */
  get newest(): { number: number; note: string } | undefined {
    // A checkpoint that only a replaced key signed proves nothing to clients that trust the newest key.
    if (this.#cosigned?.key !== this.#options.keys.newest) return undefined
    const { number, note, lines } = this.#cosigned
    return { number, note: note + [...lines.values()].join('') }
  }
}
