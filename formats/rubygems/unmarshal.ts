/**
 * Reads Ruby's Marshal format 4.8, as far as lists and specifications of gems use it. Nothing in it is ever run, and classes are ignored. A
 * symbol becomes its text, an object a Map of its fields, and an object that dumps itself becomes the value or the bytes that it dumped.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

const MAX_DEPTH = 20

/** Parts of the result may be the same object many times. Throws `upstream`. */
export function unmarshal(text: Buffer): unknown {
  if (text[0] !== 4 || text[1] !== 8) throw unreadable()
  return new MarshalReader(text).value(0)
}

export function unreadable(): RegistryError {
  return new RegistryError('upstream', "The source's list or specification of gems cannot be read")
}

class MarshalReader {
  readonly #text: Buffer
  #at = 2
  /** Later parts refer to earlier objects and symbols by their number. */
  readonly #objects: unknown[] = []
  readonly #symbols: string[] = []

  constructor(text: Buffer) {
    this.#text = text
  }

  value(depth: number): unknown {
    const type = this.#take(1).toString('latin1')
    if (depth > MAX_DEPTH) throw unreadable()
    if (type === '@') return this.#objects[this.#number()]
    if (type === ';') return this.#symbols[this.#number()]
    if (type === ':') return this.#symbols[this.#symbols.push(this.#bytes().toString()) - 1]
    if (type === 'i') return this.#number()
    if ('TF0'.includes(type)) return undefined
    if (type === 'I') {
      const value = this.value(depth + 1)
      this.#fields(depth)
      return value
    }
    const index = this.#objects.push(undefined) - 1
    this.#objects[index] = this.#object(type, depth)
    return this.#objects[index]
  }

  #object(type: string, depth: number): unknown {
    if (type === '"' || type === 'f') return this.#bytes().toString()
    if (type === '{') return this.#fields(depth)
    if (type === '[') {
      const values: unknown[] = []
      for (const count = this.#number(); values.length < count;) values.push(this.value(depth + 1))
      return values
    }
    if (!'Uuo'.includes(type)) throw unreadable()
    // The class.
    this.value(depth + 1)
    if (type === 'u') return this.#bytes()
    return type === 'U' ? this.value(depth + 1) : this.#fields(depth)
  }

  #fields(depth: number): Map<unknown, unknown> {
    const fields = new Map<unknown, unknown>()
    for (let left = this.#number(); left > 0; left--) fields.set(this.value(depth + 1), this.value(depth + 1))
    return fields
  }

  #number(): number {
    const first = this.#take(1).readInt8()
    const length = Math.abs(first)
    if (length === 0 || length > 4) return first - 5 * Math.sign(first)
    return this.#take(length).readUIntLE(0, length) - (first < 0 ? 256 ** length : 0)
  }

  #bytes(): Buffer {
    return this.#take(this.#number())
  }

  #take(bytes: number): Buffer {
    this.#at += bytes
    if (bytes < 0 || this.#at > this.#text.length) throw unreadable()
    return this.#text.subarray(this.#at - bytes, this.#at)
  }
}
