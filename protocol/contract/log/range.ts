/**
 * Consecutive log entries that are proved to be part of a log with a known root. This allows fetching missing entries from any peer, in
 * any order. A range is a piece of the tree (merkle.ts, `rootFromPiece`). Positions are counted from 0.
 */
import { RegistryError } from '../../runtime/errors.js'
import { type LogItem, leafOf } from './entry.js'
import { hashAt, pieceLevel, rootFromPiece } from './merkle.js'

/** Length and root of a log, from a signed checkpoint or an earlier verification. */
export interface KnownLog {
  /** Epoch in which the log was signed, so that peers in another epoch are not asked. */
  epoch?: number
  length: number
  /** 32 bytes. */
  root: Uint8Array
}

export class ProvedRange {
  readonly log: KnownLog
  readonly start: number
  readonly items: readonly LogItem[]
  /** Leaf hashes of the items. */
  readonly leaves: readonly Uint8Array[]
  /** Roots of the complete subtrees before the range, smallest first: the frontier of a log with `start` entries. */
  readonly before: readonly Uint8Array[]

  private constructor(parts: Pick<ProvedRange, 'log' | 'start' | 'items' | 'leaves' | 'before'>) {
    this.log = parts.log
    this.start = parts.start
    this.items = parts.items
    this.leaves = parts.leaves
    this.before = parts.before
  }

  /** Position after the last entry. */
  get end(): number {
    return this.start + this.items.length
  }

  /** Throws `corrupt` if the items are not part of the log. */
  static prove(log: KnownLog, start: number, items: readonly LogItem[], proof: Uint8Array): ProvedRange {
    const leaves = items.map((item, at) => {
      if (item.number !== start + at + 1) throw notPart()
      return leafOf(item)
    })
    if (Buffer.compare(rootOf(leaves, start, log, proof), log.root) !== 0) throw notPart()
    return new ProvedRange({ log, start, items, leaves, before: leftOf(start, items.length, log.length, proof) })
  }

  /** `earlier`: consecutive ranges of the same log that end where `last` begins. */
  static join(earlier: readonly ProvedRange[], last: ProvedRange): ProvedRange {
    const [first] = earlier
    if (!first) return last
    const all = [...earlier, last]
    if (earlier.some(({ end }, i) => end !== all[i + 1]?.start)) throw new Error('the ranges are not consecutive')
    const { log, start, before } = first
    return new ProvedRange({
      log,
      start,
      before,
      items: all.flatMap(({ items }) => items),
      leaves: all.flatMap(({ leaves }) => leaves),
    })
  }
}

function rootOf(leaves: readonly Uint8Array[], start: number, { length }: KnownLog, proof: Uint8Array): Uint8Array {
  try {
    return rootFromPiece(Buffer.concat(leaves), start, length, proof)
  } catch (cause) {
    throw notPart(cause)
  }
}

/** The hashes of a proof that belong to subtrees on the left. */
function leftOf(start: number, count: number, length: number, proof: Uint8Array): Uint8Array[] {
  const left: Uint8Array[] = []
  const level = pieceLevel(start, count, length)
  let index = start / 2 ** level
  let used = 0
  for (let width = Math.ceil(length / 2 ** level); width > 1; width = Math.ceil(width / 2)) {
    if (index % 2 === 1) left.push(hashAt(proof, used++))
    else if (index + 1 < width) used++
    index = Math.floor(index / 2)
  }
  return left
}

function notPart(cause?: unknown): RegistryError {
  return new RegistryError('corrupt', 'These entries are not part of the signed log', {
    code: 'wrong_range',
    cause,
  })
}
