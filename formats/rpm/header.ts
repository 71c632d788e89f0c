/**
 * Reads a header structure of an RPM package: an index of tags, and a store with their values. Every offset and count is checked against
 * the store before anything is read, and a tag that appears twice is refused, because programs disagree about which one counts.
 */
import { isUtf8 } from 'node:buffer'
import { RegistryError } from '../../protocol/runtime/errors.js'

/** Bytes of the part that says how long the others are. */
export const INTRO_BYTES = 16
const ENTRY_BYTES = 16
const MAGIC = Buffer.from('8eade801', 'hex')
/** The number of tags that rpm accepts. */
const MAX_TAGS = 0xffff
/** Several times the size of the largest public packages' headers. */
const MAX_STORE = 32 * 1024 * 1024
const MAX_VALUES = 1_000_000

/** Bytes of one value, by type. Strings end with a NUL byte instead. */
const WIDTHS: ReadonlyMap<number, 1 | 2 | 4 | 8> = new Map([
  [1, 1],
  [2, 1],
  [3, 2],
  [4, 4],
  [5, 8],
])
const BINARY = 7
const STRINGS: ReadonlySet<number> = new Set([6, 8, 9])

interface TagEntry {
  type: number
  offset: number
  count: number
}

/** The number of bytes that follow the intro: those of the index, and all. Throws `invalid`. */
export function headerSize(intro: Buffer): { index: number; all: number } {
  if (!intro.subarray(0, MAGIC.length).equals(MAGIC)) throw invalidRpm('has no header where one is needed')
  const [tags, store] = [intro.readUInt32BE(8), intro.readUInt32BE(12)]
  if (tags === 0 || tags > MAX_TAGS) throw invalidRpm(`has a header with ${tags} tags`)
  if (store > MAX_STORE) throw invalidRpm(`has a header of more than ${MAX_STORE} bytes`)
  return { index: tags * ENTRY_BYTES, all: tags * ENTRY_BYTES + store }
}

export class RpmHeader {
  readonly #entries = new Map<number, TagEntry>()
  readonly #store: Buffer

  /** `bytes`: what follows the intro. Throws `invalid`. */
  constructor(bytes: Buffer, { index }: { index: number }) {
    this.#store = bytes.subarray(index)
    for (let at = 0; at < index; at += ENTRY_BYTES) {
      const tag = bytes.readUInt32BE(at)
      if (this.#entries.has(tag)) throw invalidRpm(`names the tag ${tag} twice`)
      this.#entries.set(tag, {
        type: bytes.readUInt32BE(at + 4),
        offset: bytes.readUInt32BE(at + 8),
        count: bytes.readUInt32BE(at + 12),
      })
    }
  }

  has(tag: number): boolean {
    return this.#entries.has(tag)
  }

  /** The first text, which is the untranslated one; '' if there is none. */
  text(tag: number): string {
    return this.#texts(tag, 1)[0] ?? ''
  }

  texts(tag: number): string[] {
    return this.#texts(tag, MAX_VALUES)
  }

  bytes(tag: number): Buffer | undefined {
    const entry = this.#entries.get(tag)
    if (!entry) return undefined
    if (entry.type !== BINARY) throw invalidRpm(`has no bytes in its tag ${tag}`)
    if (entry.offset + entry.count > this.#store.length) throw outside(tag)
    return this.#store.subarray(entry.offset, entry.offset + entry.count)
  }

  number(tag: number): number | undefined {
    return this.numbers(tag)[0]
  }

  numbers(tag: number): number[] {
    const entry = this.#entries.get(tag)
    if (!entry) return []
    const { type, offset, count } = entry
    const width = WIDTHS.get(type)
    if (!width) throw invalidRpm(`has no numbers in its tag ${tag}`)
    if (count > MAX_VALUES || offset + count * width > this.#store.length) throw outside(tag)
    return Array.from({ length: count }, (_, i) => this.#numberAt(offset + i * width, width))
  }

  #numberAt(at: number, width: 1 | 2 | 4 | 8): number {
    return width === 8 ? Number(this.#store.readBigUInt64BE(at)) : this.#store.readUIntBE(at, width)
  }

  #texts(tag: number, most: number): string[] {
    const entry = this.#entries.get(tag)
    if (!entry) return []
    const { type, offset, count } = entry
    if (!STRINGS.has(type)) throw invalidRpm(`has no text in its tag ${tag}`)
    if (count > MAX_VALUES || offset + count > this.#store.length) throw outside(tag)
    const found: string[] = []
    for (let at = offset; found.length < Math.min(count, most);) {
      const end = this.#store.indexOf(0, at)
      if (end < 0) throw outside(tag)
      found.push(decode(this.#store.subarray(at, end)))
      at = end + 1
    }
    return found
  }
}

export function invalidRpm(how: string): RegistryError {
  return new RegistryError('invalid', `The package ${how}`, { code: 'invalid_rpm' })
}

function outside(tag: number): RegistryError {
  return invalidRpm(`has a tag ${tag} that lies outside of its header`)
}

/** Old packages have texts in other encodings, which nothing names. */
function decode(bytes: Buffer): string {
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
}
