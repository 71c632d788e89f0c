/**
 * Unpacks bzip2 data, which Node cannot do by itself. Every checksum is verified, and nothing may follow the last stream. It holds one block
 * and a few megabytes of input, and never lets other work run, so it belongs into a thread (unpacking-worker.ts).
 *
 * The packer shortens runs of bytes, sorts each block (Burrows-Wheeler), replaces each byte by its position in a list of recent ones
 * (move-to-front), and writes those positions in Huffman codes. This file undoes these steps from the last to the first.
 */

const STREAM_MAGIC = 0x425a68
const BLOCK_MAGIC = 0x314159265359
const END_MAGIC = 0x177245385090
const LARGEST_BLOCK = 900_000
const LONGEST_CODE = 20
/** In bytes: the longest code for each byte of the largest block, and room for the tables. */
const LARGEST_PACKED_BLOCK = 2_400_000
/** The number of symbols after which the Huffman table may change. */
const SYMBOLS_PER_TABLE = 50
const PIECE_BYTES = 64 * 1024

/** Yields the content in pieces, each valid until the next one is requested. Throws an `Error` that says what is wrong. */
export async function* unpackBzip2(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  const bits = new BitReader(packed)
  const block = new Uint32Array(LARGEST_BLOCK)
  const piece = new Uint8Array(PIECE_BYTES)
  await bits.fill()
  // Parallel packers write several streams, one after the other.
  do {
    const [magic, level] = [bits.take(24), bits.take(8) - 0x30]
    if (magic !== STREAM_MAGIC || level < 1 || level > 9) throw new Error('no bzip2 header')
    let streamSum = 0
    for (;;) {
      await bits.fill()
      const mark = bits.take(24) * 2 ** 24 + bits.take(24)
      const sum = (bits.take(16) << 16) | bits.take(16)
      if (mark === END_MAGIC && sum === streamSum) break
      if (mark !== BLOCK_MAGIC) throw new Error('neither a block nor an end with the right checksum')
      if (bits.take(1) === 1) throw new Error('a randomised block')
      const origin = bits.take(24)
      const size = readBlock(bits, block.subarray(0, level * 100_000))
      if (origin >= size) throw new Error('a block that begins outside of itself')
      yield* verified(unsorted(block.subarray(0, size), origin, piece), sum)
      streamSum = ((streamSum << 1) | (streamSum >>> 31)) ^ sum
    }
  } while (bits.nextStream())
}

