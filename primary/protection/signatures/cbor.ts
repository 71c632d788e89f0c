/** Decodes the part of CBOR (RFC 8949) that a COSE signature needs: items of definite length, without floating-point numbers. */
import { type DecodeOptions, decode, Token, Tokenizer, Type } from 'cborg'
import { unverified } from './verdict.js'

const OPTIONS: DecodeOptions = {
  useMaps: true,
  rejectDuplicateMapKeys: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: false,
}
const MAX_DEPTH = 8
const MAX_ITEMS = 256

/** Tags are skipped, and byte strings become buffers. Throws `invalid`. */
export function decodeCbor(bytes: Buffer): unknown {
  try {
    return decode(bytes, { ...OPTIONS, tokenizer: new BoundedTokenizer(bytes, OPTIONS) })
  } catch {
    throw unverified('The COSE envelope is malformed')
  }
}

/** cborg itself limits neither nesting nor the size of lists and maps. */
class BoundedTokenizer extends Tokenizer {
  /** The number of items that each open list, map or tag still expects. */
  readonly #expected: number[] = []

  override next(): Token {
    const token = super.next()
    const { type, value } = token
    const entries = type === Type.array || type === Type.map ? Number(value) : Number(type === Type.tag)
    if (type === Type.float || entries > MAX_ITEMS || this.#expected.length > MAX_DEPTH) throw new RangeError()
    this.#expected.push((this.#expected.pop() ?? 1) - 1, type === Type.map ? 2 * entries : entries)
    while (this.#expected.at(-1) === 0) this.#expected.pop()
    if (type === Type.bytes) return new Token(type, Buffer.from(value))
    return type === Type.tag ? this.next() : token
  }
}
