/** Answers requests for parts of the log (wire/range.ts) from the log on this machine: the primary's own log, or a node's copy. */

import { bytesOf, decodeChange, type LogItem, leafOf } from '../../contract/log/entry.js'
import type { LogTree } from '../../contract/log/tree.js'
import { encodeRange, MAX_RANGE_BYTES, type RangeAsk } from '../../contract/wire/range.js'
import { RegistryError } from '../../runtime/errors.js'

export interface RangeLog {
  /** Epoch in which the log was signed. */
  readonly epoch: number
  /** Number of entries on this machine. */
  length(): number
  /**
   * Entries [start, end), counted from 0, in order. Includes their scopes if these are known without parsing the entries. May end early if
   * entries are missing.
   */
  items(start: number, end: number): AsyncIterable<{ item: LogItem; scope?: string }>
  /** Replaced when a part of the log is revoked. */
  readonly tree: Pick<LogTree, 'pieceProof'>
  /** The last checkpoint within (start, end]. */
  note(start: number, end: number): Promise<string | undefined>
}

/** Reduces an entry to what the requesting peer may see. */
export type EntryView = (item: LogItem, scope?: string) => LogItem

export class RangeAnswerer {
  readonly #log: RangeLog

  constructor(log: RangeLog) {
    this.#log = log
  }

  /** Throws `missing` if the log here is too short, `unavailable` if a part of it is damaged. */
  async answer(ask: RangeAsk, visible: EntryView): Promise<Buffer> {
    this.#refuseOther(ask)
    const { items, end } = await this.#wanted(ask, visible)
    const count = end - ask.start
    const proof = await this.#log.tree.pieceProof(ask.start, count, ask.length)
    const note = await this.#log.note(ask.start, end)
    // The log may have switched to another epoch in the meantime.
    this.#refuseOther(ask)
    return encodeRange({ count, proof, items, note })
  }

  /** After the beginning of an epoch, the log differs from the earlier one. An answer from another epoch would look like a forgery. */
  #refuseOther({ length, epoch = this.#log.epoch }: RangeAsk): void {
    if (length > this.#log.length() || epoch !== this.#log.epoch)
      throw new RegistryError('missing', 'The log is not so far here')
  }

  /** Returns as many entries as fit into one answer, and the end of the piece that they cover. */
  async #wanted(
    { start, count, wanted = [[start, start + count]] }: RangeAsk,
    visible: EntryView,
  ): Promise<{ items: LogItem[]; end: number }> {
    const items: LogItem[] = []
    let bytes = 0
    for (const [from, to] of wanted) {
      let next = from
      for await (const { item, scope } of this.#log.items(from, to)) {
        if (item.number !== next + 1) break
        const shown = visible(item, scope)
        bytes += bytesOf(shown)
        if (bytes > MAX_RANGE_BYTES && next > start) return cut(items, start, next)
        items.push(shown)
        next++
      }
      if (next < to)
        throw new RegistryError('unavailable', `Entry ${next + 1} of the log is damaged here; ask another node`)
    }
    return { items, end: start + count }
  }
}

/** Hides the body of an entry unless its scope is visible. `scope`: scope of the entry, if known. */
export function shownTo(item: LogItem, sees: (scope: string) => boolean, scope?: string): LogItem {
  if ('leaf' in item || sees(scope ?? decodeChange(item.body).scope)) return item
  return { number: item.number, leaf: leafOf(item) }
}

/** Shortens the answer to the largest piece that was collected completely. */
function cut(items: LogItem[], start: number, reached: number): { items: LogItem[]; end: number } {
  const end = start + 2 ** Math.floor(Math.log2(reached - start))
  return { items: items.filter(({ number }) => number <= end), end }
}
