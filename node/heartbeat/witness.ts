/**
 * Cosigns checkpoints that the primary proposes, if an administrator made this node a witness. A checkpoint is cosigned only if it belongs
 * to the one log that this node knows, after the same checks as any other, and never if it is shorter than an earlier one. A forged
 * checkpoint is kept as evidence instead.
 */
import type { KeyObject } from 'node:crypto'
import type { Contradiction } from '../../protocol/contract/log/contradiction.js'
import { cosignatureLine, type Witness } from '../../protocol/contract/log/cosignature.js'
import type { Position } from '../../protocol/contract/records/changes.js'
import type { Replica } from '../replica/replica.js'

export interface WitnessingOptions {
  replica: Pick<Replica, 'keys' | 'receive' | 'beginsWith'> & { readonly contradiction: Contradiction | undefined }
  self: Witness
  key: KeyObject
  nowMs: () => number
}

export class Witnessing {
  readonly #options: WitnessingOptions
  #last: Position = { epoch: 0, number: 0 }
  #proposed = ''
  /** The cosignature line for the last proposal; undefined if it is not cosigned, or not yet. */
  cosignature: string | undefined

  constructor(options: WitnessingOptions) {
    this.#options = options
  }

  /** Throws what `Replica.receive` throws for an invalid note. */
  async consider(note: string | undefined): Promise<void> {
    if (note === this.#proposed && this.cosignature !== undefined) return
    this.#proposed = note ?? ''
    this.cosignature = undefined
    if (note === undefined) return
    const { replica, self, key, nowMs } = this.#options
    const verdict = await replica.receive([], note)
    const { checkpoint, isPast } = replica.keys.verify(note)
    const { epoch, number } = checkpoint
    const isHeld = verdict === 'known' && (await replica.beginsWith(checkpoint))
    const isShorter = epoch < this.#last.epoch || (epoch === this.#last.epoch && number < this.#last.number)
    if (!isHeld || isPast || isShorter || replica.contradiction) return
    this.#last = { epoch, number }
    this.cosignature = cosignatureLine(note, self, key, nowMs())
  }
}
