/**
 * Checks the blocks of LevelDB's table files before it opens them. Each block has a checksum, but the binding cannot tell LevelDB to look at
 * it, and a damaged key may make LevelDB abort the whole process. A damaged block gets an unknown type here. LevelDB then reports corruption
 * when it is read, which its users handle, and the other blocks stay readable.
 */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'

interface TableBlock {
  start: number
  /** Here follow one byte with the type of the block, and four with its checksum. */
  end: number
}

const FOOTER_BYTES = 48
const MAGIC = 0xdb4775248b80fb57n
const [SNAPPY, UNKNOWN_TYPE] = [1, 0xff]
/** At 256 × n + b: the checksum of the byte b with n zero bytes behind it. A node checks gigabytes at its start, eight bytes at a time. */
const CRC_TABLE = Int32Array.from({ length: 8 * 256 }, (_, at) => {
  let crc = at & 0xff
  for (let bit = 0; bit < 8 * (1 + (at >> 8)); bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0)
  return crc
})

/** Returns the number of damaged blocks. Files that cannot be read or written are left to LevelDB. */
export async function markDamagedBlocks(folder: string): Promise<number> {
  let found = 0
  for (const name of await readdir(folder).catch(() => [])) {
    const table = name.endsWith('.ldb') ? await readFile(join(folder, name)).catch(() => undefined) : undefined
    const damaged = table ? damagedIn(table) : []
    if (!table || damaged.length === 0) continue
    for (const { end } of damaged) table[end] = UNKNOWN_TYPE
    await writeFile(join(folder, name), table, { flag: 'r+' }).catch(() => undefined)
    found += damaged.length
  }
  return found
}

/** A file without a footer was being written when the process ended. LevelDB removes it. */
function damagedIn(table: Buffer): TableBlock[] {
  if (table.length < FOOTER_BYTES || table.readBigUInt64LE(table.length - 8) !== MAGIC) return []
  const footer = new TableReader(table.subarray(-FOOTER_BYTES))
  const [, index] = [footer.block(), footer.block()]
  if (!(index.end + 5 <= table.length)) return []
  if (!isIntact(table, index)) return [index]
  const stored = table.subarray(index.start, index.end)
  return blocksIn(table[index.end] === SNAPPY ? unsnappy(stored) : stored).filter((block) => !isIntact(table, block))
}

/** Each entry of the index is a key, shortened by what it shares with the one before, and the place of a block. A list of offsets ends it. */
function blocksIn(index: Buffer): TableBlock[] {
  const end = index.length - 4 * (index.readUInt32LE(index.length - 4) + 1)
  const blocks: TableBlock[] = []
  for (const reader = new TableReader(index); reader.at < end;) {
    const [, keyBytes] = [reader.number(), reader.number(), reader.number()]
    reader.at += keyBytes
    blocks.push(reader.block())
  }
  return blocks
}

/** The checksum is a CRC-32C, rotated and with a constant added. */
function isIntact(table: Buffer, { start, end }: TableBlock): boolean {
  const words = new DataView(table.buffer, table.byteOffset, table.length)
  let [crc, at] = [-1, start]
  for (; at + 7 <= end; at += 8)
    crc = crcOfWord(crc ^ words.getInt32(at, true), 4) ^ crcOfWord(words.getInt32(at + 4, true), 0)
  for (; at <= end; at++) crc = (crc >>> 8) ^ (CRC_TABLE[(crc ^ (table[at] ?? 0)) & 0xff] ?? 0)
  return (((~crc >>> 15) | (~crc << 17)) + 0xa282ead8) >>> 0 === table.readUInt32LE(end + 1)
}

/** `behind`: the number of bytes that follow these four. */
function crcOfWord(word: number, behind: number): number {
  const last = behind << 8
  return (
    (CRC_TABLE[last + 768 + (word & 0xff)] ?? 0) ^
    (CRC_TABLE[last + 512 + ((word >>> 8) & 0xff)] ?? 0) ^
    (CRC_TABLE[last + 256 + ((word >>> 16) & 0xff)] ?? 0) ^
    (CRC_TABLE[last + (word >>> 24)] ?? 0)
  )
}

/** Unpacks a block whose checksum is right: a sequence of literals, and of copies of earlier output. */
function unsnappy(packed: Buffer): Buffer {
  const reader = new TableReader(packed)
  const out = Buffer.alloc(reader.number())
  for (let size = 0; size < out.length;) {
    const tag = reader.fixed(1)
    const [kind, rest] = [tag & 3, tag >>> 2]
    if (kind === 0) {
      const length = 1 + (rest < 60 ? rest : reader.fixed(rest - 59))
      size += packed.copy(out, size, reader.at, reader.at + length)
      reader.at += length
    } else {
      const distance = kind === 1 ? (rest >>> 3) * 256 + reader.fixed(1) : reader.fixed(kind === 2 ? 2 : 4)
      for (let left = kind === 1 ? 4 + (rest & 7) : rest + 1; left > 0; left--, size++)
        out[size] = out[size - distance] ?? 0
    }
  }
  return out
}

class TableReader {
  at = 0
  readonly #bytes: Buffer

  constructor(bytes: Buffer) {
    this.#bytes = bytes
  }

  fixed(length: number): number {
    this.at += length
    return this.#bytes.readUIntLE(this.at - length, length)
  }

  /** Seven bits in each byte, the lowest first. */
  number(): number {
    for (let value = 0, factor = 1; ; factor *= 128) {
      const byte = this.#bytes[this.at++] ?? 0
      value += (byte & 127) * factor
      if (byte < 128) return value
    }
  }

  block(): TableBlock {
    const start = this.number()
    return { start, end: start + this.number() }
  }
}
