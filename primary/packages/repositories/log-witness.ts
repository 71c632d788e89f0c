/** Tells the file of rendered indexes which log the database holds. Each entry has a random salt, so one entry tells two logs apart. */
import { leafOf } from '../../../protocol/contract/log/entry.js'
import type { LogWitness } from '../../../protocol/registry/serving/kept-indexes.js'
import { readLog } from '../../database/log/entries.js'
import type { PrimaryStorage } from '../../storage/open.js'

export function witnessOf({ state, pool }: Pick<PrimaryStorage, 'state' | 'pool'>): LogWitness {
  return {
    state,
    async hashAt(number) {
      const [found] = await readLog(pool, number - 1, 1)
      return found?.item.number === number ? leafOf(found.item) : undefined
    },
  }
}
