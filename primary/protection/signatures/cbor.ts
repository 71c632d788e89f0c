/** The part of CBOR (RFC 8949) that a COSE signature needs: items of definite length, without floating-point numbers. */
import { unverified } from './verdict.js'

export type CborValue = number | string | boolean | null | Buffer | CborValue[] | Map<CborValue, CborValue>

const Major = { Unsigned: 0, Negative: 1, Bytes: 2, Text: 3, List: 4, Map: 5, Tag: 6 } as const
const SIMPLE = new Map([
  [20, false],
  [21, true],
  [22, null],
])
const MAX_DEPTH = 8
const MAX_ITEMS = 256

/** Tags are skipped. Throws `invalid`. */
export function decodeCbor(bytes: Buffer): CborValue {
  let at = 0
  const take = (length: number): Buffer => {
    if (length > bytes.length - at) throw malformed()
    at += length
    return bytes.subarray(at - length, at)
  }
  const item = (depth: number): CborValue => {
    const head = take(1).readUInt8()
    const [major, small] = [head >> 5, head & 31]
    if (small > 27 || depth > MAX_DEPTH) throw malformed()
    const argument = small < 24 ? small : take(2 ** (small - 24)).reduce((sum, byte) => sum * 256 + byte, 0)
    if (major === Major.Unsigned) return argument
    if (major === Major.Negative) return -1 - argument
    if (major === Major.Bytes) return take(argument)
    if (major === Major.Text) return take(argument).toString('utf8')
    if (major === Major.Tag) return item(depth + 1)
    if (argument > MAX_ITEMS) throw malformed()
    if (major === Major.List) return Array.from({ length: argument }, () => item(depth + 1))
    if (major === Major.Map) return new Map(Array.from({ length: argument }, () => [item(depth + 1), item(depth + 1)]))
    const simple = SIMPLE.get(small)
    if (simple === undefined) throw malformed()
    return simple
  }
  const value = item(0)
  if (at < bytes.length) throw malformed()
  return value
}

/** A list of texts and byte strings, in the shortest form. */
export function encodeCborList(items: readonly (string | Buffer)[]): Buffer {
  const parts = items.flatMap((one) => {
    const content = Buffer.from(one)
    return [headOf(typeof one === 'string' ? Major.Text : Major.Bytes, content.length), content]
  })
  return Buffer.concat([headOf(Major.List, items.length), ...parts])
}

function headOf(major: number, length: number): Buffer {
  if (length < 24) return Buffer.from([(major << 5) | length])
  const power = length < 0x100 ? 0 : length < 0x10000 ? 1 : 2
  const head = Buffer.alloc(1 + 2 ** power, (major << 5) | (24 + power))
  head.writeUIntBE(length, 1, 2 ** power)
  return head
}

function malformed(): Error {
  return unverified('The COSE envelope is malformed')
}
