/** Tells the file of rendered indexes which log this node's records come from. */
import { leafOf } from '../../protocol/contract/log/entry.js'
import type { LogWitness } from '../../protocol/registry/serving/kept-indexes.js'
import type { Replica } from '../replica/replica.js'

export function witnessOf(replica: Replica): LogWitness {
  return {
    state: replica.state,
    async hashAt(number) {
      if (!replica.isComplete || replica.isUndoing || number === 0) return undefined
      // A node that began with a baseline may have no entry yet.
      const root = number === replica.head.number ? replica.root : undefined
      const [item] = await replica.entries(number - 1, number)
      return item ? leafOf(item) : root
    },
  }
}
