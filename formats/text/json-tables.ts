/**
 * Cuts a huge JSON document of the form `{TABLE: {KEY: …, KEY: …}, TABLE: …}` into the rows of some tables, and keeps nothing else. Only
 * the structure is checked here. Callers parse the rows, which fails if they are not valid JSON.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { pastLimit } from '../../protocol/runtime/reading/budget.js'
import { endOfString } from './json-members.js'

export interface JsonRow {
  table: string
  /** `"KEY": …`. It is valid until the next rows are requested. */
  text: Buffer
}

const [QUOTE, COMMA, SPACE] = [0x22, 0x2c, 0x20]
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d]
const MAX_DEPTH = 32
const NONE = -1

/**
 * A table within a member has the name `MEMBER/TABLE`. `most`: the limit in bytes for a row.
 * `lists`: members that are arrays of strings, each of which is a row. Throws `invalid`, also for an
 * object with members but none of the tables, and `too_large`.
 */
export async function* rowsOf(
  document: AsyncIterable<Uint8Array>,
  tables: readonly string[],
  most: number,
  lists: readonly string[] = [],
): AsyncGenerator<JsonRow[], void, undefined> {
  const cutter = new RowCutter(tables, most, lists)
  for await (const chunk of document) yield cutter.cut(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length))
  cutter.end()
}

class RowCutter {
  readonly #tables: readonly string[]
  readonly #lists: readonly string[]
  readonly #most: number
  #depth = 0
  #isBegun = false
  #isInString = false
  /** 1 if the first byte of the next chunk is escaped. */
  #skip = 0
  /** The last string of the outermost object. Before a bracket, it is the key. */
  #word: string | undefined
  #table: string | undefined
  /** The name of the member with tables of its own that is open, with a slash, and the depth at which the names of tables stand. */
  #member = ''
  #level = 1
  #hasTable = false
  /** The beginning of a row or a word that goes on in the next chunk. */
  #begun: Buffer | undefined

  constructor(tables: readonly string[], most: number, lists: readonly string[]) {
    this.#tables = tables
    this.#lists = lists
    this.#most = most
  }

  cut(chunk: Buffer): JsonRow[] {
    const rows: JsonRow[] = []
    let from = this.#begun ? 0 : NONE
    let at = this.#skip
    for (; at < chunk.length; at++) {
      if (this.#isInString) {
        at = endOfString(chunk, at)
        if (at >= chunk.length) break
        this.#isInString = false
        if (this.#depth > this.#level) continue
        this.#word = this.#take(chunk, from, at).toString('utf8', 1)
        from = NONE
        continue
      }
      const byte = chunk[at] ?? 0
      if (byte <= SPACE) continue
      if (this.#depth === 0 && (byte !== OPEN_OBJECT || this.#isBegun)) throw broken('is not one JSON object')
      if (byte === QUOTE) {
        this.#isInString = true
        if (from === NONE && (this.#depth === this.#level || this.#table !== undefined)) from = at
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) this.#open(byte)
      else if (byte === COMMA || byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        if (this.#depth === this.#level + 1 && this.#table !== undefined && from !== NONE) {
          rows.push({ table: this.#table, text: this.#take(chunk, from, at) })
          from = NONE
        }
        if (byte !== COMMA) this.#close()
      }
    }
    this.#skip = at - chunk.length
    if (from !== NONE) this.#begun = Buffer.from(this.#take(chunk, from, chunk.length))
    return rows
  }

  end(): void {
    if (this.#depth > 0 || !this.#isBegun) throw broken('ends before it is complete')
    if (this.#word !== undefined && !this.#hasTable) throw broken(`has none of the members ${this.#tables.join(', ')}`)
  }

  #open(bracket: number): void {
    this.#isBegun = true
    if (++this.#depth > MAX_DEPTH) throw broken(`is nested deeper than ${MAX_DEPTH} levels`)
    if (this.#depth !== this.#level + 1) return
    const name = this.#member + this.#word
    const names = bracket === OPEN_OBJECT ? this.#tables : this.#lists
    this.#table = names.find((table) => table === name)
    this.#hasTable ||= this.#table !== undefined
    if (this.#level === 1 && names.some((table) => table.startsWith(`${name}/`)))
      [this.#member, this.#level] = [`${name}/`, 2]
  }

  #close(): void {
    if (--this.#depth === this.#level) this.#table = undefined
    else if (this.#depth === 1) [this.#member, this.#level] = ['', 1]
  }

  #take(chunk: Buffer, from: number, to: number): Buffer {
    const text = this.#begun ? Buffer.concat([this.#begun, chunk.subarray(from, to)]) : chunk.subarray(from, to)
    this.#begun = undefined
    if (text.length > this.#most) throw pastLimit('An entry of the document', this.#most, 'bytes')
    return text
  }
}

function broken(how: string): RegistryError {
  return new RegistryError('invalid', `The document ${how}`, { code: 'invalid_json' })
}
