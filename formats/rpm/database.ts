/**
 * Finds the headers of packages in the three kinds of database that rpm has had: SQLite, its own ndb, and Berkeley DB. Each reader follows
 * only the structure that holds the headers, visits no page twice, and throws for a damaged file. It yields undefined for each
 * page, row or slot that holds no header.
 */

export type StoredHeaders = Iterable<Buffer | undefined>

/** Several times the size of the largest public packages' headers. */
const MOST_HEADER_BYTES = 32 * 1024 * 1024

/** The pages of a file. */
class DatabasePages {
  readonly size: number
  readonly count: number
  readonly #file: Buffer
  readonly #visited = new Set<number>()

  constructor(file: Buffer, size: number) {
    if (size < 512) throw new RangeError('The pages are too small')
    this.#file = file
    this.size = size
    this.count = Math.floor(file.length / size)
  }

  /** `index`: from 0. */
  visit(index: number): Buffer {
    const page = this.#file.subarray(index * this.size, (index + 1) * this.size)
    if (index < 0 || page.length < this.size || this.#visited.has(index)) throw new RangeError('A link is wrong')
    this.#visited.add(index)
    return page
  }
}

const SQLITE_HEADER = 100
const [INNER_PAGE, LEAF_PAGE] = [5, 13]

/** The table `Packages` has a number and a header in each row. */
export function* headersInSqlite(file: Buffer): StoredHeaders {
  if (file.toString('latin1', 0, 16) !== 'SQLite format 3\0') throw new RangeError('The file is not of SQLite')
  const written = file.readUInt16BE(16)
  const pages = new DatabasePages(file, written === 1 ? 65_536 : written)
  const usable = pages.size - file.readUInt8(20)
  let root: Buffer | undefined
  for (const [type, name, , page] of rowsOf(pages, usable, 1)) {
    if (type?.toString('latin1', 0, 16) === 'table' && name?.toString('latin1', 0, 16) === 'Packages') root ??= page
    yield undefined
  }
  if (!root) throw new RangeError('The database has no packages')
  for (const [, header] of rowsOf(pages, usable, root.readUIntBE(0, root.length))) yield header
}

/** Yields an empty row for each page. */
function* rowsOf(pages: DatabasePages, usable: number, root: number): Iterable<Buffer[]> {
  const waiting = [root]
  for (const number of waiting) {
    const page = pages.visit(number - 1)
    const start = number === 1 ? SQLITE_HEADER : 0
    const type = page.readUInt8(start)
    if (type !== INNER_PAGE && type !== LEAF_PAGE) throw new RangeError('A page is of no table')
    const first = start + (type === INNER_PAGE ? 12 : 8)
    const cells = Array.from({ length: page.readUInt16BE(start + 3) }, (_, i) => page.readUInt16BE(first + 2 * i))
    if (type === INNER_PAGE) waiting.push(...[...cells, start + 8].map((at) => page.readUInt32BE(at)))
    else for (const at of new Set(cells)) yield columnsOf(payloadAt(pages, usable, page, at))
    if (waiting.length > pages.count) throw new RangeError('There are more links than pages')
    yield []
  }
}

/** What does not fit into its page goes on in a chain of others. The formulas are those of SQLite's file format. */
function payloadAt(pages: DatabasePages, usable: number, page: Buffer, cell: number): Buffer {
  const { value: size, end } = varintAt(page, cell)
  const start = varintAt(page, end).end
  const [most, least] = [usable - 35, Math.floor(((usable - 12) * 32) / 255) - 23]
  if (size <= most) return page.subarray(start, start + size)
  if (size > MOST_HEADER_BYTES) throw new RangeError('A row is too large')
  const surplus = least + ((size - least) % (usable - 4))
  const local = surplus <= most ? surplus : least
  const parts = [page.subarray(start, start + local)]
  for (let next = page.readUInt32BE(start + local), left = size - local; left > 0; left -= usable - 4) {
    const overflow = pages.visit(next - 1)
    parts.push(overflow.subarray(4, usable))
    next = overflow.readUInt32BE(0)
  }
  return Buffer.concat(parts, size)
}

const MOST_COLUMNS = 8
const NUMBER_WIDTHS = [0, 1, 2, 3, 4, 6, 8, 8]

function columnsOf(payload: Buffer): Buffer[] {
  const { value: headerSize, end } = varintAt(payload, 0)
  const columns: Buffer[] = []
  for (let at = end, content = headerSize; at < headerSize && columns.length < MOST_COLUMNS;) {
    const type = varintAt(payload, at)
    const size = type.value >= 12 ? Math.floor((type.value - 12) / 2) : (NUMBER_WIDTHS[type.value] ?? 0)
    columns.push(payload.subarray(content, content + size))
    content += size
    at = type.end
  }
  return columns
}

function varintAt(bytes: Buffer, start: number): { value: number; end: number } {
  let value = 0
  for (let at = start; at < start + 8; at++) {
    const byte = bytes.readUInt8(at)
    value = value * 128 + (byte & 0x7f)
    if (byte < 0x80) return { value, end: at + 1 }
  }
  throw new RangeError('A number is too large')
}

const NDB = { page: 4096, block: 16, slot: 16, firstSlot: 32 }

/** The first pages have a slot for each package, which names the block where its header is. */
export function* headersInNdb(file: Buffer): StoredHeaders {
  if (file.toString('latin1', 0, 4) !== 'RpmP') throw new RangeError('The file is not of ndb')
  let total = 0
  for (let slot = NDB.firstSlot; slot < file.readUInt32LE(12) * NDB.page; slot += NDB.slot) {
    if (file.readUInt32LE(slot + 4) === 0) {
      yield undefined
      continue
    }
    const start = file.readUInt32LE(slot + 8) * NDB.block
    const size = file.readUInt32LE(start + 12)
    total += size
    if (file.toString('latin1', start, start + 4) !== 'BlbS' || total > file.length || size > MOST_HEADER_BYTES)
      throw new RangeError('A slot is wrong')
    yield file.subarray(start + 16, start + 16 + size)
  }
}

const BERKELEY = { magic: 0x061561, header: 26, hashPages: [2, 13], onOtherPages: 3 }

/** A hash table in the byte order of its machine. Headers are too large for its pages, so each is a chain of others. */
export function* headersInBerkeley(file: Buffer): StoredHeaders {
  const isLittle = file.readUInt32LE(12) === BERKELEY.magic
  const numberAt = (bytes: Buffer, at: number, width: 2 | 4) =>
    isLittle ? bytes.readUIntLE(at, width) : bytes.readUIntBE(at, width)
  if (numberAt(file, 12, 4) !== BERKELEY.magic) throw new RangeError('The file is no hash table of Berkeley DB')
  const pages = new DatabasePages(file, numberAt(file, 20, 4))
  for (let start = pages.size; start < file.length; start += pages.size) {
    const page = file.subarray(start, start + pages.size)
    yield undefined
    if (!BERKELEY.hashPages.includes(page.readUInt8(25))) continue
    // Keys and values take turns.
    for (let i = 1; i < numberAt(page, 20, 2); i += 2) {
      const item = numberAt(page, BERKELEY.header + 2 * i, 2)
      if (page[item] !== BERKELEY.onOtherPages) continue
      const parts: Buffer[] = []
      for (let next = numberAt(page, item + 4, 4); next !== 0;) {
        if (parts.length * pages.size > MOST_HEADER_BYTES) throw new RangeError('A header is too large')
        const overflow = pages.visit(next)
        parts.push(overflow.subarray(BERKELEY.header, BERKELEY.header + numberAt(overflow, 22, 2)))
        next = numberAt(overflow, 16, 4)
      }
      yield Buffer.concat(parts)
    }
  }
}
