/** Reads the log from Postgres, for proofs about entries and for nodes that request a range. */
import type pg from 'pg'
import type { ProvableLog } from '../../../protocol/stores/proofs/prover.js'
import type { RangeLog } from '../../../protocol/stores/proofs/ranges.js'
import { readLog, readLogPage } from './entries.js'
import type { Signer } from './signer.js'
import { storedTree } from './tiles.js'

type Signing = Pick<Signer, 'latest' | 'onBatch' | 'hurry'>

/** Longest wait for a signature on recent changes. They are normally signed within 20 ms. */
const SIGNED_MS = 1_000

export function provableLog(pool: Pick<pg.Pool, 'query'>, signer: Signing): ProvableLog {
  return {
    newest: async (least = 0) => {
      if (signer.latest.checkpoint.number < least) await waitUntilSigned(signer, least)
      return { number: signer.latest.checkpoint.number, note: signer.latest.note }
    },
    entry: async (number) => {
      const [found] = await readLog(pool, number - 1, 1)
      return found && 'body' in found.item && found.item.number === number ? found.item : undefined
    },
    tree: storedTree(pool),
  }
}

/** Entries per query. */
const PAGE = 128

export function rangeLog(pool: Pick<pg.Pool, 'query'>, signer: Signing): RangeLog {
  return {
    get epoch() {
      return signer.latest.checkpoint.epoch
    },
    length: () => signer.latest.checkpoint.number,
    async *items(start, end) {
      for (let at = start; at < end;) {
        const { items, isFull } = await readLogPage(pool, at, Math.min(PAGE, end - at))
        yield* items
        at = isFull ? at + items.length : end
      }
    },
    tree: storedTree(pool),
    note: async (start, end) => {
      const { rows } = await pool.query<{ note: string }>({
        name: 'log_note',
        text: `select note from checkpoint where number > $1 and number <= $2 order by epoch desc, number desc limit 1`,
        values: [start, end],
      })
      return rows[0]?.note
    },
  }
}

function waitUntilSigned(signer: Signing, least: number): Promise<void> {
  signer.hurry(least)
  return new Promise((resolve) => {
    const done = () => {
      clearTimeout(timer)
      stop()
      resolve()
    }
    const timer = setTimeout(done, SIGNED_MS)
    const stop = signer.onBatch(({ checkpoint }) => checkpoint.number >= least && done())
  })
}
