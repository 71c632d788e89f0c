/** Reads a list of gems in Ruby's Marshal format 4.8: `[[name, Gem::Version, platform], …]`. Nothing in it is ever run. */
import { RegistryError } from '../../protocol/runtime/errors.js'
import type { GemId } from './name.js'

const MAX_DEPTH = 10

/** Throws `upstream`. */
export function readSpecs(text: Buffer): GemId[] {
  const list = text[0] === 4 && text[1] === 8 ? new MarshalReader(text).value(0) : undefined
  if (!Array.isArray(list)) throw unreadable()
  return list.map((entry: unknown) => {
    const [name, version, platform]: unknown[] = Array.isArray(entry) ? entry : []
    if (typeof name !== 'string' || typeof version !== 'string' || typeof platform !== 'string') throw unreadable()
    return { name, version, platform }
  })
}

class MarshalReader {
  readonly #text: Buffer
  #at = 2
  /** Later parts refer to earlier objects by their number. */
  readonly #objects: unknown[] = []

  constructor(text: Buffer) {
    this.#text = text
  }

  /** A version becomes its text, and a platform its name. Symbols and constants are of no use here. */
  value(depth: number): unknown {
    const type = this.#take(1).toString('latin1')
    if (depth > MAX_DEPTH) throw unreadable()
    if (type === '@') return this.#objects[this.#number()]
    if (type === 'I') {
      const value = this.value(depth + 1)
      this.#values(2 * this.#number(), depth)
      return value
    }
    if (type === ':') this.#take(this.#number())
    else if (type === ';' || type === 'i') this.#number()
    else if (!'TF0'.includes(type)) {
      const index = this.#objects.push(undefined) - 1
      this.#objects[index] = this.#object(type, depth)
      return this.#objects[index]
    }
    return undefined
  }

  #object(type: string, depth: number): unknown {
    if (type === '"') return this.#take(this.#number()).toString('utf8')
    if (type === '[') return this.#values(this.#number(), depth)
    if (type === 'U') return this.#values(2, depth).flat()[1]
    if (type !== 'o') throw unreadable()
    this.value(depth + 1)
    const fields = this.#values(2 * this.#number(), depth)
    return fields.filter((field) => typeof field === 'string').join('-')
  }

  #values(count: number, depth: number): unknown[] {
    const values: unknown[] = []
    while (values.length < count) values.push(this.value(depth + 1))
    return values
  }

  #number(): number {
    const first = this.#take(1).readInt8()
    if (first < 0) throw unreadable()
    return first > 0 && first < 5 ? this.#take(first).readUIntLE(0, first) : Math.max(0, first - 5)
  }

  #take(bytes: number): Buffer {
    this.#at += bytes
    if (this.#at > this.#text.length) throw unreadable()
    return this.#text.subarray(this.#at - bytes, this.#at)
  }
}

function unreadable(): RegistryError {
  return new RegistryError('upstream', "The source's list of gems cannot be read")
}
