/** Divides the text of a list into its entries while it streams. Text before the first entry and after the last one belongs to none. */

import type { EntryShape } from '../../format/index-set.js'
import type { Bytes } from '../../runtime/bytes.js'
import { RegistryError } from '../../runtime/errors.js'
import { unpackList } from './unpack-list.js'

const NOTHING = Buffer.alloc(0)
/** In bytes. The longest entries list the files of packages such as documentation. */
const LONGEST = 64 * 1024 * 1024
const LINE_BREAK = 0x0a

/** Like `entriesIn`, for a list as its upstream has packed it. */
export function entriesOfList(
  path: string,
  list: Bytes,
  shape: Pick<EntryShape, 'begin' | 'end' | 'unpack'>,
): AsyncGenerator<Buffer[], void, undefined> {
  return entriesIn(shape.unpack?.(list) ?? unpackList(path, list), shape)
}

/** Yields the entries of each chunk together. */
export async function* entriesIn(
  text: AsyncIterable<Uint8Array>,
  { begin, end }: Pick<EntryShape, 'begin' | 'end'>,
): AsyncGenerator<Buffer[], void, undefined> {
  let rest: Buffer = NOTHING
  /** Where the end of the first entry may be, so that a long entry is not searched from its beginning for each chunk. */
  let from = 0
  const startOf = (at: number): number => {
    if (begin !== undefined) return rest.indexOf(begin, at)
    let start = at
    while (rest[start] === LINE_BREAK) start++
    return start < rest.length ? start : -1
  }
  for await (const chunk of text) {
    rest = Buffer.concat([rest, chunk])
    const entries: Buffer[] = []
    let done = 0
    for (let start = startOf(0); start >= 0; start = startOf(done)) {
      const at = rest.indexOf(end, Math.max(start, from))
      if (at < 0) break
      done = at + end.length
      from = 0
      entries.push(rest.subarray(start, done))
    }
    if (entries.length > 0) yield entries
    rest = rest.subarray(done)
    from = Math.max(0, rest.length - end.length)
    if (rest.length > LONGEST)
      throw new RegistryError('upstream', `A list of the upstream has an entry of more than ${LONGEST} bytes`)
  }
  // The last entry of a text may lack the line breaks that follow the others.
  const start = startOf(0)
  if (begin !== undefined || start < 0) return
  let last = rest.length
  while (rest[last - 1] === LINE_BREAK) last--
  yield [Buffer.concat([rest.subarray(start, last), Buffer.from(end)])]
}