/** Reads bits from the highest to the lowest. */
class BitReader {
  readonly #chunks: AsyncIterator<Uint8Array>
  readonly #room = new Uint8Array(2 * LARGEST_PACKED_BLOCK)
  /** The filled part of `#room`, and the part of the last chunk that did not fit into it. */
  #bytes = this.#room.subarray(0, 0)
  #rest: Uint8Array = new Uint8Array(0)
  #isComplete = false
  #at = 0
  /** The lowest `#count` bits of `#held` are the next ones. */
  #held = 0
  #count = 0

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]()
  }

  /** Waits until a whole block has arrived. It then reads twice as much, so that many small blocks do not each copy the rest. */
  async fill(): Promise<void> {
    let size = this.#bytes.length - this.#at
    if (this.#isComplete || size >= LARGEST_PACKED_BLOCK) return
    this.#room.copyWithin(0, this.#at, this.#bytes.length)
    while (!this.#isComplete && size < this.#room.length) {
      if (this.#rest.length === 0) {
        const { done = false, value } = await this.#chunks.next()
        this.#isComplete = done
        if (!done) this.#rest = value
      }
      const part = this.#rest.subarray(0, this.#room.length - size)
      this.#room.set(part, size)
      this.#rest = this.#rest.subarray(part.length)
      size += part.length
    }
    this.#bytes = this.#room.subarray(0, size)
    this.#at = 0
  }

  /** Returns at most 24 bits as a number. */
  take(count: number): number {
    for (; this.#count < count; this.#count += 8) {
      const byte = this.#bytes[this.#at++]
      if (byte === undefined) throw new Error('data that ends too early')
      this.#held = (this.#held << 8) | byte
    }
    this.#count -= count
    return (this.#held >>> this.#count) & ((1 << count) - 1)
  }

  /** Skips the rest of the current byte, and returns whether more bytes follow. */
  nextStream(): boolean {
    this.#count = 0
    return this.#at < this.#bytes.length
  }
}

/** Fills the beginning of `block` with the sorted bytes, and returns their number. */
function readBlock(bits: BitReader, block: Uint32Array): number {
  const recent = readUsedBytes(bits)
  const end = recent.length + 1
  const tables = readTables(bits, end + 1)
  let [size, weight] = [0, 1]
  for (let read = 0; ; read++) {
    const symbol = readSymbol(bits, tables[Math.floor(read / SYMBOLS_PER_TABLE)])
    if (symbol === end) return size
    // The symbols 0 and 1 are the digits of a number that says how often the most recent byte is repeated.
    const count = symbol < 2 ? (symbol + 1) * weight : 1
    weight = symbol < 2 ? weight * 2 : 1
    if (size + count > block.length) throw new Error('a block that is too long')
    const byte = symbol < 2 ? (recent[0] ?? 0) : moveToFront(recent, symbol - 1)
    for (const stop = size + count; size < stop; size++) block[size] = byte
  }
}

/** One bit for each range of 16 byte values says whether 16 more bits follow, one for each value. */
function readUsedBytes(bits: BitReader): Uint8Array {
  const used: number[] = []
  const ranges = bits.take(16)
  for (let byte = 0; byte < 256; byte++) if (ranges & (0x8000 >> (byte >> 4)) && bits.take(1)) used.push(byte)
  if (used.length === 0) throw new Error('a block without bytes')
  return Uint8Array.from(used)
}

function moveToFront(list: Uint8Array, position: number): number {
  const value = list[position] ?? 0
  list.copyWithin(1, 0, position)
  list[0] = value
  return value
}

/** The symbols of a canonical Huffman code, by the length of their codes. */
type HuffmanTable = number[][]

/** Returns the table for each group of symbols in the block. */
function readTables(bits: BitReader, symbols: number): (HuffmanTable | undefined)[] {
  const count = bits.take(3)
  if (count < 2 || count > 6) throw new Error('an impossible number of tables')
  const recent = Uint8Array.of(0, 1, 2, 3, 4, 5)
  const chosen = Array.from({ length: bits.take(15) }, () => {
    let position = 0
    while (bits.take(1)) if (++position === count) throw new Error('a table that does not exist')
    return moveToFront(recent, position)
  })
  const tables = Array.from({ length: count }, () => readTable(bits, symbols))
  return chosen.map((index) => tables[index])
}

/** The length of each code is written as steps up or down from the one before. */
function readTable(bits: BitReader, symbols: number): HuffmanTable {
  const table: HuffmanTable = Array.from({ length: LONGEST_CODE }, () => [])
  for (let symbol = 0, length = bits.take(5); symbol < symbols; symbol++) {
    while (bits.take(1)) length += bits.take(1) ? -1 : 1
    const ofLength = table[length - 1]
    if (!ofLength) throw new Error('a code of an impossible length')
    ofLength.push(symbol)
  }
  return table
}

function readSymbol(bits: BitReader, table: HuffmanTable = []): number {
  let index = 0
  for (const ofLength of table) {
    index = index * 2 + bits.take(1)
    if (index < ofLength.length) return ofLength[index] ?? 0
    index -= ofLength.length
  }
  throw new Error('a code that does not exist')
}

/** Undoes the sorting and the shortening of runs: after four equal bytes, the next one says how many more there are. */
function* unsorted(block: Uint32Array, origin: number, piece: Uint8Array): Generator<Uint8Array, void, undefined> {
  linkSuccessors(block)
  let [at, filled, last, equal] = [(block[origin] ?? 0) >>> 8, 0, -1, 0]
  for (let left = block.length; left > 0; left--) {
    const entry = block[at] ?? 0
    const byte = entry & 0xff
    at = entry >>> 8
    if (equal === 4) {
      piece.fill(last, filled, filled + byte)
      filled += byte
      equal = 0
    } else {
      piece[filled++] = byte
      equal = byte === last ? equal + 1 : 1
      last = byte
    }
    if (left > 1 && filled + 0xff <= piece.length) continue
    yield piece.subarray(0, filled)
    filled = 0
  }
}

/** Writes the position of the next byte of the original into the bits above each byte. */
function linkSuccessors(block: Uint32Array): void {
  const starts = new Uint32Array(257)
  for (const byte of block) starts[byte + 1] = (starts[byte + 1] ?? 0) + 1
  for (let byte = 1; byte < 256; byte++) starts[byte] = (starts[byte] ?? 0) + (starts[byte - 1] ?? 0)
  for (let at = 0; at < block.length; at++) {
    const byte = (block[at] ?? 0) & 0xff
    const place = starts[byte] ?? 0
    starts[byte] = place + 1
    block[place] = (block[place] ?? 0) | (at << 8)
  }
}

/** bzip2 uses the polynomial of CRC-32 with the bits in the other order, so that Node's crc32 does not fit. */
const CRC_TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte << 24
  for (let bit = 0; bit < 8; bit++) sum = sum < 0 ? (sum << 1) ^ 0x04c11db7 : sum << 1
  return sum
})

function* verified(pieces: Iterable<Uint8Array>, expected: number): Generator<Uint8Array, void, undefined> {
  let sum = -1
  for (const piece of pieces) {
    for (let at = 0; at < piece.length; at++) sum = (sum << 8) ^ (CRC_TABLE[(sum >>> 24) ^ (piece[at] ?? 0)] ?? 0)
    yield piece
  }
  if (~sum !== expected) throw new Error('a block with a wrong checksum')
}
