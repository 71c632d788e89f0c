/**
 * Joins lists of gems in Ruby's own format, which may have a million entries, while they stream. Parts of such a list refer to earlier ones
 * by number, so these numbers grow by what comes before. An entry cannot be left out for that reason: a hidden name is overwritten.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listHead, number } from './marshal.js'

export interface SpecList {
  /** Number of entries. */
  length: number
  /** Before compression. */
  body: AsyncIterable<Uint8Array>
  hides: (name: string) => boolean
  /** Called when the whole list was read. */
  end?: () => void
}

const [ARRAY, STRING, SYMBOL, SYMBOL_LINK, LINK] = ['[', '"', ':', ';', '@'].map((type) => type.charCodeAt(0))
const [WITH_FIELDS, DUMPED, OBJECT, NUMBER] = ['I', 'U', 'o', 'i'].map((type) => type.charCodeAt(0))
const CONSTANTS = [...'T', ...'F', ...'0'].map((type) => type.charCodeAt(0))
/** The text ends within an entry. */
const INCOMPLETE = Symbol('incomplete')
const HIDDEN = '_'.charCodeAt(0)
/** Bytes of the longest entry. */
const LONGEST = 64 * 1024

export async function* joinSpecs(lists: readonly SpecList[]): AsyncGenerator<Uint8Array, void, undefined> {
  yield listHead(lists.reduce((sum, { length }) => sum + length, 0))
  const before = { objects: 1, symbols: 0 }
  for (const { body, hides, end } of lists) {
    const reader = new EntryReader(before, hides)
    let rest: Buffer = Buffer.alloc(0)
    let isBegun = false
    for await (const chunk of body) {
      rest = Buffer.concat([rest, chunk])
      if (!isBegun && rest.length < HEAD_BYTES) continue
      if (!isBegun) rest = rest.subarray(headOfList(rest).size)
      isBegun = true
      const { text, read } = reader.entries(rest)
      rest = rest.subarray(read)
      if (rest.length > LONGEST) throw unreadable()
      yield text
    }
    if (!isBegun) rest = rest.subarray(headOfList(rest).size)
    const last = reader.entries(rest)
    if (last.read < rest.length) throw unreadable()
    yield last.text
    before.objects = reader.objects
    before.symbols = reader.symbols
    end?.()
  }
}

/** Bytes that contain the head of a list. */
export const HEAD_BYTES = 8

/** Throws `upstream`. */
export function headOfList(text: Buffer): { length: number; size: number } {
  if (text[0] !== 4 || text[1] !== 8 || text[2] !== ARRAY) throw unreadable()
  const [length, size] = numberAt(text, 3)
  return { length, size: 3 + size }
}

class EntryReader {
  objects: number
  symbols: number
  readonly #before: { objects: number; symbols: number }
  readonly #hides: (name: string) => boolean
  #text: Buffer = Buffer.alloc(0)
  #at = 0
  /** What was written instead of the text before `#copied`. */
  #parts: Uint8Array[] = []
  #copied = 0

  constructor(before: { objects: number; symbols: number }, hides: (name: string) => boolean) {
    this.objects = before.objects
    this.symbols = before.symbols
    this.#before = { ...before }
    this.#hides = hides
  }

  /** Reads all complete entries. */
  entries(text: Buffer): { text: Buffer; read: number } {
    this.#text = Buffer.from(text)
    this.#at = 0
    this.#parts = []
    this.#copied = 0
    let read = 0
    while (read < text.length) {
      const [objects, symbols, parts, copied] = [this.objects, this.symbols, this.#parts.length, this.#copied]
      try {
        this.#entry()
        read = this.#at
      } catch (error) {
        if (error !== INCOMPLETE) throw error
        this.objects = objects
        this.symbols = symbols
        this.#parts.length = parts
        this.#copied = copied
        break
      }
    }
    this.#parts.push(this.#text.subarray(this.#copied, read))
    return { text: Buffer.concat(this.#parts), read }
  }

  #entry(): void {
    const start = this.#at
    this.#value()
    // [name, version, platform]: the name is a text with its encoding, unless an earlier entry has it.
    const at = start + 2 + Number(this.#text[start + 2] === WITH_FIELDS)
    if (this.#text[at] !== STRING) return
    const [length, size] = numberAt(this.#text, at + 1)
    const name = this.#text.subarray(at + 1 + size, at + 1 + size + length)
    if (this.#hides(name.toString('latin1'))) name.fill(HIDDEN)
  }

  #value(): void {
    const type = this.#byte()
    if (type === LINK) this.#link(this.#before.objects - 1)
    else if (type === SYMBOL_LINK) this.#link(this.#before.symbols)
    else if (type === SYMBOL) {
      this.symbols++
      this.#skip(this.#number())
    } else if (type === NUMBER) this.#number()
    else if (type === WITH_FIELDS) {
      this.#value()
      this.#fields()
    } else if (!CONSTANTS.includes(type)) this.#object(type)
  }

  #object(type: number): void {
    this.objects++
    if (type === STRING) this.#skip(this.#number())
    else if (type === ARRAY) for (let left = this.#number(); left > 0; left--) this.#value()
    else if (type === DUMPED) {
      this.#value()
      this.#value()
    } else if (type === OBJECT) {
      this.#value()
      this.#fields()
    } else throw unreadable()
  }

  #fields(): void {
    for (let left = 2 * this.#number(); left > 0; left--) this.#value()
  }

  /** Replaces a reference by one that is larger by `more`. */
  #link(more: number): void {
    const start = this.#at
    const index = this.#number()
    if (more === 0) return
    this.#parts.push(this.#text.subarray(this.#copied, start), number(index + more))
    this.#copied = this.#at
  }

  #number(): number {
    const [value, size] = numberAt(this.#text, this.#at)
    this.#skip(size)
    return value
  }

  #byte(): number {
    this.#skip(1)
    return this.#text[this.#at - 1] ?? 0
  }

  #skip(bytes: number): void {
    this.#at += bytes
    if (this.#at > this.#text.length) throw INCOMPLETE
  }
}

/** A whole number that is not negative, and the bytes that it takes. */
function numberAt(text: Buffer, at: number): [value: number, size: number] {
  const first = text.at(at) ?? 0
  if (at >= text.length || (first > 0 && first < 5 && at + first >= text.length)) throw INCOMPLETE
  if (first > 127) throw unreadable()
  if (first === 0) return [0, 1]
  return first < 5 ? [text.readUIntLE(at + 1, first), 1 + first] : [first - 5, 1]
}

function unreadable(): RegistryError {
  return new RegistryError('upstream', "The upstream's list of gems cannot be read")
}
