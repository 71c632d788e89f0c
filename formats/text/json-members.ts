/**
 * Reads a JSON document with one member that is too large for memory, such as `{…, under: {NAME: …, NAME: …}, …}`: yields the inner members
 * one by one, and returns the rest of the document. Only the structure is checked here. Callers parse the results, which fails if they are
 * not valid JSON.
 */
import { RegistryError } from '../../protocol/runtime/errors.js'

const QUOTE = 0x22
const BACKSLASH = 0x5c
const COMMA = 0x2c
const [OPEN_OBJECT, CLOSE_OBJECT, OPEN_ARRAY, CLOSE_ARRAY] = [0x7b, 0x7d, 0x5b, 0x5d]
const MAX_DEPTH = 200

/**
 * Yields each inner member as text, `"NAME":…`, and returns the document with `{}` in their place. `most`: the limit in bytes for each
 * member, and for the rest. Throws `invalid` and `too_large`.
 */
export async function* membersOf(
  body: AsyncIterable<Uint8Array>,
  under: string,
  most: number,
): AsyncGenerator<Buffer, Buffer, undefined> {
  const rest = new Gathered(most)
  const member = new Gathered(most)
  let [depth, inString, inside] = [0, false, false]
  /** The beginning of the last string in the outermost object. Before a bracket, that string is the key. */
  let word = ''
  /** The position at which to continue in the next chunk: 1 if its first byte is escaped. */
  let at = 0
  for await (const chunk of body) {
    let from = 0
    for (; at < chunk.length; at++) {
      if (inString) {
        const end = endOfString(chunk, at)
        if (depth === 1 && word.length <= under.length)
          word += Buffer.from(chunk.subarray(at, Math.min(end, at + under.length + 1))).toString('latin1')
        inString = end >= chunk.length
        at = end
        if (inString) break
        continue
      }
      const byte = chunk[at]
      if (byte === QUOTE) {
        inString = true
        if (depth === 1) word = ''
      } else if (byte === OPEN_OBJECT || byte === OPEN_ARRAY) {
        if (++depth > MAX_DEPTH) throw broken(`is nested deeper than ${MAX_DEPTH} levels`)
        if (depth !== 2 || byte !== OPEN_OBJECT || word !== under) continue
        rest.add(chunk.subarray(from, at + 1))
        from = at + 1
        inside = true
      } else if (byte === CLOSE_OBJECT || byte === CLOSE_ARRAY) {
        if (--depth < 0) throw broken('has a bracket too many')
        if (!inside || depth > 1) continue
        member.add(chunk.subarray(from, at))
        from = at
        inside = false
        const last = member.take()
        if (last.toString('latin1').trim() !== '') yield last
      } else if (byte === COMMA && inside && depth === 2) {
        member.add(chunk.subarray(from, at))
        from = at + 1
        yield member.take()
      }
    }
    at -= chunk.length
    const open = inside ? member : rest
    open.add(chunk.subarray(from))
  }
  if (depth > 0) throw broken('ends before it is complete')
  return rest.take()
}

/** The position of the closing quote. It is at or after the end of the chunk if the chunk does not contain the quote. */
export function endOfString(chunk: Uint8Array, from: number): number {
  let at = from
  for (; at < chunk.length; at++) {
    const byte = chunk[at]
    if (byte === QUOTE) return at
    if (byte === BACKSLASH) at++
  }
  return at
}

class Gathered {
  readonly #most: number
  #parts: Buffer[] = []
  #size = 0

  constructor(most: number) {
    this.#most = most
  }

  add(part: Uint8Array): void {
    this.#size += part.length
    if (this.#size > this.#most)
      throw new RegistryError('too_large', `A part of the document exceeds ${this.#most} bytes`)
    this.#parts.push(Buffer.from(part))
  }

  take(): Buffer {
    const whole = Buffer.concat(this.#parts, this.#size)
    this.#parts = []
    this.#size = 0
    return whole
  }
}

function broken(how: string): RegistryError {
  return new RegistryError('invalid', `The document is not JSON: it ${how}`, { code: 'invalid_json' })
}
