/**
 * Makes and applies patches. Both go through the new file from its beginning to its end and hand on each result at once, so that making,
 * sending and applying overlap. A patch is `CAIRNP1\n`, and then frames: a type, a length in six bytes (big-endian), and a body.
 *
 *     E   that many bytes of edits, which give the next stretch of the file (edits.ts)
 *     V   that many bytes of the file, verbatim
 *     G   no body: a gap of that many bytes, for which the base is no help, and which the receiver gets elsewhere
 */
import { Assembler } from './assembler.js'
import { BasePages } from './base-pages.js'
import { byteAt, Disassembler } from './disassembler.js'
import { decodeEdits, encodeEdits } from './edits.js'
import { LongMatches } from './long-matches.js'
import { ShortMatches } from './short-matches.js'
import { damagedPatch, MOST_BYTES, MOST_SYMBOLS, type SeekableFile } from './symbols.js'

/** The next bytes of the new file, which are valid until the next part, or the length of a gap. */
export type RebuiltPart = Uint8Array | number

const MAGIC = Buffer.from('CAIRNP1\n')
const HEAD_BYTES = 7
const STRETCH_SYMBOLS = 262_144
/** Edits are used if they are at most this share of the bytes that they stand for. */
const WORTHWHILE = 0.85
/** The base is indexed this far ahead at first. Each byte that it does not save adds several, since the content may have moved. */
const [AHEAD_BYTES, AHEAD_FOR_EACH] = [1_048_576, 12]
/** The search ends if nothing was saved in this many bytes, nor in this share of the file. */
const [HOPELESS_BYTES, HOPELESS_SHARE] = [33_554_432, 1 / 8]

/** Gaps begin and end at multiples of `gapBytes`, or at the end of the file. Without it, the patch has no gaps. */
export function* writeFrames(
  base: SeekableFile,
  file: SeekableFile,
  gapBytes?: number,
): Generator<Uint8Array, void, undefined> {
  yield MAGIC
  let done = 0
  function* verbatim(end: number): Generator<Uint8Array, void, undefined> {
    while (done < end) {
      const bytes = new Uint8Array(Math.min(end - done, MOST_BYTES))
      file.read(bytes, done)
      done += bytes.length
      yield frame('V', bytes.length, bytes)
    }
  }
  for (const { start, end, edits } of stretches(base, file)) {
    if (edits) {
      yield* verbatim(start)
      yield frame('E', edits.length, edits)
      done = end
    } else if (gapBytes === undefined) yield* verbatim(end)
    else {
      yield* verbatim(Math.min(end, Math.ceil(done / gapBytes) * gapBytes))
      const gap = (end === file.size ? end : end - (end % gapBytes)) - done
      if (gap <= 0) continue
      yield frame('G', gap)
      done += gap
    }
  }
}

/** `fill` reads the next bytes of the patch. The result has `size` bytes, and is unverified. Throws `corrupt`. */
export function* readFrames(
  base: SeekableFile,
  fill: (into: Uint8Array) => void,
  size: number,
): Generator<RebuiltPart, void, undefined> {
  const [pages, assembler] = [new BasePages(base), new Assembler()]
  const [memory, symbols] = [Buffer.allocUnsafeSlow(MOST_BYTES), new Uint16Array(MOST_SYMBOLS)]
  const take = (length: number): Buffer => {
    if (length > memory.length) throw damagedPatch('a frame is too long')
    fill(memory.subarray(0, length))
    return memory.subarray(0, length)
  }
  const partOf = (type: string, length: number): RebuiltPart => {
    if (type === 'E') return assembler.write(decodeEdits(take(length), pages, symbols))
    if (type === 'V') return take(length)
    if (type === 'G') return length
    throw damagedPatch('it has an unknown frame')
  }
  if (!take(MAGIC.length).equals(MAGIC)) throw damagedPatch('it has an unknown format')
  for (let left = size; left > 0;) {
    const head = take(HEAD_BYTES)
    const frameBytes = head.readUIntBE(1, 6)
    const part = partOf(head.toString('latin1', 0, 1), frameBytes)
    const length = typeof part === 'number' ? part : part.length
    if (length === 0 || length < frameBytes || length > left)
      throw damagedPatch('a frame gives the wrong number of bytes')
    left -= length
    yield part
  }
}

/** The file's stretches, by their bytes, with edits for those where they are worthwhile. */
function* stretches(
  base: SeekableFile,
  file: SeekableFile,
): Generator<{ start: number; end: number; edits?: Uint8Array }, void, undefined> {
  const [pages, source] = [new BasePages(base), new Disassembler(file)]
  const [long, short] = [new LongMatches(pages, base.size), new ShortMatches(pages)]
  let [mark, expected, saved] = [0, 0, 0]
  for (let start = 0; start < file.size; start = byteAt(mark)) {
    if (saved === 0 && start > Math.max(HOPELESS_BYTES, file.size * HOPELESS_SHARE))
      return yield { start, end: file.size }
    const { symbols, next } = source.read(mark, STRETCH_SYMBOLS)
    const end = byteAt(next)
    long.explore(end + AHEAD_BYTES + (start - saved) * AHEAD_FOR_EACH)
    const matches = short.between(symbols, long.find(symbols, expected), expected)
    const matched = matches.reduce((sum, { length }) => sum + length, 0)
    const edits = matched > symbols.length * (1 - WORTHWHILE) ? encodeEdits(symbols, matches, pages) : undefined
    const last = matches.at(-1)
    expected = (last ? last.from - last.at : expected) + symbols.length
    mark = next
    if (edits && edits.length <= (end - start) * WORTHWHILE) {
      saved += end - start - edits.length
      yield { start, end, edits }
    } else yield { start, end }
  }
}

function frame(type: 'E' | 'V' | 'G', length: number, body: Uint8Array = new Uint8Array()): Uint8Array {
  const head = Buffer.alloc(HEAD_BYTES, type)
  head.writeUIntBE(length, 1, 6)
  return Buffer.concat([head, body])
}
